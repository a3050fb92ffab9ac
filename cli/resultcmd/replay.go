package resultcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// replayOptions are the flags of `swath replay`.
type replayOptions struct {
	rule string
}

func (a *commands) replayCommand() *cobra.Command {
	var opt replayOptions
	cmd := &cobra.Command{
		Use:   "replay SWEEP --early-terminate RULE",
		Short: "Simulate an early-stopping (pruning) rule on recorded curves",
		Long: `Simulate an early-stopping (pruning) rule on the values that a sweep's trials reported, in their original order. The
command shows which trials the rule would have stopped, how much time that would have saved, and whether it would have
stopped the best trial. Nothing runs or changes, and trials that might have started in the saved time are not simulated.

RULE is written like early_terminate in a sweep file.`,
		Example: `  swath replay vit-heads --early-terminate '{type: hyperband, min_iter: 3}'`,
		Args:    app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.replayEarlyStopping(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.rule, "early-terminate", "", "the `rule` as YAML, or the path of a sweep file (default the sweep's own rule)")
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	return cmd
}

func (a *commands) replayEarlyStopping(ctx context.Context, sweep string, opt replayOptions) error {
	cl, st, err := a.Config.ConnectToSweep(ctx, home.ToRead, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return err
	}
	if file.Objective.Name == "" {
		return fmt.Errorf("sweep %s has no objective to compare trials by\nhint: set `metric` in the sweep file", st.Name)
	}
	a.printResultWarnings(st, "")
	file.UseRulesOf(st.Sweep)
	rule := file.EarlyTerminate
	if opt.rule != "" {
		if rule, err = a.readEarlyStopRule(opt.rule, file.Objective); err != nil {
			return err
		}
	}
	if rule == nil {
		return fmt.Errorf("sweep %s has no early-stopping rule\nhint: specify one, as in --early-terminate '{type: hyperband, min_iter: 3}'", st.Name)
	}
	trials, err := fetchTrialsWithCurves(ctx, cl, string(st.ID), file)
	if err != nil {
		return err
	}
	for _, role := range file.Roles() {
		if text := spec.MixedProblemsWarning(rule, role); text != "" {
			a.Warn("%s", strings.Replace(text, "; hint: ", "\nhint: ", 1))
		}
	}
	r := analysis.ReplayStops(rule, file, trials)
	if a.JSON {
		return a.PrintJSON(r)
	}
	return a.printReplay(st.Name, file, r)
}

// readEarlyStopRule reads a rule from the flag's text, or from the sweep file that the flag names.
func (a *commands) readEarlyStopRule(text string, o sweeps.Objective) (spec.EarlyStop, error) {
	source, name := []byte(text), "--early-terminate"
	if !strings.ContainsAny(text, "{:\n") || fileio.IsFile(text) {
		var err error
		if source, err = a.files.ReadSource(text); err != nil {
			return nil, err
		}
		name = text
	}
	a.LastFile.Lines = spec.Lines(source)
	return spec.ParseEarlyStop(source, name, o)
}

// fetchTrialsWithCurves returns the trials of a sweep, with the points that a pruner needs.
func fetchTrialsWithCurves(ctx context.Context, cl *home.Client, sweep string, file *spec.Spec) (list []analysis.TrialCurve, err error) {
	positionOf := map[int64]int{}
	err = cl.Trials(ctx, sweep, func(t *sweeps.Trial) bool {
		if !t.IsReused() {
			positionOf[t.Index] = len(list)
		}
		list = append(list, analysis.TrialCurve{Trial: t}) // a reused trial cannot be stopped, but it can win
		return true
	})
	if err != nil {
		return nil, err
	}
	err = cl.Series(ctx, sweep, file.Objective.Name, "", func(p wire.SeriesPiece) bool {
		if i, known := positionOf[p.Index]; known {
			list[i].Points = append(list[i].Points, p.Points...)
		}
		return true
	})
	for _, metric := range file.SecondaryPruningCriteria().Metrics() {
		if err != nil {
			break
		}
		err = cl.Series(ctx, sweep, metric, "", func(p wire.SeriesPiece) bool {
			if i, known := positionOf[p.Index]; known {
				list[i].OtherPoints = append(list[i].OtherPoints, p.Points...)
			}
			return true
		})
		if errors.Is(err, sweeps.ErrNotFound) { // no trial has reported it
			err = nil
		}
	}
	return list, err
}

func (a *commands) printReplay(sweep string, file *spec.Spec, r analysis.Replay) error {
	o := file.Objective
	if r.Trials == 0 {
		a.PrintWrapped("no trial of %s has reported %s", sweep, o.Name)
		return nil
	}
	width, out := console.SanitizingWriter(a.Stdout)
	if len(r.Stops) > 0 {
		if err := analysis.WriteReplay(out, results.ResultHeading(file, o.Name), r, results.Layout{MaxWidth: width}); err != nil {
			return err
		}
		fmt.Fprintln(a.Stdout)
	}
	formatSeconds := func(seconds float64) string { return console.Duration(time.Duration(seconds * float64(time.Second))) }
	a.PrintWrapped("%d of %d trials would have been stopped: %s of %s saved", len(r.Stops), r.Trials, formatSeconds(r.SavedSeconds), formatSeconds(r.Seconds))
	if r.Best == nil {
		a.PrintWrapped("there is no best trial, because none satisfies the metric constraints")
		return nil
	}
	best := fmt.Sprintf("the best trial, %d (%s %.6g)", r.Best.Index, o.Name, r.Best.Value)
	switch {
	case r.BestStopped && r.BestWithRule.Index == r.Best.Index:
		a.PrintWrapped("%s, would have been stopped with %.6g, and would still be the best", best, r.BestWithRule.Value)
	case r.BestStopped:
		a.PrintWrapped("%s, would have been stopped: the best trial would be %d with %.6g", best, r.BestWithRule.Index, r.BestWithRule.Value)
	case r.BestWithRule.Index != r.Best.Index:
		a.PrintWrapped("%s, would have run to its end, but other trials would not: the best trial would be %d with %.6g", best, r.BestWithRule.Index, r.BestWithRule.Value)
	default:
		a.PrintWrapped("%s, would have run to its end", best)
	}
	if r.AlreadyStopped > 0 {
		a.Note("note: %d trials were stopped early when they ran, so their final values are unknown", r.AlreadyStopped)
	}
	return nil
}
