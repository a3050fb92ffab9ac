//go:build unix

package environ

import (
	"os/exec"
	"syscall"
)

// detach keeps an interactive shell away from the terminal, and makes a timeout end its children too.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
