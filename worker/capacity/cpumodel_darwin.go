package capacity

import "golang.org/x/sys/unix"

func systemCPUModel() string {
	name, _ := unix.Sysctl("machdep.cpu.brand_string")
	return name
}
