package clustercmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/server"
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
		c.upCommand(), c.downCommand(), c.coordinatorCommand(), c.workerCommand(), c.workersCommand(), c.usageCommand(),
		c.drainCommand(), c.launchCommand(), c.tokenCommand(), c.loginCommand(), c.dataCommand(), c.notifyCommand(),
		c.doctorCommand(), c.backupCommand(), c.restoreCommand(), c.compactCommand(),
	}
}
