package clustercmd

import (
	"context"
	"syscall"

	"golang.org/x/sys/unix"
)

// minOpenFiles is how many open files a process should be allowed. A coordinator needs one for each worker and user, and
// a worker needs several for each trial.
const minOpenFiles = 4096

func checkOpenFiles(context.Context) checkResult {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return checkResult{}
	}
	if limit.Max < minOpenFiles {
		return warningResult("raise it with `ulimit -Hn 65536` as root, or with LimitNOFILE= in the systemd unit", "a process may open %d files, which may be too few if you run many workers or trials", limit.Max)
	}
	return passedResult("a process may open %d files", limit.Max)
}

// checkClock asks the kernel whether the clock is synchronized. Times in results come from the machine that ran the
// trial.
func checkClock(context.Context) checkResult {
	var t unix.Timex
	if _, err := unix.Adjtimex(&t); err != nil {
		return checkResult{} // some containers do not allow the call
	}
	if t.Status&unix.STA_UNSYNC != 0 {
		return warningResult("enable NTP, for example with `timedatectl set-ntp true`", "the clock is not synchronized; if you use several machines, their timestamps may disagree")
	}
	return passedResult("the clock is synchronized")
}
