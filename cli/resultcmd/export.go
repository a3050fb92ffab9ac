package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/proto/wire"
	"swath/results"
	"swath/results/export"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// exportFormats are the formats of an export.
var exportFormats = []string{"parquet", "csv", "tensorboard", "mlflow"}

// exportOptions are the flags of `swath export`.
type exportOptions struct {
	format string
	out    string
}

func (a *commands) exportCommand() *cobra.Command {
	var opt exportOptions
	cmd := &cobra.Command{
		Use:   "export SWEEP",
		Short: "Export a sweep's trials and series for other tools",
		Long: `Export writes all trials of a sweep, and all points of their metrics:

  parquet      trials.parquet and series.parquet, for pandas, polars or DuckDB
  csv          trials.csv and series.csv
  tensorboard  a folder for each trial, with its parameters for the tab HPARAMS
  mlflow       on a server: an experiment, with a run for each trial

If the path ends in .parquet or .csv, only the trials are written. The same command again updates the
export, or completes one that was interrupted. For an MLflow server that asks for a login, set
MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD, or MLFLOW_TRACKING_TOKEN.`,
		Example: `  swath export quickstart
  swath export quickstart -o quickstart.csv
  swath export quickstart --format tensorboard -o runs
  swath export quickstart --format mlflow -o http://127.0.0.1:5000`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("format") {
				opt.format = formatOf(opt.out)
			}
			return a.export(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.format, "format", "parquet", "parquet, csv, tensorboard or mlflow (default what --out says, or parquet)")
	cmd.Flags().StringVarP(&opt.out, "out", "o", "", "`path` to write to, or the address of the MLflow server (default a folder with the sweep's name, or MLFLOW_TRACKING_URI)")
	_ = cmd.RegisterFlagCompletionFunc("format", app.CompleteWith(exportFormats)) // the flag is there
	return cmd
}

// formatOf returns the format that a path or an address stands for.
func formatOf(out string) string {
	switch {
	case strings.HasSuffix(strings.ToLower(out), ".csv"):
		return "csv"
	case strings.HasPrefix(out, "http://"), strings.HasPrefix(out, "https://"):
		return "mlflow"
	}
	return "parquet"
}

func (a *commands) export(ctx context.Context, sweep string, opt exportOptions) error {
	write := map[string]func(*export.Source, string) (export.Count, error){
		"parquet": export.Parquet, "csv": export.CSV, "tensorboard": export.TensorBoard,
		"mlflow": func(s *export.Source, address string) (export.Count, error) { return a.toMLflow(ctx, s, address) },
	}[opt.format]
	if write == nil {
		return fmt.Errorf("--format %q: want one of %s", opt.format, strings.Join(exportFormats, ", "))
	}
	if opt.format == "mlflow" {
		if opt.out = cmp.Or(opt.out, os.Getenv("MLFLOW_TRACKING_URI")); opt.out == "" {
			return errors.New("name the MLflow server, as in -o http://HOST:5000")
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	source, err := a.source(ctx, cl, sweep)
	if err != nil {
		return err
	}
	opt.out = cmp.Or(opt.out, source.Name)
	n, err := write(source, opt.out)
	if err != nil {
		return err
	}
	points := ""
	if n.Points > 0 { // a table of the trials has none
		points = fmt.Sprintf(" and %s points", console.Thousands(n.Points))
	}
	a.Note("%s: %s trials%s written", source.Name, console.Thousands(n.Trials), points)
	fmt.Fprintln(a.Stdout, opt.out)
	return nil
}

// toMLflow exports to an MLflow server. It reports its progress, because the export takes a while.
func (a *commands) toMLflow(ctx context.Context, s *export.Source, address string) (export.Count, error) {
	server := export.MLflow{
		URL: address, User: os.Getenv("MLFLOW_TRACKING_USERNAME"), Password: os.Getenv("MLFLOW_TRACKING_PASSWORD"), Token: os.Getenv("MLFLOW_TRACKING_TOKEN"),
		Progress: a.eachWhile(func(n export.Count) {
			a.Note("%s of %s trials", console.Thousands(n.Trials), console.Thousands(s.Dispatched))
		}),
	}
	n, err := server.Export(ctx, s)
	if err != nil && n.Trials > 0 {
		err = fmt.Errorf("%w (the same command goes on where it stopped)", err)
	}
	return n, err
}

// marksOf returns what people noted about the trials of a sweep.
func (a *commands) marksOf(ctx context.Context, cl *home.Client, of *query.SweepSet) (map[int64]sweeps.Annotation, error) {
	marks := map[int64]sweeps.Annotation{}
	_, _, err := cl.QueryColumns(ctx, of.Question(results.Question{Where: `tags != [] or note != ""`}, "index, tags, note"), func(_ sweeps.TrialNames, b *columns.Batch) error {
		return results.EachRow(results.Objectives{}, b, console.Now(), func(c results.Cursor) bool {
			row := c.Row()
			marks[row.Index] = sweeps.Annotation{Tags: row.Tags, Note: row.Note}
			return true
		})
	})
	if errors.Is(err, sweeps.ErrInvalid) { // coordinators of an earlier version know no tags
		err = nil
	}
	return marks, err
}

// eachWhile returns fn limited to one call in five seconds.
func (a *commands) eachWhile(fn func(export.Count)) func(export.Count) {
	last := console.Now()
	return func(n export.Count) {
		if at := console.Now(); at.Sub(last) >= 5*time.Second {
			last = at
			fn(n)
		}
	}
}

// source is a sweep for an export.
func (a *commands) source(ctx context.Context, cl *home.Client, sweep string) (*export.Source, error) {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return nil, err
	}
	file, err := spec.Parse(st.Source, st.File)
	if err != nil {
		return nil, err
	}
	marks, err := a.marksOf(ctx, cl, &query.SweepSet{Sweeps: []*sweeps.SweepStatus{st}, Files: []*spec.Spec{file}})
	if err != nil {
		return nil, err
	}
	return &export.Source{
		SweepStatus: st, Spec: file, Marks: marks, Now: console.Now(),
		Trials: query.TrialsOf(ctx, cl, st.ID),
		Series: func(fn func(int64, []sweeps.Point) bool) error {
			return cl.Series(ctx, string(st.ID), "", "", func(p wire.SeriesPiece) bool { return fn(p.Index, p.Points) })
		},
	}, nil
}
