package fileio

import (
	"os"
	"sync"
)

// MachineName returns the name of this machine, for files in a directory that machines share. It is empty if the machine has none.
// The name may change at any time, because a Mac takes it from the network. [BootID] and [OwnedHere] recognize a renamed machine.
func MachineName() string {
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	return SafeName(host)
}

// BootID identifies the running kernel and this process's PID namespace. It is empty where the system does not tell.
func BootID() string { return boot() }

var boot = sync.OnceValue(readBoot)
