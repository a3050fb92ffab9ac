package resultcmd

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/results/tabular"
	"swath/sweeps"
)

func (a *commands) checkpointsCommand() *cobra.Command {
	var onlyUnsent bool
	cmd := &cobra.Command{
		Use:   "checkpoints SWEEP",
		Short: "List and download checkpoints, such as the best model",
		Long: `List the checkpoints that the coordinator keeps for a sweep. It keeps the last checkpoint of each unfinished
trial, from which the next attempt resumes, the final checkpoints of the winner and up to five contenders, and
the winner's best epoch. Those of other trials stay while the disk has room.`,
		Example: `  swath checkpoints quickstart
  swath checkpoints get quickstart/best --out model`,
		Args: app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.listCheckpoints(cmd.Context(), args[0], onlyUnsent)
		},
	}
	a.AddJSONFlag(cmd.Flags(), "print each checkpoint as a line of JSON")
	cmd.Flags().BoolVar(&onlyUnsent, "unsent", false, "list only the checkpoints that could not be uploaded, and their paths on the workers")
	cmd.AddCommand(a.checkpointsGetCommand())
	return cmd
}

func (a *commands) listCheckpoints(ctx context.Context, sweep string, onlyUnsent bool) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	list, err := cl.Checkpoints(ctx, sweep, "")
	if err != nil {
		return err
	}
	if !onlyUnsent && slices.ContainsFunc(list, func(k wire.ListedCheckpoint) bool { return k.Missing }) {
		a.Warn("checkpoints of %s are missing from the shared directory\nhint: %s", sweep, missingHint)
	}
	unsent, err := cl.UnsentCheckpoints(ctx, sweep, "")
	switch {
	case err != nil:
		return err
	case onlyUnsent && a.JSON:
		return app.PrintJSONLines(a.App, unsent, unsentJSON)
	case onlyUnsent && len(unsent) == 0:
		a.Note("no checkpoints of %s are only on workers", sweep)
		return nil
	case a.JSON:
		if len(unsent) > 0 {
			a.Warn("some checkpoints of %s are only on workers\nhint: add --unsent to list them", sweep)
		}
		return app.PrintJSONLines(a.App, list, checkpointJSON)
	case len(list)+len(unsent) == 0:
		a.Note("no checkpoints of %s are kept\nhint: swath keeps what trials save in ${checkpoints} or at a path under outputs", sweep)
		return nil
	case onlyUnsent || len(list) == 0:
		return a.printUnsentCheckpoints(unsent)
	}
	if err := a.printCheckpoints(list); err != nil || len(unsent) == 0 {
		return err
	}
	fmt.Fprintln(a.Stdout)
	return a.printUnsentCheckpoints(unsent)
}

const missingHint = "put the files back from a copy of that directory, or rerun the trials; check whether the cluster purges old files there"

// printUnsentCheckpoints prints the checkpoints that are only on workers. A path is never shortened, so this is no table.
func (a *commands) printUnsentCheckpoints(list []sweeps.UnsentCheckpoint) error {
	fmt.Fprintln(a.Stdout, "only on workers:")
	for _, u := range list {
		a.PrintWrapped("  trial %d (%s): %s", u.Ref.Index, console.ByteSize(u.Size), tabular.Clean(u.Describe()))
	}
	if slices.ContainsFunc(list, func(u sweeps.UnsentCheckpoint) bool { return u.Temporary }) {
		a.Warn("a job's temporary disk may be erased when the job ends\nhint: copy the directories that you need")
	}
	return nil
}

// jsonUnsent is a checkpoint that is only on a worker, for programs.
type jsonUnsent struct {
	Index     int64  `json:"index"`
	Trial     string `json:"trial"`
	Attempt   int    `json:"attempt"`
	Step      int64  `json:"step"`
	Bytes     int64  `json:"bytes"`
	Worker    string `json:"worker"`
	Path      string `json:"path"`
	Complete  bool   `json:"complete"`
	Temporary bool   `json:"temporary"`
	Reason    string `json:"reason,omitempty"`
}

func unsentJSON(u sweeps.UnsentCheckpoint) jsonUnsent {
	return jsonUnsent{
		Index: u.Ref.Index, Trial: string(u.Trial), Attempt: u.Ref.Attempt, Step: u.Step, Bytes: u.Size, Worker: u.WorkerName, Path: u.Path,
		Complete: u.Complete, Temporary: u.Temporary, Reason: u.Reason,
	}
}

func (a *commands) printCheckpoints(list []wire.ListedCheckpoint) error {
	var rows [][]string
	for _, k := range list {
		step, value := fmt.Sprint(k.Step), "-"
		if !math.IsNaN(k.Value) {
			value = fmt.Sprintf("%.6g", k.Value)
		} else if k.ValueAmbiguous { // its step is only that of the last value before the upload
			step, value = "-", "unclear"
		}
		kept := retentionLabel(k)
		if k.Missing {
			kept += " (missing from shared storage)"
		} else if k.Copy != nil {
			kept += " (shared storage)"
		}
		rows = append(rows, app.Cells(k.Index, k.Attempt, step, value, console.ByteSize(k.Size), k.SavedAt.Local().Format(time.DateTime), kept))
	}
	return a.PrintTable([]string{"TRIAL", "ATTEMPT", "STEP", "OBJECTIVE", "SIZE", "SAVED", "KEPT AS"}, rows)
}

func retentionLabel(k wire.ListedCheckpoint) string {
	switch {
	case k.Last && k.Best:
		return "last, best"
	case k.Best:
		return "best"
	}
	return "last"
}

// jsonCheckpoint is a checkpoint for programs.
type jsonCheckpoint struct {
	Index     int64     `json:"index"`
	Trial     string    `json:"trial"`
	Attempt   int       `json:"attempt"`
	Step      int64     `json:"step"`
	Objective *float64  `json:"objective,omitempty"`
	Unclear   bool      `json:"unclear,omitempty"` // it is unclear which value of the objective belongs to it
	Bytes     int64     `json:"bytes"`
	SHA256    string    `json:"sha256"`
	SavedAt   time.Time `json:"saved"`
	Last      bool      `json:"last"`
	Best      bool      `json:"best"`
	Shared    bool      `json:"shared,omitempty"`  // it is on shared storage
	Missing   bool      `json:"missing,omitempty"` // its file is no longer there
}

func checkpointJSON(k wire.ListedCheckpoint) jsonCheckpoint {
	j := jsonCheckpoint{
		Index: k.Index, Trial: string(k.Trial), Attempt: k.Attempt, Step: k.Step, Bytes: k.Size, SHA256: k.Digest,
		SavedAt: k.SavedAt.UTC(), Last: k.Last, Best: k.Best, Shared: k.Copy != nil, Missing: k.Missing, Unclear: k.ValueAmbiguous,
	}
	if v := k.Value; !math.IsNaN(v) && !math.IsInf(v, 0) {
		j.Objective = &v
	}
	return j
}
