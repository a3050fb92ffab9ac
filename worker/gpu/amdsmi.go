package gpu

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
)

// readAMDSMI asks amd-smi: for the devices, for the order in which ROCm's runtime counts them, for
// the memory in use and the load, and for the processes. If one of the last three queries fails, only its
// answer is missing.
func readAMDSMI(ctx context.Context) (Reading, error) {
	static, err := runTool(ctx, "amd-smi", "static", "--asic", "--vram", "--json")
	if err != nil {
		return Reading{}, err
	}
	var outputs [3]string
	for i, args := range [][]string{{"list"}, {"metric", "--mem-usage", "--usage", "--power"}, {"process"}} {
		if outputs[i], err = runTool(ctx, "amd-smi", append(args, "--json")...); err != nil {
			outputs[i] = "[]"
		}
	}
	return parseAMDSMI(static, outputs[0], outputs[1], outputs[2])
}

// amdGPU is what amd-smi says of a GPU. Each command fills a part of the fields.
type amdGPU struct {
	GPU  int `json:"gpu"`
	ASIC struct {
		Name   string `json:"market_name"`
		Serial string `json:"asic_serial"` // the unique number
	} `json:"asic"`
	VRAM struct {
		Size amdBytes `json:"size"`
	} `json:"vram"`
	Node   json.RawMessage `json:"node_id"`
	Memory struct {
		Used amdBytes `json:"used_vram"`
	} `json:"mem_usage"`
	Usage struct {
		Graphics amdMeasurement `json:"gfx_activity"`
	} `json:"usage"`
	Power struct {
		Socket amdMeasurement `json:"socket_power"`
	} `json:"power"`
	Processes []struct {
		Info json.RawMessage `json:"process_info"` // an object, or a text that says that there is none
	} `json:"process_list"`
}

// amdBytes is a number of bytes. amd-smi writes {"value": 65520, "unit": "MB"}, a bare number of MB,
// or N/A.
type amdBytes int64

func (a *amdBytes) UnmarshalJSON(b []byte) error {
	var full struct {
		Value json.Number `json:"value"`
		Unit  string      `json:"unit"`
	}
	full.Unit = "MB"
	if json.Unmarshal(b, &full) != nil {
		_ = json.Unmarshal(b, &full.Value) // any other text leaves the amount at 0
	}
	n, err := full.Value.Int64()
	shift, known := map[string]int{"B": 0, "KB": 10, "MB": 20, "GB": 30}[strings.ToUpper(full.Unit)]
	if err == nil && known && n >= 0 && n < 1<<(62-shift) {
		*a = amdBytes(n << shift)
	}
	return nil
}

// amdMeasurement is a measured number, as in {"value": 87, "unit": "%"}.
type amdMeasurement struct{ v *float64 }

func (n *amdMeasurement) UnmarshalJSON(b []byte) error {
	var full struct {
		Value json.RawMessage `json:"value"`
	}
	if json.Unmarshal(b, &full) == nil {
		b = full.Value
	}
	n.v = parseMeasurement(strings.Trim(string(b), `"`))
	return nil
}

// parseAMDGPUs reads an answer: a list with an object for each GPU, or an object with that list as
// gpu_data. Warnings may precede the answer.
func parseAMDGPUs(text string) ([]amdGPU, error) {
	begin := strings.IndexAny(text, "[{")
	if begin < 0 {
		return nil, fmt.Errorf("amd-smi: %s", firstLine(text))
	}
	var wrapped struct {
		List []amdGPU `json:"gpu_data"`
	}
	var into any = &wrapped
	if text[begin] == '[' {
		into = &wrapped.List
	}
	err := json.NewDecoder(strings.NewReader(text[begin:])).Decode(into)
	// If a field has a text (N/A) in place of an object, the field is skipped and the rest is
	// read.
	if other := (*json.UnmarshalTypeError)(nil); err != nil && !errors.As(err, &other) {
		return nil, fmt.Errorf("amd-smi: cannot parse the output: %w", err)
	}
	return wrapped.List, nil
}

func parseAMDSMI(static, list, metric, process string) (Reading, error) {
	r := Reading{Vendor: AMD}
	gpus, err := parseAMDGPUs(static)
	if err != nil {
		return r, err
	}
	// ROCm's runtime numbers the devices in the order of the kernel's nodes, amd-smi in that of
	// the bus.
	node := map[int]int{}
	if nodes, err := parseAMDGPUs(list); err == nil {
		for _, g := range nodes {
			if n, err := strconv.Atoi(strings.Trim(string(g.Node), `"`)); err == nil {
				node[g.GPU] = n
			}
		}
	}
	if len(node) == len(gpus) {
		slices.SortStableFunc(gpus, func(a, b amdGPU) int { return node[a.GPU] - node[b.GPU] })
	}
	metricsByGPU := map[int]amdGPU{}
	if metrics, err := parseAMDGPUs(metric); err == nil {
		for _, g := range metrics {
			metricsByGPU[g.GPU] = g
		}
	}
	indexByGPU := map[int]int{}
	for i, g := range gpus {
		id := cmp.Or(rocrID(g.ASIC.Serial), strconv.Itoa(i))
		indexByGPU[g.GPU] = i
		r.Devices = append(r.Devices, Device{
			GPU:  sweeps.GPU{ID: id, Index: i, Model: cellTextOrEmpty(g.ASIC.Name), Memory: int64(g.VRAM.Size)},
			Used: int64(metricsByGPU[g.GPU].Memory.Used), Use: metricsByGPU[g.GPU].Usage.Graphics.v, Power: metricsByGPU[g.GPU].Power.Socket.v,
		})
	}
	replaceDuplicateIDs(r.Devices)
	if running, err := parseAMDGPUs(process); err == nil {
		for _, g := range running {
			if i, ok := indexByGPU[g.GPU]; ok {
				r.Processes = append(r.Processes, g.processes(r.Devices[i].ID)...)
			}
		}
	}
	return r, nil
}

// processes returns the processes on a GPU.
func (g amdGPU) processes(device string) (list []Process) {
	for _, p := range g.Processes {
		var info struct {
			Name   string   `json:"name"`
			PID    int      `json:"pid"`
			Memory amdBytes `json:"mem_usage"`
		}
		if err := json.Unmarshal(p.Info, &info); err == nil && info.PID > 0 {
			list = append(list, Process{GPU: device, PID: info.PID, Name: cellTextOrEmpty(info.Name), Memory: int64(info.Memory)})
		}
	}
	return list
}
