package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"swath/worker/gpu"
)

// Launchers and model servers often give their children groups of their own. Signals to the attempt's group do not reach such strays.
// Their environment says which attempt they belong to, but reading the environment of all processes takes milliseconds, so a
// successful attempt without GPUs normally skips the search.
//
//   - After a stop or a crash, all strays are ended, because the script could not clean up.
//   - After a success, a stray that has closed the attempt's output was meant to stay, such as a daemon for all trials. It is ended
//     only if it holds the attempt's GPU, which the next trial needs.

// releaseTimeout is how long a killed process may take to exit. A GPU's driver needs seconds to free a large memory.
const releaseTimeout = 5 * time.Second

// terminateEscapedProcesses ends the attempt's processes that left its group: with SIGTERM, and with SIGKILL at the deadline.
func (p *Process) terminateEscapedProcesses(isAborted bool, deadline time.Time) {
	dir := p.cmd.AttemptDir
	mayHaveWriters := !p.silent && time.Since(p.startTime) >= processFileDelay
	switch {
	case isAborted || (mayHaveWriters && isOutputOpen(dir)):
		terminateProcesses(func() []int { return attemptPIDs(dir) }, deadline)
	case len(p.cmd.GPUs) > 0 && len(attemptPIDs(dir)) > 0:
		reading, _ := gpu.Read(context.Background()) // if the driver does not answer, no process is known to hold a GPU
		spares := func(pid int) bool { return !reading.IsHeldBy(pid, p.cmd.GPUs) }
		deadline = time.Now().Add(min(p.cmd.Grace, leftoverGrace)) // the driver may have used up the first one
		terminateProcesses(func() []int { return slices.DeleteFunc(attemptPIDs(dir), spares) }, deadline)
	}
}

// terminateProcesses signals the processes that find returns, including those that appear meanwhile, and waits until they have exited.
func terminateProcesses(find func() []int, deadline time.Time) {
	deadline = time.Now().Add(max(0, time.Until(deadline))) // releaseTimeout counts from the SIGKILL
	// find misses an exiting process, which loses its environment before its GPU and its ports.
	var signaled []int
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		for _, pid := range find() {
			if !time.Now().Before(deadline) {
				_ = unix.Kill(pid, unix.SIGKILL) // it may have ended meanwhile
			}
			if !slices.Contains(signaled, pid) {
				signaled = append(signaled, pid)
				_ = unix.Kill(pid, unix.SIGTERM)
				_ = unix.Kill(pid, unix.SIGCONT)
			}
		}
		if len(signaled) == 0 || time.Since(deadline) > releaseTimeout {
			return
		}
		time.Sleep(pause)
		signaled = slices.DeleteFunc(signaled, hasExited)
	}
}

// hasExited reports whether a process has closed its files. A process is a zombie as soon as its first thread ends, but the last closes them.
func hasExited(pid int) bool {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // a process that is gone has none
	return len(threads) <= 1 && processIdentity(pid) == ""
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
