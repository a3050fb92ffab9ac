package clustercmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/sshhosts"
)

// launchCommand starts workers on clusters. It also has the hidden commands that swath up runs on both sides of a
// connection.
func (a *commands) launchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "launch", Short: "Start workers on Slurm, Kubernetes, Ray or another scheduler while trials are waiting",
		Example: `  swath launch slurm --max 20 -- --partition=gpu`,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		Args:    app.ExactArgs(0, "a subcommand (slurm, kubernetes, ray or with)"),
	}
	cmd.AddCommand(a.launcherCommands()...)
	cmd.AddCommand(sshhosts.HiddenCommands(a.App)...)
	return cmd
}

// launcherCommands returns the subcommands of swath launch, one for each kind of scheduler. Each adds the flags of [queueOptions], and passes its
// implementation of launch.Queue to runLauncher.
func (a *commands) launcherCommands() []*cobra.Command {
	return []*cobra.Command{
		a.slurmCommand(),
		a.kubernetesCommand(),
		a.rayCommand(),
		a.adapterCommand(),
	}
}
