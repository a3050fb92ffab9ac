package config

import (
	"cmp"
	"strings"
	"sync"

	"swath/sweeps"
	"swath/worker/capacity"
)

// machineCapacity returns how many cores and how much memory this process may use, as measured at the first call.
var machineCapacity = sync.OnceValues(capacity.Available)

// Resources returns the cores and the memory that this machine offers. The user's settings override what was measured.
func (c Config) Resources() sweeps.Resources {
	cpus, memory := machineCapacity()
	return sweeps.Resources{CPUs: cmp.Or(c.CPUs, cpus), Memory: cmp.Or(c.Memory, memory)}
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
