package capacity

import (
	"os"
	"runtime"
)

// Available returns the cores and the bytes of memory that this process may use; 0 bytes if the memory is unknown.
func Available() (cpus float64, memory int64) {
	return availableCPUsAndMemory(os.DirFS("/"), float64(runtime.NumCPU()))
}
