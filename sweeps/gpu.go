package sweeps

import (
	"fmt"
	"math"

	"swath/internal/bytesize"
)

// GPU is a device of a worker, or a part of one that the driver shows as a device.
type GPU struct {
	// ID is the device's name in environment variables such as CUDA_VISIBLE_DEVICES, for example GPU-8f2c….
	ID     string
	Index  int    // its number in the order of the PCI bus, as nvidia-smi counts
	Model  string // such as "NVIDIA H100 80GB HBM3"; empty if it is not known
	Memory int64  // bytes; 0 if it is not known
	// Busy says who else uses the device; empty if the device is offered.
	Busy string
	// Left is the free memory of a busy device whose other users are idle. Trials that declare their memory may have it.
	Left int64
	// Exclusive says that the driver lets only one process use the device at a time. So a share of it takes all of
	// it.
	Exclusive bool
	// Group names devices of which one process can use only one. Empty for a device in no group.
	Group string
	// Alone says that a process which uses the device can use no other.
	Alone bool
}

// GPUShare is the part of a device that a trial uses.
type GPUShare struct {
	GPU    string // the device's ID
	Part   int    // millionths of the device: integers, so that a sum does not depend on the order
	Memory int64  // bytes of its memory; 0 if it is not known
	// SharedBy is the sweep whose trials have this share together; mostly empty.
	SharedBy SweepID `json:",omitempty"`
}

// Plus returns what two shares of one device take together.
func (s GPUShare) Plus(other GPUShare) GPUShare {
	if s.Part == 0 || (s.SharedBy != "" && s.SharedBy == other.SharedBy) {
		return other
	}
	return GPUShare{GPU: s.GPU, Part: s.Part + other.Part, Memory: s.Memory + other.Memory}
}

// IsExclusive reports whether no other trial can have a part of the device.
func (s GPUShare) IsExclusive() bool { return s.Part == WholeGPU && s.SharedBy == "" }

// WholeGPU is the Part of a whole device.
const WholeGPU = 1_000_000

// CountGPUs returns how many devices shares are together.
func CountGPUs(shares []GPUShare) (n float64) {
	for _, s := range shares {
		n += float64(s.Part) / WholeGPU
	}
	return n
}

// WantsGPU reports whether the request is for a device, or a share of one.
func (r Resources) WantsGPU() bool { return r.GPUs > 0 || r.GPUMemory > 0 }

// GPUCount is the number of devices that the request needs. A share needs one device.
func (r Resources) GPUCount() int {
	if r.GPUs > 1 {
		return int(math.Round(r.GPUs))
	}
	if r.WantsGPU() {
		return 1
	}
	return 0
}

// ShareOf returns what the request takes of each device that it gets, if the device is like g:
//   - With gpus of 1 or more it takes the whole device.
//   - With gpus below 1 it takes that share of the device. It takes the same share of the memory, unless gpu_memory says
//     how much.
//   - With gpu_memory alone it takes that much memory, and the same part of the device.
//
// ShareOf does not check whether the device has that much free: see [GPUShare.FitsOn].
func (r Resources) ShareOf(g GPU) GPUShare {
	s := GPUShare{GPU: g.ID, Part: WholeGPU, Memory: g.Memory}
	switch {
	case r.GPUs >= 1, g.Exclusive: // the whole device
	case r.GPUs > 0:
		s.Part = max(1, int(math.Round(r.GPUs*WholeGPU)))
		s.Memory = r.GPUMemory
		if s.Memory == 0 {
			s.Memory = int64(r.GPUs * float64(g.Memory))
		}
	default:
		s.Memory = r.GPUMemory
		if g.Memory > 0 {
			// Rounding down lets three requests for a third of the memory share a device. The memory is checked on
			// its own.
			s.Part = min(WholeGPU, max(1, int(float64(r.GPUMemory)/float64(g.Memory)*WholeGPU)))
		}
	}
	return s
}

