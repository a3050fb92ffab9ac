package clustercmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/results/apijson"
	"swath/sweeps"
)

func (a *commands) workersCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "workers",
		Short: "List the workers that are connected or have trials",
		Long: `List the workers that are connected or have trials. REASON shows a worker's main problem, such as an exclusion
from a sweep, and details follow the table. A worker that stops responding is listed as lost for up to a day.
--json omits lost workers, unless they are drained.`,
		Example: `  swath workers`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.listWorkers(cmd.Context()) },
	}
	return a.WithJSONFlag("one line per worker", cmd)
}

func (a *commands) listWorkers(ctx context.Context) error {
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return err
	}
	defer cl.Close()
	list, lost, err := cl.WorkersWithLost(ctx)
	if err != nil {
		return err
	}
	if a.JSON {
		return app.PrintJSONLines(a.App, list, apijson.FromWorker)
	}
	if len(list) == 0 {
		a.Note("no workers are connected\nhint: start one with `swath worker`, or over SSH with swath up HOST")
		if len(lost) == 0 {
			return nil
		}
	}
	var rows [][]string
	versions := map[string]bool{}
	for _, x := range list {
		if x.Connected {
			versions[x.Version] = true
		}
	}
	for _, x := range slices.Concat(list, lost) {
		reason := cmp.Or(x.Trouble, x.NoTrials)
		if !x.Lost.IsZero() {
			reason = strings.TrimSuffix("no contact since "+x.Lost.Local().Format("2006-01-02 15:04")+"; "+reason, "; ")
		}
		version := ""
		if len(versions) > 1 { // otherwise it says nothing
			version = x.Version
		}
		rows = append(rows, app.Cells(x.Name, x.ID, apijson.FromWorker(x).State, x.Running, x.Slots, x.Total.CPUs, console.ByteSize(x.Total.Memory),
			console.GPUSummary(x.GPUs), formatLabels(x.Labels), version, reason))
	}
	err = a.PrintTable([]string{"NAME", "ID", "STATE", "RUNNING", "SLOTS", "CPUS", "MEMORY", "GPUS", "LABELS", "VERSION", "REASON"}, rows)
	if err != nil {
		return err
	}
	for _, x := range list {
		if x.Trouble != "" && !strings.Contains(x.Trouble, x.NoTrials) { // the row has only a part of it
			a.PrintWrapped("%s: %s", x.Name, sweeps.BreakMessageIntoLines(x.NoTrials))
		}
		for _, exclusion := range x.Exclusions {
			a.PrintWrapped("%s", sweeps.BreakMessageIntoLines(exclusion))
		}
		if x.GPUNote != "" {
			a.PrintWrapped("%s: %s", x.Name, x.GPUNote)
		}
		for _, g := range x.GPUs {
			if g.Busy != "" {
				a.PrintWrapped("%s: GPU %d is unavailable: %s", x.Name, g.Index, sweeps.BreakMessageIntoLines(g.Busy))
			}
		}
	}
	return nil
}

// formatLabels formats labels as name=value. Labels that every worker has, and that the table shows in other columns, are
// left out.
func formatLabels(labels map[string]string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		hasColumn := name == "host" || (name == "gpu" && strings.Contains(labels[name], " "))
		if !hasColumn {
			parts = append(parts, name+"="+labels[name])
		}
	}
	return strings.Join(parts, ",")
}

// drainOptions are the flags of `swath drain`.
type drainOptions struct {
	undo bool
}

func (a *commands) drainCommand() *cobra.Command {
	var opt drainOptions
	cmd := &cobra.Command{
		Use:   "drain WORKER",
		Short: "Stop scheduling trials on a worker; running trials continue",
		Long: `Stop scheduling trials on a worker, for example before maintenance. Its running trials continue. The
coordinator excludes a worker from a sweep whose trials fail there and finish elsewhere, and drains it if that
happens to several users. --undo also lifts the worker's exclusions, and returns its GPUs that were taken out of service.`,
		Example: `  swath drain gpu-box-3
  swath drain gpu-box-3 --undo`,
		Args: app.ExactArgs(1, "one worker, by name or ID"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.drainWorker(cmd.Context(), args, opt) },
	}
	cmd.Flags().BoolVar(&opt.undo, "undo", false, "resume scheduling trials on the worker and all its GPUs")
	return a.WithJSONFlag("one object", cmd)
}

// drainWorker stops giving trials to a worker, or resumes doing so.
func (a *commands) drainWorker(ctx context.Context, args []string, opt drainOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return err
	}
	defer cl.Close()
	w, err := cl.SetWorkerAdmitted(ctx, args[0], opt.undo)
	if err != nil {
		return err
	}
	status := apijson.FromWorker(w)
	return a.PrintResult(status, "worker %s is %s: %s running", w.Name, status.State, console.TrialCount(int64(w.Running)))
}
