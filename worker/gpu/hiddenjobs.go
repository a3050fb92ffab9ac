package gpu

import (
	"regexp"
	"slices"
)

// Memory in use without a visible process may belong to a job in another container, to a desktop, or to the kernel's
// file cache. Only the job is a reason to wait: the other two never release their memory.
const (
	// maxDriverMemory is how much memory the driver itself may use. For a large device the limit is a twentieth of its memory.
	maxDriverMemory = 2 << 30
	// maxDesktopMemory is how much memory a desktop with a browser may hold. 3 GiB is common under WSL.
	maxDesktopMemory = 6 << 30
	// desktopUse is the utilization, in percent, that drawing a desktop stays below. File cache stays below idleUse.
	desktopUse, idleUse = 50, 5
	// recentReadings is the number of readings whose utilization counts. A job's GPU idles while it loads data or saves.
	recentReadings = 6
)

// fileCachingModels matches the superchips whose GPU memory is a NUMA node of the host, which Linux fills with file cache.
var fileCachingModels = regexp.MustCompile(`\bG[HB]\d00\b`)

// isMemoryOccupied reports whether more memory is in use than the driver accounts for.
func (d Device) isMemoryOccupied() bool { return d.Used > max(maxDriverMemory, d.Memory/20) }

// hasHiddenJob reports whether an occupied device without visible processes is probably used by a job.
func (d Device) hasHiddenJob() bool {
	// TensorFlow, JAX and vLLM reserve at least three quarters of the memory, and keep it while they idle.
	full := d.Used > d.Memory/4*3
	switch {
	case d.Used <= maxDesktopMemory && !full:
		return d.Use != nil && *d.Use >= desktopUse // WSL may report no utilization
	case d.Use == nil || *d.Use >= idleUse:
		return true
	}
	return full && !fileCachingModels.MatchString(d.Model)
}

func isAssigned(id string, trials []Trial) bool {
	return slices.ContainsFunc(trials, func(t Trial) bool { return t.hasDevice(id) })
}
