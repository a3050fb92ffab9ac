package capacity

import (
	"cmp"
	"io/fs"
	"runtime"
	"strings"
)

// CPUModel names the CPU model, or its architecture where the system does not tell the model.
func CPUModel() string { return cmp.Or(strings.TrimSpace(systemCPUModel()), runtime.GOARCH) }

// cpuinfoModelName is what Linux calls the CPU. ARM's have no name there.
func cpuinfoModelName(root fs.FS) string {
	for line := range strings.Lines(readFileOrEmpty(root, "proc", "cpuinfo")) {
		if key, value, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
