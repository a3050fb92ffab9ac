package sweeps

import "strings"

// UsageSeries names the series of what a trial's machine did, with their units. They are recorded beside the trial's metrics, and are no
// metrics: they take part in no objective, default table or export.
var UsageSeries = []struct{ Name, Unit, Description string }{
	{UsageCPU, "cores", "CPU cores used by the trial's processes"},
	{UsageMemory, "GiB", "memory used by the trial's processes"},
	{UsageGPU, "%", "utilization of the trial's GPUs, by all processes"},
	{UsageGPUMemory, "GiB", "GPU memory used by the trial"},
	{UsagePower, "W", "power draw of the trial's GPUs, by all processes"},
	{UsageDisk, "MiB/s", "disk reads and writes of the trial"},
	{UsageNetwork, "MiB/s", "network traffic of the whole machine"},
	{UsageGPUs, "GPUs", "number of GPUs assigned to the trial; 0.5 is half a GPU"},
	{UsageGPUSize, "GiB", "total memory of a GPU assigned to the trial"},
}

// The names of the series in UsageSeries.
const (
	UsagePrefix    = "system"
	UsageCPU       = UsagePrefix + ".cpu"
	UsageMemory    = UsagePrefix + ".memory"
	UsageGPU       = UsagePrefix + ".gpu"
	UsageGPUMemory = UsagePrefix + ".gpu_memory"
	UsagePower     = UsagePrefix + ".gpu_power"
	UsageDisk      = UsagePrefix + ".disk"
	UsageNetwork   = UsagePrefix + ".machine_network"
	UsageGPUs      = UsagePrefix + ".gpus"
	UsageGPUSize   = UsagePrefix + ".gpu_size"
)

// GiB is the unit of memory in [UsageSeries], in bytes.
const GiB = 1 << 30

// IsUsage reports whether a name is that of a series in UsageSeries, or stands for all of them: system.
func IsUsage(name string) bool {
	if name == UsagePrefix {
		return true
	}
	if !strings.HasPrefix(name, UsagePrefix+".") {
		return false
	}
	for _, u := range UsageSeries {
		if u.Name == name {
			return true
		}
	}
	return false
}
