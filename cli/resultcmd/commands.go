package resultcmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/query"
	"swath/cli/server"
	"swath/cli/sweepfile"
)

// commands is what the commands of this package share.
type commands struct {
	*app.App
	files *sweepfile.Loader
	query *query.Runner
	host  *server.Host
}

// Commands returns the commands of this package.
func Commands(a *app.App) []*cobra.Command {
	c := &commands{App: a, files: sweepfile.NewLoader(a), query: query.NewRunner(a), host: server.NewHost(a)}
	return []*cobra.Command{
		c.resultsCommand(), c.bestCommand(), c.uiCommand(), c.seriesCommand(), c.compareCommand(), c.importanceCommand(), c.plotCommand(),
		c.reportCommand(), c.artifactsCommand(), c.checkpointsCommand(), c.replayCommand(), c.exportCommand(), c.importCommand(),
	}
}
