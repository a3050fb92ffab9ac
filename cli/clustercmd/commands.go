package clustercmd

import (
	"fmt"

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

// withJSON adds --json to a command. what describes the output.
func (a *commands) withJSON(what string, cmd *cobra.Command) *cobra.Command {
	a.AddJSONFlag(cmd.Flags(), "print JSON, "+what)
	return cmd
}

// object is a small JSON result.
type object map[string]any

// printResult prints v with --json, and otherwise a line of text.
func (a *commands) printResult(v any, format string, args ...any) error {
	if a.JSON {
		return a.PrintJSON(v)
	}
	_, err := fmt.Fprintf(a.Stdout, format+"\n", args...)
	return err
}
