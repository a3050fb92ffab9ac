package cli

import (
	"context"
	"fmt"

	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// bestTrial is the best trial of a sweep among those that have finished. If no trial keeps the limits on results, it is the one
// that breaks them by the least.
type bestTrial struct {
	aims      results.Objectives
	objective sweeps.Objective // without a name: the sweep has none, or several
	names     []string         // the parameters that vary
	trial     *sweeps.Trial    // nil if there is none yet
	row       results.Row      // of the trial
	value     float64
	differ    bool // in their values
	varied    bool // in their parameters, beside the seed
}

func newBestTrial(file *spec.Spec) bestTrial {
	l := bestTrial{names: results.Varying(file), aims: results.AimsOf(file)}
	if file.Front() == nil {
		l.objective = file.Objective
	}
	return l
}

// bestTrialOf asks the coordinator for the best trial. If it does not answer, only trials that end from now on count.
func bestTrialOf(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) bestTrial {
	l := newBestTrial(file)
	if l.objective.Name == "" {
		return l
	}
	worst := results.BestName(l.objective.Name)
	if l.objective.Goal == sweeps.Minimize {
		worst = "-" + worst
	}
	// The two worst trials tell whether the trials differ at all: equal trials are sorted by their index.
	for i, order := range []string{"", worst} {
		_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished"`, order, i+1, func(t *sweeps.Trial) bool {
			l.add(t)
			return true
		})
	}
	return l
}

// add updates the best trial with a trial that has ended.
func (l *bestTrial) add(t *sweeps.Trial) {
	s, has := t.Metrics[l.objective.Name]
	if !has || t.State != sweeps.TrialFinished {
		return
	}
	v, _ := s.Best(l.objective.Goal)
	if l.trial != nil {
		first := l.trial.Metrics[l.objective.Name]
		l.differ = l.differ || v != l.value || s.Last != first.Last || s.Count != first.Count
		l.varied = l.varied || !results.SameSetting(t.Params, l.trial.Params)
	}
	row := results.FromTrial(t, l.aims, t.Ended)
	if _, ok := row.Result(l.objective.Name); ok && (l.trial == nil || results.Better(l.objective, &row, &l.row)) {
		l.trial, l.row, l.value = t, row, v
	}
}

// alike reports whether the parameters had no effect on the metric. Then no trial is the best.
func (l *bestTrial) alike() bool { return l.varied && !l.differ }

// String returns the best value and its trial; empty if there is none.
func (l *bestTrial) String() string {
	if l.trial == nil {
		return ""
	}
	if l.alike() {
		return fmt.Sprintf("none, as all trials have the same %s, %s", l.objective.Name, results.Short(l.value, 4))
	}
	if len(l.row.Breaks) > 0 {
		return fmt.Sprintf("none, as no trial keeps the limits; the nearest is trial %d, %s %s, %s", l.trial.Index, l.objective.Name, results.Short(l.value, 4), l.row.Broken())
	}
	return fmt.Sprintf("%s %s, trial %d", l.objective.Name, results.Short(l.value, 4), l.trial.Index)
}

// parameters are the parameters of the best trial, each behind a space.
func (l *bestTrial) parameters() (s string) {
	if l.alike() {
		return " the parameters had no effect"
	}
	for _, name := range l.names {
		if v, has := l.trial.Params.Get(name); has {
			s += " " + name + "=" + sweeps.FormatValue(v)
		}
	}
	return s
}
