package cli

import (
	"errors"
	"fmt"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"swath/cli/app"
	"swath/cli/clustercmd"
)

// runAsInit runs the program in a child if this process is the first one of a container, and returns the exit code. The kernel makes the first
// process the parent of all whose parents have ended. If nobody waits for them, they stay as zombies, until the container may start no more processes.
// The program itself cannot wait for any child, because it would miss the ends of its own.
func runAsInit() (code int, isInit bool) {
	if os.Getpid() != 1 {
		return 0, false
	}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT, unix.SIGUSR1, unix.SIGUSR2)
	path, err := os.Executable()
	if err != nil {
		return 0, false // it still works, and leaves zombies
	}
	child, err := os.StartProcess(path, os.Args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}})
	if err != nil {
		fmt.Fprintln(os.Stderr, "error: cannot start as the first process of a container:", err)
		return app.ExitFailed, true
	}
	clustercmd.HideSecrets(os.Args)
	onTerminal := term.IsTerminal(0) // then the child gets the signals of the keyboard, too
	go func() {
		for s := range signals {
			isFromKeyboard := onTerminal && (s == unix.SIGINT || s == unix.SIGQUIT)
			if !isFromKeyboard {
				_ = child.Signal(s) // it may have ended
			}
		}
	}()
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, 0, nil)
		switch {
		case errors.Is(err, unix.EINTR), err == nil && pid != child.Pid: // interrupted, or an orphan was reaped
		case err != nil:
			return app.ExitFailed, true
		case status.Signaled():
			return 128 + int(status.Signal()), true
		default:
			return status.ExitStatus(), true
		}
	}
}
