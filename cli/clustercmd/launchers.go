package clustercmd

import "github.com/spf13/cobra"

// launchers returns the subcommands of swath launch, one for each kind of scheduler. Each adds the flags of [queueOptions], and passes its
// implementation of launch.Queue to runLauncher.
func (a *commands) launchers() []*cobra.Command {
	return []*cobra.Command{
		a.slurmCommand(),
		a.kubernetesCommand(),
		a.rayCommand(),
		a.adapterCommand(),
	}
}
