package localrun

import (
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/progress"
	"swath/cli/server"
	"swath/cli/sweepfile"
)

// Runner runs sweeps on this machine.
type Runner struct {
	*app.App
	files    *sweepfile.Loader
	host     *server.Host
	progress *progress.Follower
	listen   string // the address of --listen; empty for none
	restarts int    // how often this run has restarted its coordinator

	workerFlags     []*pflag.Flag // of all commands; only those of the running one can be changed
	endedLocalSweep Target        // the sweep of the file that has ended in this home, if the run goes to an SSH login
}

// NewRunner returns the Runner of an invocation.
func NewRunner(a *app.App) *Runner {
	return &Runner{App: a, files: sweepfile.NewLoader(a), host: server.NewHost(a), progress: progress.NewFollower(a)}
}
