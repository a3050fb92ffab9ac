//go:build !darwin

package capacity

import "os"

func systemCPUModel() string {
	if name := cpuinfoModelName(os.DirFS("/")); name != "" {
		return name
	}
	return os.Getenv("PROCESSOR_IDENTIFIER") // Windows has it
}
