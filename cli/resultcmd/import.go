package resultcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/plural"
	"swath/results/importer"
	"swath/sweeps"
)

// importOptions are the flags of `swath import`.
type importOptions struct {
	table  importer.Options
	goal   string
	dryRun bool
}

func (a *commands) importCommand() *cobra.Command {
	var opt importOptions
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Import runs from W&B, MLflow, Optuna or a CSV file",
		Long: `Import runs from another tool as a sweep, which you can then query, plot and use as a warm_start. FILE is one of the
following, or - for standard input:

  W&B      the exported runs table, runs from wandb.Api(), or a wandb directory
  MLflow   mlflow experiments csv -x ID, mlflow.search_runs().to_csv(…),
           or an mlruns/ID directory
  Ray Tune results.get_dataframe().to_csv(…)
  Optuna   study.trials_dataframe().to_csv(…)
  swath    the output of export or results
  other    a CSV, JSON or Parquet table with one run per row

swath usually infers parameters and metrics from the column names. If it cannot, as in W&B's runs table, name the objective
with --metric. Of the other columns, those such as val_acc become metrics, and the rest become parameters.`,
		Example: `  swath import study.csv --metric loss=value
  swath import wandb.csv --metric val_acc,val_loss --goal maximize --name last-year`,
		Args: app.ExactArgs(1, "one file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("goal") {
				g, err := sweeps.ParseGoal(opt.goal)
				if err != nil {
					return fmt.Errorf("--goal: %w", err)
				}
				opt.table.Goal = g
			}
			if cmd.Flags().Changed("name") {
				if err := sweeps.CheckName(opt.table.Name); err != nil {
					return err
				}
			}
			return a.importRuns(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.table.Name, "name", "", "name of the sweep (default the file's name)")
	cmd.Flags().StringSliceVar(&opt.table.Metrics, "metric", nil, "`columns` that are metrics, the objective first; loss=value renames the column value to loss")
	cmd.Flags().StringSliceVar(&opt.table.Params, "param", nil, "`columns` that are parameters; lr=x renames the column x to lr")
	cmd.Flags().StringSliceVar(&opt.table.Roles, "role", nil, "`roles` of parameters, such as optimizer=compare,dataset=separate")
	cmd.Flags().StringVar(&opt.goal, "goal", "", "minimize or maximize the objective (default from the file, or from the name of the objective)")
	cmd.Flags().BoolVar(&opt.dryRun, "dry-run", false, "only show what would be imported")
	a.AddJSONFlag(cmd.Flags(), "print what was imported as a JSON object")
	_ = cmd.RegisterFlagCompletionFunc("goal", app.CompleteWith([]string{string(sweeps.Minimize), string(sweeps.Maximize)})) // the flag is there
	return cmd
}

func (a *commands) importRuns(ctx context.Context, path string, opt importOptions) error {
	found, err := opt.table.Read(path, a.Stdin)
	if err != nil {
		return err
	}
	for _, note := range found.Notes {
		a.Warn("%s: %s", path, note)
	}
	for _, w := range found.Warnings {
		a.PrintWarning("", w)
	}
	if opt.dryRun {
		a.Note("%s", describeImport(found))
		return a.printIfJSON(newImportResult(found.Name, found))
	}
	cl, err := a.Config.Connect(ctx, home.ToAdd)
	if err != nil {
		return err
	}
	defer cl.Close()
	found.ID = sweepfile.NewSweepID()
	st, err := cl.Import(ctx, found.ImportedSweep)
	if err != nil {
		return err
	}
	a.Note("%s\nhint: list the trials with `swath results %s`; to let a search learn from them, add `warm_start: %s` to its sweep file", describeImport(found), st.Name, st.Name)
	if a.JSON {
		return a.PrintJSON(newImportResult(st.Name, found))
	}
	fmt.Fprintln(a.Stdout, st.Name)
	return nil
}

// importResult is the output of `import --json`.
type importResult struct {
	Sweep          string      `json:"sweep"`
	Trials         int         `json:"trials"`
	Parameters     []string    `json:"parameters"`
	Metrics        []string    `json:"metrics"`
	Objective      string      `json:"objective,omitempty"`
	Goal           sweeps.Goal `json:"goal,omitempty"`
	IgnoredColumns []string    `json:"ignored,omitempty"` // columns
}

func newImportResult(name string, f *importer.Sweep) importResult {
	r := importResult{Sweep: name, Trials: len(f.Trials), Parameters: f.Params, Metrics: f.Metrics, IgnoredColumns: f.OmittedColumns}
	if f.Objective.Name != "" {
		r.Objective, r.Goal = f.Objective.Name, f.Objective.Goal
	}
	return r
}

// maxListedColumns bounds the columns that are named of each kind.
const maxListedColumns = 12

// describeImport describes what was found in a file.
func describeImport(f *importer.Sweep) string {
	counts := map[string]int{}
	for _, t := range f.Trials {
		state := string(t.State)
		if t.Stopped {
			state = "stopped early"
		}
		counts[state]++
	}
	var states []string
	for _, state := range []string{"finished", "stopped early", "failed", "cancelled"} {
		if n := counts[state]; n > 0 {
			states = append(states, fmt.Sprintf("%s %s", plural.Thousands(int64(n)), state))
		}
	}
	lines := []string{fmt.Sprintf("%s: %s", f.Name, strings.Join(states, ", "))}
	objective := "none"
	if f.Objective.Name != "" {
		objective = fmt.Sprintf("%s %s", f.Objective.Goal, f.Objective.Name)
	}
	for _, l := range []struct {
		what  string
		names []string
	}{{"parameters", f.Params}, {"metrics", f.Metrics}, {"objective", []string{objective}}, {"ignored", f.OmittedColumns}} {
		if more := len(l.names) - maxListedColumns; more > 1 {
			l.names = append(slices.Clone(l.names[:maxListedColumns]), fmt.Sprintf("and %d more", more))
		}
		if len(l.names) > 0 {
			lines = append(lines, fmt.Sprintf("  %-11s %s", l.what, strings.Join(l.names, ", ")))
		}
	}
	return strings.Join(lines, "\n")
}
