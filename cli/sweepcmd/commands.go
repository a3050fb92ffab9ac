package sweepcmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/localrun"
	"swath/cli/progress"
	"swath/cli/query"
	"swath/cli/server"
	"swath/cli/sweepfile"
)

// commands is what the commands of this package share.
type commands struct {
	*app.App
	files    *sweepfile.Loader
	query    *query.Runner
	progress *progress.Follower
	host     *server.Host
	local    *localrun.Runner
}

// Commands returns the commands of this package.
func Commands(a *app.App) []*cobra.Command {
	c := &commands{
		App: a, files: sweepfile.NewLoader(a), query: query.NewRunner(a),
		progress: progress.NewFollower(a), host: server.NewHost(a), local: localrun.NewRunner(a),
	}
	return []*cobra.Command{
		c.runCommand(), c.planCommand(), c.libraryCommand(), c.trainerCommand(), c.schemaCommand(), c.submitCommand(),
		c.lsCommand(), c.statusCommand(), c.watchCommand(), c.logsCommand(), c.explainCommand(), c.logCommand(),
		c.pauseCommand(), c.resumeCommand(), c.cancelCommand(), c.stopCommand(), c.editCommand(), c.rerunCommand(),
		c.extendCommand(), c.discardCommand(), c.rereadCommand(), c.tagCommand(), c.cleanCommand(), c.rmCommand(),
	}
}
