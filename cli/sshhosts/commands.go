package sshhosts

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
)

// commands is what the commands of this package share.
type commands struct{ *app.App }

// jsonObject is a small JSON result.
type jsonObject map[string]any

// HiddenCommands returns the subcommands of `swath launch` that swath itself runs, on both sides of an SSH connection.
func HiddenCommands(invocation *app.App) []*cobra.Command {
	a := &commands{invocation}
	return []*cobra.Command{a.hostCommand(), a.linkCommand(), a.repairCommand(), a.relayCommand(), a.coordinatorCommand()}
}
