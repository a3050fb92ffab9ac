package gpu

import (
	"slices"

	"swath/sweeps"
)

// The processes of other programs on a device are of three kinds:
//   - harmless ones, such as a desktop, only reduce the memory that trials can have;
//   - those within a share that another worker has claimed are left to the claims (claims.go);
//   - the rest are called large, and make the device busy. While they are idle, its free memory is recorded.

const (
	// maxContextMemory is the memory below which a process has little more than a CUDA context, like a remote desktop or an idle notebook.
	maxContextMemory = 1 << 30
	// memoryStep rounds offered memory, so that the offer does not change with every window that opens.
	memoryStep = 256 << 20
)

// Background remembers what other programs do on each device. The zero value is ready to use.
type Background struct {
	// ClaimedParts returns how many parts of a device other workers have claimed. It may be nil.
	ClaimedParts func(id string) int

	devices map[string]deviceHistory
}

// deviceHistory is the background of one device. While a trial has the device, the utilization says nothing about other programs.
type deviceHistory struct {
	utilization       []float64 // in the recent readings without a trial
	baselineMemory    int64     // the used memory in the last of them
	idleProcessMemory int64     // the memory of the large processes in that reading, if they were idle
	unavailableMemory int64     // see [Background.UnavailableMemory]
	freeMemory        int64     // see [Background.FreeMemory]
	hasLargeProcess   bool
}

// Observe records a reading. For [Set.BusyReasons], it returns the reading with each device's highest recent utilization, and without the
// processes beside which trials may run.
func (b *Background) Observe(r Reading, trials []Trial) Reading {
	if b.devices == nil {
		b.devices = map[string]deviceHistory{}
	}
	r.Devices, r.Processes = slices.Clone(r.Devices), slices.Clone(r.Processes)
	for i := range r.Devices {
		d := &r.Devices[i]
		history := b.devices[d.ID]
		hasTrial := isAssigned(d.ID, trials)
		others := r.foreignProcesses(d.ID, trials)
		history.observeUtilization(d, !hasTrial && (d.isMemoryOccupied() || len(others) > 0))

		harmless, large := d.splitHarmlessProcesses(others, hasTrial)
		history.hasLargeProcess = slices.ContainsFunc(large, func(p Process) bool { return p.Memory >= maxContextMemory && isProcessVisible(p) })
		var withinClaims []Process
		if b.fitsInClaimedShare(*d, large) {
			withinClaims, large = large, nil
		}

		tolerated := slices.Concat(harmless, withinClaims)
		usedByAll := d.Used
		r.Processes = slices.DeleteFunc(r.Processes, func(p Process) bool { return slices.Contains(tolerated, p) })
		d.Used = max(0, usedByAll-totalMemory(tolerated))
		if !hasTrial {
			history.baselineMemory = usedByAll
			history.observeMemory(*d, totalMemory(harmless), totalMemory(large))
		} else if totalMemory(large) > history.idleProcessMemory+memoryStep {
			history.freeMemory = 0 // they are no longer idle
		}
		b.devices[d.ID] = history
	}
	return r
}

// observeUtilization replaces the utilization of a device by the highest recent one, if that is the work of other programs.
func (h *deviceHistory) observeUtilization(d *Device, byOthers bool) {
	if !byOthers {
		h.utilization = nil
	} else if d.Use != nil {
		h.utilization = append(h.utilization[max(0, len(h.utilization)+1-recentReadings):], *d.Use)
		d.Use = new(slices.Max(h.utilization))
	}
}

// observeMemory records what remains of a device without a trial, given the memory of its harmless and its other processes.
func (h *deviceHistory) observeMemory(d Device, harmless, large int64) {
	h.unavailableMemory = harmless
	h.freeMemory = 0
	h.idleProcessMemory = 0
	switch isIdle := d.Use != nil && *d.Use < idleUse; {
	case large > 0 && isIdle && !d.Exclusive:
		h.freeMemory = max(0, d.Memory-harmless-max(d.Used, large))
		h.idleProcessMemory = large
	case large == 0 && d.isMemoryOccupied() && !d.hasHiddenJob() && !fileCachingModels.MatchString(d.Model):
		h.unavailableMemory += d.Used // no listed process accounts for it
	}
	h.unavailableMemory = h.unavailableMemory / memoryStep * memoryStep
	h.freeMemory = h.freeMemory / memoryStep * memoryStep
}

