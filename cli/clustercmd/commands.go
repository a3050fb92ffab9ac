package clustercmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/server"
	"swath/cli/sshhosts"
)

// commands is what the commands of this package share.
type commands struct {
	*app.App
	host *server.Host
}

// Commands returns the commands of this package.
func Commands(a *app.App) []*cobra.Command {
	c := &commands{App: a, host: server.NewHost(a)}
	return []*cobra.Command{
		sshhosts.UpCommand(a), sshhosts.DownCommand(a), c.coordinatorCommand(), c.workerCommand(), c.workersCommand(), c.usageCommand(),
		c.drainCommand(), c.launchCommand(), c.tokenCommand(), c.loginCommand(), c.logoutCommand(), c.dataCommand(), c.notifyCommand(),
		c.doctorCommand(), c.backupCommand(), c.restoreCommand(), c.compactCommand(),
	}
}

// jsonObject is a small JSON result.
type jsonObject map[string]any
