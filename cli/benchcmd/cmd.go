// Package benchcmd has the subcommands of `swath bench`. The coordinator and the workers under load run in their own processes,
// which are hidden subcommands. The packages below bench generate the load.
package benchcmd

import (
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
)

// commands is what the subcommands share.
type commands struct{ *app.App }

// Command returns the command bench.
func Command(a *app.App) *cobra.Command {
	c := &commands{a}
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Benchmark swath on this machine",
		Example: `  swath bench train --model vit --threads 2
  swath bench dispatch --no-spawn`,
		Args: app.ExactArgs(0, "a subcommand (train, dispatch, ingest, scale, search or results)"),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(c.trainCommand(), c.dispatchCommand(), c.ingestCommand(), c.scaleCommand(), c.searchCommand(), c.resultsCommand())
	for _, hidden := range []*cobra.Command{c.coordinatorCommand(), c.agentsCommand(), c.finishedCommand()} {
		hidden.Annotations = app.LongLivedAnnotation
		hidden.Hidden = true
		hidden.PreRun = func(*cobra.Command, []string) { app.GCBallast() }
		cmd.AddCommand(hidden)
	}
	return cmd
}

// milliseconds is a time as the benchmarks print it.
func milliseconds(d time.Duration) float64 { return round3(d.Seconds() * 1e3) }

// megabytes is a size as the benchmarks print it.
func megabytes(n int64) float64 { return round3(float64(n) / 1e6) }

// round3 rounds to three decimals: the rest is noise.
func round3(x float64) float64 {
	return float64(int64(x*1e3+0.5)) / 1e3
}
