package progress

import (
	"cmp"
	"context"
	"fmt"

	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// BestTrial tracks the best finished trial of a sweep. If no trial satisfies the metric constraints, it is the one with
// the smallest violation.
type BestTrial struct {
	aims      results.Objectives
	Objective sweeps.Objective // without a name: the sweep has none, or several
	names     []string         // the parameters that vary
	Trial     *sweeps.Trial    // nil if there is none yet
	row       results.Row      // of the trial
	Value     float64
	differ    bool // in their values
	varied    bool // in their parameters, apart from the seed
}

// NewBestTrial returns a tracker that has seen no trials.
func NewBestTrial(file *spec.Spec) BestTrial {
	l := BestTrial{names: results.Varying(file), aims: results.ObjectivesOf(file)}
	if file.Front() == nil {
		l.Objective = file.Objective
	}
	return l
}

// BestTrialOf asks the coordinator for the best trial. If the request fails, only trials that end later are considered.
func BestTrialOf(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) BestTrial {
	l := NewBestTrial(file)
	if l.Objective.Name == "" {
		return l
	}
	worst := results.BestName(l.Objective.Name)
	if l.Objective.Goal == sweeps.Minimize {
		worst = "-" + worst
	}
	// The two worst trials tell whether the trials differ at all: equal trials are sorted by their index.
	for i, order := range []string{"", worst} {
		_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished"`, order, i+1, func(t *sweeps.Trial) bool {
			l.Add(t)
			return true
		})
	}
	return l
}

// Add updates the best trial with a trial that has ended.
func (l *BestTrial) Add(t *sweeps.Trial) {
	s, has := t.Metrics[l.Objective.Name]
	if !has || t.State != sweeps.TrialFinished {
		return
	}
	v, _ := s.Best(l.Objective.Goal)
	if l.Trial != nil {
		first := l.Trial.Metrics[l.Objective.Name]
		l.differ = l.differ || v != l.Value || s.Last != first.Last || s.Count != first.Count
		l.varied = l.varied || !results.SameSetting(t.Params, l.Trial.Params)
	}
	row := results.FromTrial(t, l.aims, t.Ended)
	if _, ok := row.Result(l.Objective.Name); ok && (l.Trial == nil || results.Better(l.Objective, &row, &l.row)) {
		l.Trial, l.row, l.Value = t, row, v
	}
}

// alike reports whether the parameters had no effect on the metric. Then no trial is the best.
func (l *BestTrial) alike() bool { return l.varied && !l.differ }

// String returns the best value and its trial; empty if there is none.
func (l *BestTrial) String() string {
	if l.Trial == nil {
		return ""
	}
	if l.alike() {
		return fmt.Sprintf("none, because all trials have the same %s, %s", l.Objective.Name, results.Short(l.Value, 4))
	}
	if len(l.row.Breaks) > 0 {
		return fmt.Sprintf("none, because no trial meets the constraints; the nearest is trial %d, %s %s, %s", l.Trial.Index, l.Objective.Name, results.Short(l.Value, 4), l.row.Broken())
	}
	return fmt.Sprintf("%s %s, trial %d", l.Objective.Name, results.Short(l.Value, 4), l.Trial.Index)
}

// Result returns the best trial in the form of the final report: its index, its parameters and its value.
func (l *BestTrial) Result() string {
	if l.Trial == nil || l.alike() || len(l.row.Breaks) > 0 {
		return cmp.Or(l.String(), "none")
	}
	params := results.InlineParams(l.Trial.Params, l.names)
	return fmt.Sprintf("%d%s, %s %s", l.Trial.Index, params, l.Objective.Name, results.FormatNumber(l.Value))
}

// Parameters formats the parameters of the best trial, each preceded by a space.
func (l *BestTrial) Parameters() (s string) {
	if l.alike() {
		return " the parameters had no effect"
	}
	for _, name := range l.names {
		if v, has := l.Trial.Params.Get(name); has {
			s += " " + name + "=" + sweeps.FormatValue(v)
		}
	}
	return s
}
