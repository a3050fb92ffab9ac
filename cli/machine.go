package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"swath/cli/home"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/trainer"
	"swath/worker/capacity"
	"swath/worker/gpu"
)

// machine is what a worker on this machine offers.
type machine struct {
	total  sweeps.Resources
	gpus   gpu.Set
	labels map[string]string
	// ownGPU says that a trial whose file does not mention GPUs gets one GPU to itself. It is false if the user set the
	// number of slots: then such trials share all GPUs.
	ownGPU bool
	// address is by which other machines reach the trials here; empty for no trials on several machines.
	address string
}

// machineCapacity returns how many cores and how much memory this process may use, as measured at the first call.
var machineCapacity = sync.OnceValues(capacity.Available)

// Resources returns the cores and the memory that this machine offers. The user's settings override what was measured.
func (c Config) Resources() sweeps.Resources {
	cpus, memory := machineCapacity()
	return sweeps.Resources{CPUs: cmp.Or(c.CPUs, cpus), Memory: cmp.Or(c.Memory, memory)}
}

// thisMachine detects what this machine has, and applies the user's settings. A label of the user replaces a detected
// label of the same name.
func (a *app) thisMachine(ctx context.Context) (machine, error) {
	set, err := gpu.Find(ctx, a.Config.GPUs, os.LookupEnv)
	if err != nil {
		return machine{}, err
	}
	m := machine{total: a.Config.Resources(), gpus: set, labels: map[string]string{"os": runtime.GOOS, "arch": runtime.GOARCH}}
	if host, err := os.Hostname(); err == nil {
		m.labels["host"] = host
	}
	if len(set.Devices) > 0 && set.Devices[0].Model != "" {
		m.labels["gpu"] = set.Devices[0].Model
	}
	if trainer.LacksBF16() == nil {
		m.labels[sweeps.LabelBF16] = "amx"
	}
	set.Share(m.total.Memory)
	if !a.Config.slotsGiven {
		a.Config.Slots = max(slotsOf(m.total.CPUs), len(set.Devices)) // no GPU is idle for want of a slot
		m.ownGPU = len(set.Devices) > 0
	}
	maps.Copy(m.labels, a.Config.WorkerLabels())
	return m, nil
}

// WorkerLabels returns the labels that the user gives to workers.
func (c Config) WorkerLabels() map[string]string {
	labels := map[string]string{}
	for _, l := range c.Labels {
		name, value, _ := strings.Cut(l, "=")
		labels[name] = value
	}
	return labels
}

// defaultGPUs describes which GPUs a trial sees if its file does not mention GPUs; empty if the machine has none.
func (m machine) defaultGPUs() string {
	n := len(m.gpus.Devices)
	switch {
	case n == 0:
		return ""
	case m.ownGPU:
		return fmt.Sprintf("GPUs: %d; a trial whose file does not mention GPUs gets its own GPU (resources: {gpus: 0.5} lets two trials share a GPU, gpus: 0 uses none; with --slots, each trial sees all GPUs)", n)
	default:
		return fmt.Sprintf("GPUs: %d; a trial whose file does not mention GPUs sees all GPUs, because the number of slots is set (resources: {gpus: 1} gives each trial its own GPU)", n)
	}
}

// gpuNote says which GPUs the trials of a sweep see, unless its file does.
func (m machine) gpuNote(f *sweepFile) string {
	if needs := f.spec.Needs(); needs.WantsGPU() || needs.NoGPU {
		return f.idleGPUsNote(len(m.gpus.Devices))
	}
	return m.defaultGPUs()
}

// idleGPUsNote says that a built-in trainer leaves GPUs idle, because the file does not request one. It is empty if the file decides.
func (f *sweepFile) idleGPUsNote(gpus int) string {
	onCPU := func(p spec.ParameterInfo) bool { return p.Name == "device" && p.Text == "cpu" }
	if gpus == 0 || f.spec.Trainer == "" || f.spec.GivesGPU() || f.spec.Resources.NoGPU || slices.ContainsFunc(f.spec.Space.Parameters(), onCPU) {
		return ""
	}
	file := "the sweep file"
	if name, is := strings.CutPrefix(f.path, "@"); is {
		file = fmt.Sprintf("a copy of the file (`swath library show %s > %[1]s.yaml`)", name)
	}
	return fmt.Sprintf("the trials train on the processor, and the GPUs stay idle (%d): to use them, add resources: {gpus: 1} to %s", gpus, file)
}

// idleClusterGPUsNote is idles for the workers of a coordinator.
func (f *sweepFile) idleClusterGPUsNote(ctx context.Context, cl *home.Client) string {
	workers, err := cl.Workers(ctx)
	if err != nil {
		return "" // it is only a hint
	}
	gpus := 0
	for _, w := range workers {
		if w.Connected {
			gpus += len(w.GPUs)
		}
	}
	return f.idleGPUsNote(gpus)
}

// slotsToFillGPUs returns how many slots it takes to use every GPU with trials that need these resources. The number of cores
// bounds it.
func (m machine) slotsToFillGPUs(needs sweeps.Resources) int {
	if !needs.WantsGPU() {
		return 0
	}
	parts := 0
	for _, d := range m.gpus.Devices {
		if share := needs.ShareOf(d.GPU); share.In(d.GPU, sweeps.GPUShare{}, needs) {
			parts += sweeps.WholeGPU / share.Part
		}
	}
	return min(parts/needs.GPUCount(), int(m.total.CPUs))
}

// worker returns the machine as the dispatcher would see it, with this number of slots.
func (m machine) worker(slots int) sweeps.Worker {
	w := sweeps.Worker{Slots: slots, Total: m.total, Labels: m.labels, BringsData: true}
	for _, d := range m.gpus.Devices {
		w.GPUs = append(w.GPUs, d.GPU)
	}
	return w
}
