//go:build unix

package exec

import (
	"errors"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// newGroupAttributes makes the process the leader of a group of its own. Signals to the group reach
// all its descendants, and signals from the worker's terminal do not reach the group.
func newGroupAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// openGroup and closeGroup do nothing, because the kernel creates and removes the group.
func openGroup(*os.Process) error { return nil }

func closeGroup(*os.Process) {}

// terminateGroup sends SIGTERM to the group; SIGCONT lets suspended processes handle it.
// Errors are dropped, as the group may have ended.
func terminateGroup(leader *os.Process) {
	_ = unix.Kill(-leader.Pid, unix.SIGTERM)
	_ = unix.Kill(-leader.Pid, unix.SIGCONT)
}

func notifyOfContinue(c chan<- os.Signal) { signal.Notify(c, unix.SIGCONT) }

func killGroup(leader *os.Process) { _ = unix.Kill(-leader.Pid, unix.SIGKILL) }

// groupAlive reports whether the group of an ended and awaited leader has processes left.
// As long as it has, the kernel does not reuse the leader's number. Afterwards the number
// could only be reused once the kernel had gone through all others.
func groupAlive(leader *os.Process) bool {
	pid := leader.Pid
	// A worker that is the first process of a container inherits the orphans. They stay in
	// the group as zombies until the worker waits for them.
	for {
		n, err := unix.Wait4(-pid, nil, unix.WNOHANG, nil)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if n <= 0 || err != nil {
			break
		}
	}
	return !errors.Is(unix.Kill(-pid, 0), unix.ESRCH) && !hasOnlyZombies(pid)
}

// exitStatus returns the exit code, or -1 and the name of the signal that killed the
// process.
func exitStatus(state *os.ProcessState) (code int, signal string) {
	if state == nil {
		return -1, ""
	}
	if ws, ok := state.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		signal = unix.SignalName(ws.Signal())
		if signal == "" {
			signal = ws.Signal().String()
		}
	}
	return state.ExitCode(), signal
}