// FitsOn reports whether the share still fits on the device when used is taken already.
func (s GPUShare) FitsOn(g GPU, used GPUShare, needs Resources) bool {
	if needs.GPUMemory > g.Memory || (g.Alone && needs.GPUCount() > 1) {
		return false // also if the device's memory is not known
	}
	total := used.Plus(s)
	return total.Part <= WholeGPU && total.Memory <= g.Memory
}

// CountSuitableGPUs is how many of the devices one trial could get if all were idle. It counts the devices that meet the
// request, but only one of each group.
func (r Resources) CountSuitableGPUs(list []GPU) (n int) {
	groups := map[string]bool{}
	for _, g := range list {
		if !groups[g.Group] && r.ShareOf(g).FitsOn(g, GPUShare{}, r) {
			groups[g.Group] = g.Group != ""
			n++
		}
	}
	return n
}

// MissingResources says what an idle worker lacks for a request. asked is the part of the request that does not fit, as in "gpus
// 2". has is what the worker has instead, as in "1". Both are empty if the request fits. Devices that other processes
// use count, because they may become free.
func (w Worker) MissingResources(needs Resources) (asked, has string) {
	const slack = 1e-9
	switch {
	case needs.CPUs > w.Total.CPUs+slack:
		return fmt.Sprintf("cpus %g", needs.CPUs), fmt.Sprintf("%g", w.Total.CPUs)
	case needs.Memory > w.Total.Memory:
		return "memory " + bytesize.Format(needs.Memory), bytesize.Format(w.Total.Memory)
	case !needs.WantsGPU():
		return "", ""
	}
	fit := needs.CountSuitableGPUs(w.GPUs)
	maxGPUMemory := int64(0)
	for _, g := range w.GPUs {
		maxGPUMemory = max(maxGPUMemory, g.Memory)
	}
	n := needs.GPUCount()
	switch {
	case fit >= n:
		return "", ""
	case len(w.GPUs) == 0:
		return Resources{GPUs: needs.GPUs, GPUMemory: needs.GPUMemory, AutoGPU: needs.AutoGPU}.String(), "no GPU"
	case len(w.GPUs) < n:
		return fmt.Sprintf("gpus %g", needs.GPUs), fmt.Sprint(len(w.GPUs))
	case n > 1 && needs.GPUMemory == 0:
		return fmt.Sprintf("gpus %d", n), fmt.Sprintf("%d that one process can use together", fit)
	case n > 1:
		return fmt.Sprintf("gpus %d with gpu_memory %s", n, bytesize.Format(needs.GPUMemory)), fmt.Sprintf("%d such", fit)
	case maxGPUMemory == 0:
		return "gpu_memory " + bytesize.Format(needs.GPUMemory), "GPUs whose driver does not report their memory"
	default:
		return "gpu_memory " + bytesize.Format(needs.GPUMemory), bytesize.Format(maxGPUMemory) + " on a GPU"
	}
}

// HasRoomFor reports whether other programs leave room on the device for a trial, beside the shares that are in use.
func (g GPU) HasRoomFor(needs Resources, used GPUShare) bool {
	fitsFreeMemory := needs.GPUMemory > 0 && used.Memory+needs.GPUMemory <= g.Left
	return g.Busy == "" || fitsFreeMemory
}

// UnusedGPUHint is the hint for a trial whose assigned GPU was idle and empty in every sample.
func UnusedGPUHint(needs Resources) Hint {
	const text = "the assigned GPU was unused in every sample, so the script probably runs on the CPU or on another GPU; " +
		"hint: look for CUDA warnings in its log; a CPU build of the framework, an old driver or a container can cause this"
	if needs.WantsGPU() {
		return Hint{WarnGPUUnused, text}
	}
	return Hint{WarnGPUUnneeded, text + "; hint: if it needs no GPU, add resources: {gpus: 0} to the sweep file"}
}

// GPUFallbackHint is the hint for a built-in trainer that cannot use its optional GPU.
func GPUFallbackHint(reason string) Hint {
	return Hintf(WarnGPUFallback, "training fell back to the CPU %s; hint: run `swath doctor` on that host to check its GPUs; "+
		"hint: to train only on CPUs, add resources: {gpus: 0} to the sweep file", reason)
}
