package sshhosts

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/pflag"
)

// AddIdleFlags adds --idle-exit and --on-idle-exit, and returns the value of the latter.
func AddIdleFlags(f *pflag.FlagSet) (command *string) {
	f.Duration("idle-exit", 0, "exit with code 0 after this time without a trial, such as 10m (default never)")
	return f.String("on-idle-exit", "", "run the shell `COMMAND` on the worker's machine after --idle-exit, such as a provider's stop command")
}

// ErrNoIdleExit rejects a stop command without a timeout.
var ErrNoIdleExit = errors.New("--on-idle-exit has no effect without --idle-exit\nhint: add a timeout such as --idle-exit 10m")

// exitsWhenIdle reports whether a worker's arguments set an idle timeout.
func exitsWhenIdle(args []string) bool {
	timeout, err := time.ParseDuration(flagValue(args, "idle-exit"))
	return err == nil && timeout > 0
}

// Files in the home of a worker that swath up started.
const (
	idleExitFile = "idle-exit.json"
	LeaseDir     = "lease"
)

// IdleExit records that a worker has exited because it was idle, so that it is not restarted like a lost one.
type IdleExit struct {
	CommandError string `json:"command_error,omitempty"` // of --on-idle-exit
}

// describe is for a machine that could be asked after the exit, so it was still running.
func (e IdleExit) describe() string {
	if e.CommandError != "" {
		return "the worker was idle and exited, but --on-idle-exit failed (" + e.CommandError + "); a rented machine is still billed"
	}
	return "the worker was idle and exited; a rented machine is billed until it is stopped"
}

// withoutStopCommand returns a worker's arguments without --on-idle-exit.
func withoutStopCommand(args []string) (rest []string) {
	for flag := range slices.Chunk(args, 2) {
		if flag[0] != "--on-idle-exit" {
			rest = append(rest, flag...)
		}
	}
	return rest
}
