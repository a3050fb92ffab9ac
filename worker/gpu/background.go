package gpu

import (
	"slices"

	"swath/sweeps"
)

const (
	// maxContext is the memory below which a process has little more than a CUDA context, like a remote desktop or an idle notebook.
	maxContext = 1 << 30
	// memoryStep rounds offered memory, so that the offer does not change with every window that opens.
	memoryStep = 256 << 20
)

// Background remembers what other programs do on each device. The zero value is ready to use.
type Background struct {
	// Claimed returns how many parts of a device other workers have claimed. It may be nil.
	Claimed func(id string) int

	devices map[string]history
}

// history is the background of one device. While a trial has the device, the utilization says nothing about other programs.
type history struct {
	use     []float64 // in the recent readings without a trial
	rest    int64     // the used memory in the last of them
	idlers  int64     // the memory of the large processes in that reading, if they were idle
	held    int64
	left    int64
	crowded bool
}

// Observe records a reading. For [Set.Strangers], it returns the reading with each device's highest recent utilization, and without the
// processes beside which trials may run.
func (b *Background) Observe(r Reading, trials []Trial) Reading {
	if b.devices == nil {
		b.devices = map[string]history{}
	}
	r.Devices, r.Processes = slices.Clone(r.Devices), slices.Clone(r.Processes)
	for i := range r.Devices {
		d := &r.Devices[i]
		h := b.devices[d.ID]
		hasTrial := assigned(d.ID, trials)
		others := r.foreign(d.ID, trials)
		h.observeUse(d, !hasTrial && (d.occupied() || len(others) > 0))
		harmless, large := d.harmless(others, hasTrial)
		h.crowded = slices.ContainsFunc(large, func(p Process) bool { return p.Memory >= maxContext && isVisible(p) })
		var sharing []Process
		if b.covers(*d, large) {
			sharing, large = large, nil
		}
		tolerated, used := slices.Concat(harmless, sharing), d.Used
		r.Processes = slices.DeleteFunc(r.Processes, func(p Process) bool { return slices.Contains(tolerated, p) })
		d.Used = max(0, used-memoryOf(tolerated))
		if !hasTrial {
			h.rest = used
			h.observeMemory(*d, memoryOf(harmless), memoryOf(large))
		} else if memoryOf(large) > h.idlers+memoryStep {
			h.left = 0 // they are at work again
		}
		b.devices[d.ID] = h
	}
	return r
}

// observeUse replaces the utilization of a device by the highest recent one, if that is the work of other programs.
func (h *history) observeUse(d *Device, byOthers bool) {
	if !byOthers {
		h.use = nil
	} else if d.Use != nil {
		h.use = append(h.use[max(0, len(h.use)+1-recentReadings):], *d.Use)
		d.Use = new(slices.Max(h.use))
	}
}

// observeMemory records what remains of a device without a trial, given the memory of its harmless and its other processes.
func (h *history) observeMemory(d Device, harmless, large int64) {
	h.held = harmless
	h.left = 0
	h.idlers = 0
	switch isIdle := d.Use != nil && *d.Use < idleUse; {
	case large > 0 && isIdle && !d.Exclusive:
		h.left, h.idlers = max(0, d.Memory-harmless-max(d.Used, large)), large
	case large == 0 && d.occupied() && !d.hidesJob() && !cachesFiles.MatchString(d.Model):
		h.held += d.Used
	}
	h.held, h.left = h.held/memoryStep*memoryStep, h.left/memoryStep*memoryStep
}

// foreign returns the processes on a device that have memory, and are not known to belong to a trial.
func (r Reading) foreign(id string, trials []Trial) (list []Process) {
	for _, p := range r.Processes {
		if p.GPU != id || p.Memory < negligible {
			continue
		}
		if owner, _ := ownerOf(p.PID, trials); owner == nil {
			list = append(list, p)
		}
	}
	return list
}

// harmless separates the processes that are no reason to wait: small ones on a quiet device, and those that wait for this worker.
func (d Device) harmless(all []Process, hasTrial bool) (harmless, rest []Process) {
	isQuiet := hasTrial || (d.Use != nil && *d.Use < desktopUse)
	for _, p := range all {
		isIdleContext := isQuiet && p.Memory < maxContext
		if !d.Exclusive && (isIdleContext || isAncestor(p.PID)) {
			harmless = append(harmless, p)
		} else {
			rest = append(rest, p)
		}
	}
	return harmless, rest
}

// covers reports whether the shares that other workers have claimed account for some processes. The claims then decide what else fits.
func (b *Background) covers(d Device, list []Process) bool {
	if len(list) == 0 || b.Claimed == nil {
		return false
	}
	share := float64(b.Claimed(d.ID)) / sweeps.WholeGPU
	return share > 0 && share < 1 && memoryOf(list) <= int64(share*float64(d.Memory))+maxContext
}

// isVisible is false in a container, where the process may be a trial's.
func isVisible(p Process) bool {
	_, seen := ownerOf(p.PID, nil)
	return seen
}

func memoryOf(list []Process) (total int64) {
	for _, p := range list {
		total += p.Memory
	}
	return total
}

// Held returns how much of an available device's memory trials cannot have. File cache does not count, because the kernel
// evicts it.
func (b *Background) Held(id string) int64 { return b.devices[id].held }

// Left returns the free memory of a device that large, idle processes occupy; otherwise 0.
func (b *Background) Left(id string) int64 { return b.devices[id].left }

// Crowded reports whether the last reading had a large process of another program on a device.
func (b *Background) Crowded(id string) bool { return b.devices[id].crowded }

// Unused reports whether a reading shows that a trial uses none of its devices. It is false if the reading cannot tell.
func (b *Background) Unused(r Reading, t Trial, trials []Trial) bool {
	for _, p := range r.Processes {
		if !t.holds(p.GPU) {
			continue
		}
		if owner, seen := ownerOf(p.PID, trials); !seen || (owner != nil && owner.Report == t.Report) {
			return false
		}
	}
	idle := 0
	for _, d := range r.Devices {
		// Under WSL and in Docker, only the memory reveals a trial's context.
		hasGrown := d.Used >= b.devices[d.ID].rest+negligible
		if t.holds(d.ID) && !d.Unified && !hasGrown && d.Use != nil && *d.Use < idleUse {
			idle++
		}
	}
	return idle == len(t.GPUs)
}
