package fileio

import (
	"fmt"

	"github.com/shirou/gopsutil/v4/host"
	"golang.org/x/sys/windows/registry"
)

// readBoot composes an ID, because Windows only counts its boots, and its boot time moves whenever the clock is set. The name tells
// clones apart, and changes only with a reboot.
func readBoot() string {
	id, err := host.HostID()
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%s/%s/%d", id, MachineName(), bootCount())
}

// bootCount is 0 if the system does not count. That is safe, because only a file lock proves that a process of this boot is alive.
func bootCount() uint64 {
	const path = `SYSTEM\CurrentControlSet\Control\Session Manager\Memory Management\PrefetchParameters`
	key, err := registry.OpenKey(registry.LOCAL_MACHINE, path, registry.QUERY_VALUE)
	if err != nil {
		return 0
	}
	defer func() { _ = key.Close() }() // it was only read
	count, _, _ := key.GetIntegerValue("BootId")
	return count
}

func hostNamespace() string { return "" }

// machineID is empty, because clones share the system's ID, and the name does not depend on the network.
func machineID(string) string { return "" }
