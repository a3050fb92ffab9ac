package progress

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// tiedObjectives returns the metrics that were as likely as the objective that swath chose for a sweep. It is empty if the user named the objective.
func tiedObjectives(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) []string {
	if len(st.Versions) == 0 || !spec.HasEmptyMetricKey(st.Versions[0].Source) {
		return nil
	}
	trials := func(visit func(*sweeps.Trial) bool) error { return cl.Trials(ctx, string(st.ID), visit) }
	choice, err := sweeps.ChooseObjective(trials, false)
	if err != nil || len(choice.Likely) == 0 || choice.Objective != file.Objective {
		return nil
	}
	return choice.Likely[1:]
}

// describeOtherWinners says which of the tied metrics prefer another configuration to the winner; empty if none does.
func (e *sweepOutcome) describeOtherWinners(file *spec.Spec, winner analysis.Winner, tied []string) string {
	var preferences []string
	for _, name := range tied {
		if trial, differs := e.winnerBy(sweeps.Objective{Name: name, Goal: sweeps.InferGoal(name)}, winner); differs {
			preferences = append(preferences, fmt.Sprintf("%s prefers trial %d", name, trial))
		}
	}
	if len(preferences) == 0 {
		return ""
	}
	return fmt.Sprintf("swath chose %s among equally likely objectives, but %s\nhint: to rank by another one, change `metric` in the sweep file, and run it again",
		file.Objective.Name, strings.Join(preferences, ", and "))
}

// winnerBy returns the best trial by another objective, and whether its configuration beats the winner's by that objective.
func (e *sweepOutcome) winnerBy(objective sweeps.Objective, winner analysis.Winner) (trial int64, differs bool) {
	other, err := spec.Parse(spec.WithObjective(e.Source, objective), e.File)
	if err != nil || winner.Configuration == nil {
		return 0, false
	}
	source := e.data.Source()
	source.File = other
	rows, err := results.NewDataset(source, console.Now()).Rows()
	if err != nil {
		return 0, false
	}
	winnerRows := slices.DeleteFunc(slices.Clone(rows), func(r results.Row) bool { return !slices.Contains(winner.Configuration.Trials, r.Index) })
	best := analysis.Rank(other, rows).SelectWinners("")
	own := analysis.Rank(other, winnerRows).SelectWinners("")
	if len(best) != 1 || len(own) != 1 || best[0].Configuration == nil || own[0].Configuration == nil {
		return 0, false
	}
	isTie := best[0].Configuration.Mean == own[0].Configuration.Mean
	trial = best[0].Trial.Index
	return trial, !isTie && !slices.Contains(winner.Configuration.Trials, trial)
}
