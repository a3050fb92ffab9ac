package resultcmd

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
)

// seriesOptions are the flags of `swath series`.
type seriesOptions struct {
	metric string
	trial  string
	format string
	points int
}

func (a *commands) seriesCommand() *cobra.Command {
	var opt seriesOptions
	cmd := &cobra.Command{
		Use:   "series SWEEP[/INDEX] --metric NAME",
		Short: "Print the recorded values of metrics",
		Long: `Print the recorded values of a metric at each step, for all trials of a sweep or for one trial. --metric system
prints the trials' resource usage. If a trial had several attempts, the latest is used.

--points preserves the shape of each curve, including its minimum and maximum.`,
		Example: `  swath series quickstart --metric test_accuracy --format csv
  swath series quickstart/3 --metric train_loss`,
		Args: app.ExactSweepArgs(1, "one sweep, by name or id, or one trial"),
		RunE: func(cmd *cobra.Command, args []string) error {
			sweep, index, one := strings.Cut(args[0], "/")
			if one && opt.trial != "" {
				return fmt.Errorf("both %s and --trial %s specify a trial\nhint: remove --trial", args[0], opt.trial)
			}
			return a.attachMessagesToJSONRows(opt.format, func() error { return a.printSeries(cmd.Context(), sweep, cmp.Or(opt.trial, index), opt) })
		},
	}
	cmd.Flags().StringVar(&opt.metric, "metric", "", "name of the metric (default all)")
	cmd.Flags().StringVar(&opt.trial, "trial", "", "one `trial`: its index, its ID or a prefix of it, or best (default all)")
	cmd.Flags().IntVar(&opt.points, "points", 0, "downsample each curve to at most this many values (default all)")
	a.addFormatFlags(cmd.Flags(), &opt.format)
	return cmd
}

func (a *commands) printSeries(ctx context.Context, sweep, trial string, opt seriesOptions) error {
	format, err := a.parseFormat(opt.format)
	if err != nil {
		return err
	}
	if opt.points < 0 {
		return fmt.Errorf("--points must be 0 or more, not %d", opt.points)
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	if of, err := a.query.FindSweeps(ctx, cl, []string{sweep}); err == nil && (opt.metric == "" || opt.metric == of.Objective()) {
		a.printQueryWarnings(ctx, cl, of) // the query below reports an unknown sweep
	}
	width, out := console.SanitizingWriter(a.Stdout)
	layout := results.Layout{MaxWidth: width}
	var w *results.Writer[results.SeriesRow] // created late, because an empty result needs another layout
	var writeErr error
	err = cl.ThinSeries(ctx, sweep, opt.metric, trial, opt.points, func(piece wire.SeriesPiece) bool {
		if w == nil {
			w, writeErr = results.NewSeriesWriter(out, format, layout)
		}
		for _, row := range results.Series(piece.Trial, piece.Index, piece.Points) {
			if writeErr == nil {
				writeErr = w.Write(row)
			}
		}
		return writeErr == nil
	})
	if err != nil {
		return err
	}
	if writeErr != nil {
		return writeErr
	}
	if w == nil {
		if layout.Empty, err = explainEmptySeries(ctx, cl, sweep, opt.metric, trial); err != nil {
			return err
		}
		if w, err = results.NewSeriesWriter(out, format, layout); err != nil {
			return err
		}
	}
	return w.Close()
}

// explainEmptySeries returns the message for a series without points, which says whether points may still come.
func explainEmptySeries(ctx context.Context, cl *home.Client, sweep, metric, trial string) (string, error) {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return "", err
	}

	// Find the first trial that the request selects.
	isUnfinished := !st.State.Terminal() && trial == ""
	matchIndex := int64(-1) // until one is found
	visit := func(t *sweeps.Trial) (more bool) {
		if _, isBest := sweeps.ParseBestTrialName(trial); trial == "" || isBest || trial == strconv.FormatInt(t.Index, 10) || strings.HasPrefix(string(t.ID), trial) {
			matchIndex = t.Index
			isUnfinished = isUnfinished || !t.State.Terminal()
		}
		return matchIndex < 0
	}
	for _, name := range []string{string(st.ID) + "/" + trial, trial} { // a lookup by index or id avoids a scan of all records
		if found, err := cl.FindTrials(ctx, name); err == nil && matchIndex < 0 && len(found) == 1 && found[0].Sweep == st.ID {
			visit(found[0])
		}
	}
	if matchIndex < 0 {
		err = cl.Trials(ctx, string(st.ID), visit)
	}
	switch {
	case err != nil:
		return "", err
	case matchIndex < 0:
		return "no trial has started yet", nil
	case isUnfinished:
		return "no values have been recorded yet", nil
	case sweeps.IsUsage(metric):
		return fmt.Sprintf("no %q measurements were recorded: the trials were too short, the worker cannot measure this, or an earlier version of swath ran them", metric), nil
	default:
		return fmt.Sprintf("no values were recorded: `swath logs %s/%d` shows what a trial printed, "+
			"and `metrics` in the sweep file specifies which metrics to read from it", st.Name, matchIndex), nil
	}
}
