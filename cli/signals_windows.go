package cli

import (
	"io"
	"os"
	"strconv"
)

// jobEndSignals is empty: the system has no such signals.
var jobEndSignals []os.Signal

// isInTerminalForeground is always true, because only a console sends an interrupt on Windows.
func isInTerminalForeground() bool { return true }

// envInterruptPipe has the handle of an inherited pipe, which the Python module closes instead of sending a signal: see
// python/swath/_interrupt.py.
const envInterruptPipe = "SWATH_INTERRUPT_PIPE"

// watchInterruptPipe calls interrupt when that pipe is closed, if there is one.
func watchInterruptPipe(interrupt func()) {
	handle, err := strconv.ParseUint(os.Getenv(envInterruptPipe), 10, 64)
	if err != nil {
		return
	}
	_ = os.Unsetenv(envInterruptPipe) // child processes do not inherit the handle
	go func() {
		if _, err := io.Copy(io.Discard, os.NewFile(uintptr(handle), "interrupt pipe")); err == nil {
			interrupt()
		}
	}()
}
