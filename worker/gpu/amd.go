package gpu

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
)

// readAMD asks rocm-smi, or amd-smi if rocm-smi is not installed, as since ROCm 10.
func readAMD(ctx context.Context) (Reading, error) {
	out, err := runTool(ctx, "rocm-smi", "--showuniqueid", "--showproductname", "--showmeminfo", "vram", "--showuse", "--showpower", "--showpids", "--json")
	if errors.Is(err, ErrNoTool) {
		return readAMDSMI(ctx)
	}
	if err != nil {
		return Reading{}, err
	}
	return parseROCmSMI(out)
}

// parseROCmSMI reads the answer of rocm-smi, an object that holds an object for each card, and
// one for the processes:
//
//	{"card0": {"Unique ID": "0x7f1e…", "Card series": "…",
//	           "VRAM Total Memory (B)": "68702699520", "VRAM Total Used Memory (B)": "10960896"},
//	 "system": {"PID4242": "python3, 1, 1073741824, 0, 0"}}
//
// The keys' names vary in case and wording from version to version. Warnings may stand
// before the object. In a process's line the second cell is the number of its GPUs, or a
// list of them. "0, 1" has been seen as "[0 1]". The cell is not reliable, so processes are
// only read if there is a single device.
func parseROCmSMI(text string) (Reading, error) {
	r := Reading{Vendor: AMD}
	begin := strings.IndexByte(text, '{')
	if begin < 0 {
		return r, fmt.Errorf("rocm-smi: %s", firstLine(text))
	}
	var cards map[string]map[string]any
	if err := json.NewDecoder(strings.NewReader(text[begin:])).Decode(&cards); err != nil {
		return r, fmt.Errorf("rocm-smi: cannot parse the output: %w", err)
	}
	for name, card := range cards {
		number, isCard := strings.CutPrefix(name, "card")
		index, err := strconv.Atoi(number)
		if !isCard || err != nil || index < 0 {
			continue
		}
		d := Device{GPU: sweeps.GPU{ID: number, Index: index}}
		for key, value := range card {
			text := strings.TrimSpace(fmt.Sprint(value))
			switch key = strings.ToLower(key); {
			case key == "unique id":
				d.ID = cmp.Or(rocrID(text), d.ID)
			case key == "card series":
				d.Model = cellTextOrEmpty(text)
			case key == "vram total memory (b)":
				d.Memory = parseCount(text)
			case key == "vram total used memory (b)":
				d.Used = parseCount(text)
			case key == "gpu use (%)":
				d.Use = parseMeasurement(text)
			case strings.HasSuffix(key, "graphics package power (w)") && !strings.HasPrefix(key, "max"):
				d.Power = parseMeasurement(text)
			}
		}
		r.Devices = append(r.Devices, d)
	}
	// The cards' numbers are in the order of the bus.
	slices.SortFunc(r.Devices, func(a, b Device) int { return a.Index - b.Index })
	replaceDuplicateIDs(r.Devices)
	if len(r.Devices) == 1 {
		r.Processes = parseAMDProcesses(cards["system"], r.Devices[0].ID)
	}
	return r, nil
}

// rocrID returns the name in ROCR_VISIBLE_DEVICES of the device with a unique number; empty if the
// text is no such number.
func rocrID(unique string) string {
	id, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(unique)), "0x"), 16, 64)
	if err != nil || id == 0 {
		return ""
	}
	return fmt.Sprintf("GPU-%016x", id)
}

// replaceDuplicateIDs replaces an ID that several devices share with the devices' numbers. The partitions of
// a GPU may share an ID, and for such an ID ROCm's runtime shows a process no device at all.
func replaceDuplicateIDs(devices []Device) {
	count := map[string]int{}
	for _, d := range devices {
		count[d.ID]++
	}
	for i := range devices {
		if d := &devices[i]; count[d.ID] > 1 {
			d.ID = strconv.Itoa(d.Index)
		}
	}
}

var pidKey = regexp.MustCompile(`^(?i:pid)\s*(\d+)$`)

// parseAMDProcesses reads the processes of a machine with one device.
func parseAMDProcesses(system map[string]any, device string) (list []Process) {
	for key, value := range system {
		m := pidKey.FindStringSubmatch(key)
		if m == nil {
			continue
		}
		pid, err := strconv.Atoi(m[1])
		if err != nil || pid <= 0 {
			continue
		}
		p := Process{GPU: device, PID: pid}
		if f := splitCells(fmt.Sprint(value)); len(f) >= 3 {
			p.Name, p.Memory = cellTextOrEmpty(f[0]), parseCount(f[2])
		}
		list = append(list, p)
	}
	slices.SortFunc(list, func(a, b Process) int { return a.PID - b.PID })
	return list
}

// parseCount parses a number; 0 if the text is none, or a negative one.
func parseCount(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0
	}
	return n
}