// foreignProcesses returns the processes on a device that may have memory, and are not known to belong to a trial.
func (r Reading) foreignProcesses(id string, trials []Trial) (list []Process) {
	for _, p := range r.Processes {
		if p.GPU != id || p.isNegligible() {
			continue
		}
		if owner, _ := owningTrial(p.PID, trials); owner == nil {
			list = append(list, p)
		}
	}
	return list
}

// splitHarmlessProcesses separates the processes that are no reason to wait: small ones on a quiet device, and those that wait for this worker.
func (d Device) splitHarmlessProcesses(all []Process, hasTrial bool) (harmless, rest []Process) {
	isQuiet := hasTrial || (d.Use != nil && *d.Use < desktopUse)
	for _, p := range all {
		isIdleContext := isQuiet && p.Memory < maxContextMemory
		// WSL reports no memory for processes, and may report no utilization. The device's used memory then decides.
		isUnmeasured := p.Memory == 0 && d.Use == nil
		if !d.Exclusive && (isIdleContext || isUnmeasured || isAncestorOfWorker(p.PID)) {
			harmless = append(harmless, p)
		} else {
			rest = append(rest, p)
		}
	}
	return harmless, rest
}

// fitsInClaimedShare reports whether the shares that other workers have claimed account for some processes. The claims then decide what else fits.
func (b *Background) fitsInClaimedShare(d Device, list []Process) bool {
	if len(list) == 0 || b.ClaimedParts == nil {
		return false
	}
	share := float64(b.ClaimedParts(d.ID)) / sweeps.WholeGPU
	return share > 0 && share < 1 && totalMemory(list) <= int64(share*float64(d.Memory))+maxContextMemory
}

// isProcessVisible is false in a container, where the process may be a trial's.
func isProcessVisible(p Process) bool {
	_, seen := owningTrial(p.PID, nil)
	return seen
}

func totalMemory(list []Process) (total int64) {
	for _, p := range list {
		total += p.Memory
	}
	return total
}

// UnavailableMemory returns how much of an available device's memory trials cannot have. File cache does not count, because the kernel
// evicts it.
func (b *Background) UnavailableMemory(id string) int64 { return b.devices[id].unavailableMemory }

// BaselineMemory returns how much of a device's memory was in use in the last reading in which no trial had the device.
func (b *Background) BaselineMemory(id string) int64 { return b.devices[id].baselineMemory }

// FreeMemory returns the free memory of a device that large, idle processes occupy; otherwise 0.
func (b *Background) FreeMemory(id string) int64 { return b.devices[id].freeMemory }

// HasLargeProcess reports whether the last reading had a large process of another program on a device.
func (b *Background) HasLargeProcess(id string) bool { return b.devices[id].hasLargeProcess }

// IsUnusedByTrial reports whether a reading shows that a trial uses none of its devices. It is false if the reading cannot tell.
func (b *Background) IsUnusedByTrial(r Reading, t Trial, trials []Trial) bool {
	for _, p := range r.Processes {
		if !t.hasDevice(p.GPU) {
			continue
		}
		if owner, seen := owningTrial(p.PID, trials); !seen || (owner != nil && owner.Report == t.Report) {
			return false
		}
	}
	idle := 0
	for _, d := range r.Devices {
		// Under WSL and in Docker, only the memory reveals a trial's context.
		hasGrown := d.Used >= b.devices[d.ID].baselineMemory+negligibleMemory
		if t.hasDevice(d.ID) && !d.Unified && !hasGrown && d.Use != nil && *d.Use < idleUse {
			idle++
		}
	}
	return idle == len(t.GPUs)
}
