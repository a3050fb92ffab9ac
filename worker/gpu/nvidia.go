package gpu

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"swath/sweeps"
)

func readNVIDIA(ctx context.Context) (Reading, error) {
	const form = "--format=csv,noheader,nounits"
	deviceLines, err := runTool(ctx, "nvidia-smi", "--query-gpu=index,uuid,pci.bus_id,name,memory.total,memory.used", form)
	if err != nil {
		return Reading{}, err
	}
	r := Reading{Vendor: NVIDIA, Devices: parseNVIDIA(deviceLines), Partial: strings.Contains(deviceLines, "Unable to determine")}
	// Old drivers and old cards have no list of processes, and say so in many ways. Then
	// only the devices' used memory shows whether they are busy.
	if apps, err := runTool(ctx, "nvidia-smi", "--query-compute-apps=gpu_uuid,pid,process_name,used_gpu_memory", form); err == nil {
		r.Processes = parseNVIDIAProcesses(apps)
	}
	// Drivers from before MIG do not know its mode, and refuse the whole query.
	modeLines, err := runTool(ctx, "nvidia-smi", "--query-gpu=uuid,compute_mode,driver_version,mig.mode.current,utilization.gpu,power.draw", form)
	if err != nil {
		modeLines, err = runTool(ctx, "nvidia-smi", "--query-gpu=uuid,compute_mode,driver_version", form)
	}
	modeByID := map[string]mode{}
	if err == nil {
		modeByID = parseModes(modeLines)
	}
	if listing, err := runTool(ctx, "nvidia-smi", "-L"); err == nil {
		r.Devices, r.UnavailableReasons = expandMIGInstances(r.Devices, parseMIGInstances(listing), modeByID)
	}
	return r, nil
}

// parseNVIDIA reads the devices' lines, such as
//
//	0, GPU-73fe8c24-959a-…, 00000000:00:06.0, NVIDIA H200, 143771, 0
//
// with memory in MiB. Other lines are skipped, such as warnings, or errors of cards that fell
// off the bus. A GPU that shares the CPU's memory has none of its own:
//
//	0, GPU-73fe8c24-959a-…, 0000000F:01:00.0, NVIDIA GB10, [N/A], [N/A]
//	0, 54d0709b-558d-…, [N/A], Orin (nvgpu), [N/A], [N/A]
func parseNVIDIA(text string) (list []Device) {
	for line := range strings.Lines(text) {
		cells := splitCells(line)
		if len(cells) < 6 {
			continue
		}
		index, err := strconv.Atoi(cells[0])
		if err != nil || index < 0 {
			continue
		}
		id := cudaID(cells[1])
		if isNotApplicable(id) && cellTextOrEmpty(cells[3]) != "" { // a working GPU without a UUID
			id = strconv.Itoa(index)
		} else if !strings.HasPrefix(id, "GPU-") {
			continue
		}
		n := len(cells) // a name may have a comma in it
		d := Device{
			GPU:  sweeps.GPU{ID: id, Index: index, Model: cellTextOrEmpty(strings.Join(cells[3:n-2], ", ")), Memory: parseMebibytes(cells[n-2])},
			Used: parseMebibytes(cells[n-1]),
			Bus:  strings.ToUpper(cellTextOrEmpty(cells[2])),
		}
		d.Unified = isNotApplicable(cells[n-2]) && d.Model != ""
		list = append(list, d)
	}
	return list
}

var bareUUID = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

// cudaID returns a UUID in the form that CUDA_VISIBLE_DEVICES accepts. Jetson's driver omits the prefix.
func cudaID(uuid string) string {
	if bareUUID.MatchString(uuid) {
		return "GPU-" + uuid
	}
	return uuid
}

// isNotApplicable reports whether a cell says that the device has no such property, as opposed to an error in reading it.
func isNotApplicable(cell string) bool {
	return cell == "[N/A]" || cell == "N/A" || cell == "[Not Supported]"
}

// parseNVIDIAProcesses reads the lines of processes, such as
//
//	GPU-73fe8c24-959a-…, 506, python3, 2566
func parseNVIDIAProcesses(text string) (list []Process) {
	for line := range strings.Lines(text) {
		f := splitCells(line)
		if len(f) < 4 {
			continue
		}
		pid, err := strconv.Atoi(f[1])
		if err != nil || pid <= 0 {
			continue
		}
		n := len(f)
		list = append(list, Process{GPU: cudaID(f[0]), PID: pid, Name: cellTextOrEmpty(strings.Join(f[2:n-1], ", ")), Memory: parseMebibytes(f[n-1])})
	}
	return list
}

// mode is how a GPU may be used.
type mode struct {
	compute string // Default, Exclusive_Process or Prohibited
	driver  int    // the first number of the driver's version; 0 if it is not known
	mig     bool   // the GPU is in MIG mode: without instances no program can use it

	use, power *float64 // as in Device: they are asked for here, so that no further query is needed
}

