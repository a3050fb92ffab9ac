package exec

import (
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// Some launchers of several processes give their children groups of their own. Signals to the
// attempt's group do not reach such strays. Their environment says which attempt they belong to,
// but reading the environment of all processes takes milliseconds. So strays are looked for in
// two cases. If the attempt was stopped, the strays may be the whole training. If the attempt
// lasted a while and its output is still open for writing, strays may be left. A process that
// left the group and closed the output, of an attempt that exited on its own, meant to stay.

// terminateEscapedProcesses ends the attempt's processes that left its group: with SIGTERM, and with SIGKILL at
// the deadline.
func (p *Process) terminateEscapedProcesses(stopped bool, deadline time.Time) {
	dir := p.cmd.AttemptDir
	if !stopped && !(time.Since(p.startTime) >= processFileDelay && isOutputOpen(dir)) {
		return
	}
	told := map[int]bool{}
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		left := attemptPIDs(dir)
		if len(left) == 0 {
			return
		}
		if !time.Now().Before(deadline) {
			killAttemptProcesses(dir)
			return
		}
		for _, pid := range left {
			if !told[pid] {
				told[pid] = true
				_ = unix.Kill(pid, unix.SIGTERM) // it may have ended meanwhile
				_ = unix.Kill(pid, unix.SIGCONT)
			}
		}
		time.Sleep(pause)
	}
}

// isOutputOpen reports whether somebody has the attempt's output open for writing. Some file systems (NFS,
// SMB) refuse every lease, as if somebody wrote. There the file of parameters, to which nobody writes,
// seems written, too.
func isOutputOpen(dir string) bool {
	return (isOpenForWriting(logFile(dir, Stdout)) || isOpenForWriting(logFile(dir, Stderr))) && !isOpenForWriting(ParamsFile(dir))
}

// isOpenForWriting reports whether somebody has the file open for writing. It is false where the
// system cannot tell.
func isOpenForWriting(file string) bool {
	_, err := statUnlessOpenForWriting(file)
	return errors.Is(err, unix.EAGAIN)
}
