package exec

import (
	"os"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// While a process has work, and for a while afterwards, a thread of the Go runtime checks
// every 20 microseconds whether another thread is stuck. A coordinator, an agent or a keeper
// of short trials does a little work many times a second. It wakes up for that thread more
// often than for its work, and each time it takes a CPU from a trainer. The kernel can
// let timers fire late, so that several fire together (timer slack, prctl(2)). A thread
// inherits its slack from the thread that started it, and the runtime's thread starts before
// any code of ours.
const (
	slack        = 2_000_000 // nanoseconds
	defaultSlack = 50_000    // the kernel's
)

// SetTimerSlack lets the timers of this process fire up to 2 ms late. To apply the slack to all threads, it re-executes the
// program in the same process, so it must be called before anything else. It returns immediately after the re-execution, if the
// slack cannot be set, or if the slack already differs from the system's default. Trainers keep the default.
func SetTimerSlack() {
	path, err := os.Executable()
	if err != nil {
		return
	}
	// The slack belongs to this thread, which becomes the first thread of the new program.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	now, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || now != defaultSlack || unix.Prctl(unix.PR_SET_TIMERSLACK, slack, 0, 0, 0) != nil {
		return
	}
	_ = syscall.Exec(path, os.Args, os.Environ())                 // returns only if it fails
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, defaultSlack, 0, 0, 0) // then the program continues with the default
}

// timerSlackSet reports whether SetTimerSlack has changed the slack.
var timerSlackSet = sync.OnceValue(func() bool {
	now, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	return err == nil && now == slack
})

// withDefaultSlack runs a function that starts a process, so that the process has the system's
// default slack.
func withDefaultSlack(start func()) {
	if timerSlackSet() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		// This thread may keep the default.
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, defaultSlack, 0, 0, 0)
	}
	start()
}
