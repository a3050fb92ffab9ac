package launch

import (
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// detachedProcAttr lets a process outlive the console that it was started in.
func detachedProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.DETACHED_PROCESS}
}

// sendStop kills a detached process, because Windows cannot signal a process without a console. It waits for the exit, since the
// files that the process has open cannot be removed before.
func sendStop(p *os.Process, _ syscall.Signal) error {
	if err := p.Kill(); err != nil {
		return err
	}
	_, err := p.Wait()
	return err
}
