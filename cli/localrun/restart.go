package localrun

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	"swath/cli/console"
	"swath/cli/home"
)

// maxRestarts is low, because an administrator may kill the coordinator on purpose.
const maxRestarts = 3

// restartCoordinator calls runScript to restart a coordinator that has died, unless this run has used up its restarts. It reports whether
// it has tried.
func (a *Runner) restartCoordinator(runScript func() error) bool {
	if a.restarts == maxRestarts {
		return false
	}
	a.restarts++
	a.Note("the coordinator has died; restarting it (%d of at most %d times)", a.restarts, maxRestarts)
	if err := runScript(); err != nil {
		a.Warn("cannot restart the coordinator: %s", console.ErrorLine(err))
	}
	return true
}

// restartHomeCoordinator is restartCoordinator for the home of this machine, if its coordinator is meant to be restarted.
func (a *Runner) restartHomeCoordinator(ctx context.Context) bool {
	script := home.RestartScript(a.Config.Home)
	if script == "" || isOnComputeNode() { // there, the coordinator would end with the job
		return false
	}
	return a.restartCoordinator(func() error {
		if out, err := exec.CommandContext(ctx, "/bin/sh", script).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

func isOnComputeNode() bool { return os.Getenv("SLURMD_NODENAME") != "" }