// parseModes reads lines such as
//
//	GPU-73fe8c24-959a-…, Exclusive_Process, 570.86.15, Disabled, 87, 412.06
func parseModes(text string) map[string]mode {
	modes := map[string]mode{}
	for line := range strings.Lines(text) {
		f := splitCells(line)
		if len(f) < 3 || !strings.HasPrefix(cudaID(f[0]), "GPU-") {
			continue
		}
		major, _, _ := strings.Cut(f[2], ".")
		driver, err := strconv.Atoi(major)
		if err != nil {
			driver = 0
		}
		m := mode{compute: f[1], driver: driver, mig: len(f) > 3 && f[3] == "Enabled"}
		if len(f) > 5 {
			m.use, m.power = parseMeasurement(f[4]), parseMeasurement(f[5])
		}
		modes[cudaID(f[0])] = m
	}
	return modes
}

var (
	gpuLine = regexp.MustCompile(`^GPU \d+: .*\(UUID: (GPU-[^)\s]+)\)`)
	migLine = regexp.MustCompile(`^\s*(MIG (?:(\d+)c\.)?(\d+)g\.(\d+)gb\S*)\s+Device\s+\d+: \(UUID: (MIG-[^)\s]+)\)`)
)

// parseMIGInstances reads `nvidia-smi -L`, the only command that lists the parts of a divided GPU:
//
//	GPU 0: NVIDIA A100-SXM4-40GB (UUID: GPU-5d5ba0d6-…)
//	  MIG 3g.20gb     Device  0: (UUID: MIG-c7384736-…)
//	  MIG 1c.3g.20gb  Device  1: (UUID: MIG-f3a6a5c2-…)
//
// It returns the parts by the ID of their GPU. A part's memory is read from its profile's name,
// less 5 %, as the name is rounded up: the 1g.18gb of an H200 has 16 GiB. An instance may be
// divided again (1c.3g: one of three). Its parts share the memory, and each counts with its
// share.
func parseMIGInstances(text string) map[string][]Device {
	parts := map[string][]Device{}
	parent := ""
	for line := range strings.Lines(text) {
		if m := gpuLine.FindStringSubmatch(line); m != nil {
			parent = m[1]
		}
		m := migLine.FindStringSubmatch(line)
		if m == nil || parent == "" {
			continue
		}
		profile, id := m[1], m[5]
		computeSlices := m[2] // the 1 of 1c.3g.20gb; empty if the instance is not divided
		gpuSlices, gb := parseCount(m[3]), parseCount(m[4])
		if gpuSlices == 0 || gb > 1<<20 {
			continue
		}
		d := Device{GPU: sweeps.GPU{ID: id, Model: profile, Memory: gb * 1e9 * 95 / 100}, Parent: parent}
		if computeSlices != "" {
			d.Memory = d.Memory / gpuSlices * min(parseCount(computeSlices), gpuSlices)
			d.Group = parent // the IDs of newer drivers do not say which parts are of one instance
			if i := strings.LastIndexByte(d.ID, '/'); i > 0 {
				d.Group = d.ID[:i] // MIG-GPU-5d5ba0d6-…/1/0
			}
		}
		parts[parent] = append(parts[parent], d)
	}
	return parts
}

// minMultiMIGDriver is the first driver under which a process that sees a MIG instance sees other devices, too.
const minMultiMIGDriver = 570

// expandMIGInstances replaces divided GPUs with their parts. It leaves out devices that no program can use,
// and returns the reasons.
func expandMIGInstances(devices []Device, parts map[string][]Device, modes map[string]mode) (list []Device, unavailableReasons []string) {
	for _, d := range devices {
		instances, mode := parts[d.ID], modes[d.ID]
		switch {
		case mode.compute == "Prohibited":
			unavailableReasons = append(unavailableReasons, fmt.Sprintf("GPU %d is unavailable, because its compute mode is Prohibited (to enable it, run nvidia-smi -i %[1]d -c DEFAULT)", d.Index))
			continue
		case len(instances) == 0 && mode.mig:
			unavailableReasons = append(unavailableReasons, fmt.Sprintf("GPU %d is unavailable, because it is in MIG mode and has no instances (create some with nvidia-smi mig -cgi, or disable MIG with nvidia-smi -i %[1]d -mig 0)", d.Index))
			continue
		}
		d.Exclusive = strings.HasPrefix(mode.compute, "Exclusive")
		d.Use, d.Power = mode.use, mode.power
		if len(instances) == 0 {
			list = append(list, d)
		}
		for _, p := range instances {
			p.Index, p.Exclusive = d.Index, d.Exclusive
			p.Model = strings.TrimSpace(d.Model + " " + p.Model)
			p.Alone = mode.driver < minMultiMIGDriver
			list = append(list, p)
		}
	}
	return list, unavailableReasons
}

func splitCells(line string) []string {
	f := strings.Split(line, ",")
	for i := range f {
		f[i] = strings.TrimSpace(f[i])
	}
	return f
}

// cellTextOrEmpty is a cell's text; empty where the driver has none: [N/A], [Not Supported], [Unknown
// Error], [Insufficient Permissions].
func cellTextOrEmpty(cell string) string {
	if strings.HasPrefix(cell, "[") || cell == "N/A" {
		return ""
	}
	return strings.ToValidUTF8(cell[:min(len(cell), 256)], "")
}

// parseMebibytes returns a cell's amount of memory in bytes; 0 where the driver does not tell.
func parseMebibytes(cell string) int64 {
	n, err := strconv.ParseInt(strings.TrimSuffix(cell, " MiB"), 10, 64)
	if err != nil || n < 0 || n > 1<<40 {
		return 0
	}
	return n << 20
}
