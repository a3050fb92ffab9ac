package cli

import (
	"github.com/spf13/cobra"

	"swath/bench/cmd"
)

func (a *app) benchCommand() *cobra.Command {
	return cmd.Command(func() *cmd.App {
		return &cmd.App{
			Home: a.Config.Home, Verbose: a.Config.Verbose, Version: a.version, Offer: a.Config.Resources(),
			Stdin: a.stdin, Stdout: a.stdout, Stderr: a.stderr,
		}
	}, serving, func() { GCBallast() })
}
