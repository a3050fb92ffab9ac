package progress

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// BestTrial is the best finished trial of a sweep, as the coordinator's ranking names it. If no configuration satisfies the metric
// constraints, it is the trial with the smallest violation.
type BestTrial struct {
	objectives    results.Objectives
	Objective     sweeps.Objective // without a name: the sweep has none, or several
	varyingParams []string         // the parameters that vary
	Trial         *sweeps.Trial    // nil if there is none yet
	row           results.Row      // of the trial
	Value         float64
	feasible      bool

	configurations       spec.Configurations
	sample               *sweeps.Trial // a finished trial that the others are compared with
	valuesDiffer         bool          // in their values
	configurationsDiffer bool          // in their configurations

	stale         bool      // a trial has ended since the coordinator was asked
	nextQueryTime time.Time // when it may be asked again
}

func newBestTrial(file *spec.Spec) BestTrial {
	l := BestTrial{varyingParams: results.SweptParams(file), objectives: results.ObjectivesOf(file), configurations: file.Configurations(), stale: true}
	if file.ParetoObjectives() == nil {
		l.Objective = file.Objective
	}
	return l
}

// BestTrialOf asks the coordinator for the best trial, and whether the parameters had any effect. If the request fails, there is none.
func BestTrialOf(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) BestTrial {
	l := newBestTrial(file)
	l.refresh(ctx, cl, id)
	if l.Trial == nil {
		return l
	}
	worst := results.BestName(l.Objective.Name)
	if l.Objective.Goal == sweeps.Minimize {
		worst = "-" + worst
	}
	// The two worst trials tell whether the trials differ at all: equal trials are sorted by their index.
	_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished"`, worst, 2, func(t *sweeps.Trial) bool {
		l.recordDifferences(t)
		return true
	})
	return l
}

// queryBackoffFactor is how many times as long as a request took the next one waits, so that a live view does not slow a large sweep.
const queryBackoffFactor = 50

// refresh asks the coordinator again if a trial has ended.
func (l *BestTrial) refresh(ctx context.Context, cl *home.Client, id sweeps.SweepID) {
	began := console.Now()
	if !l.stale || l.Objective.Name == "" || began.Before(l.nextQueryTime) {
		return
	}
	var best *sweeps.Trial
	found, err := cl.FindTrials(ctx, string(id)+"/"+sweeps.BestTrial)
	feasible := err == nil && len(found) == 1
	if feasible {
		best = found[0]
	} else if len(l.objectives.MetricConstraints) > 0 {
		_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished" and breaks != ""`, "", 1, func(t *sweeps.Trial) bool {
			best = t
			return false
		})
	}
	now := console.Now()
	l.stale = false
	l.nextQueryTime = now.Add(queryBackoffFactor * now.Sub(began))
	if best != nil {
		l.set(best, feasible)
	}
}

// set records the best trial, if it has finished.
func (l *BestTrial) set(best *sweeps.Trial, feasible bool) {
	row := results.FromTrial(best, l.objectives, best.Ended)
	if v, ok := row.Result(l.Objective.Name); ok {
		l.Trial = best
		l.row = row
		l.Value = v
		l.feasible = feasible
		l.recordDifferences(best)
	}
}

// addEndedTrial notes that a trial has ended.
func (l *BestTrial) addEndedTrial(t *sweeps.Trial) {
	l.stale = true
	l.recordDifferences(t)
}

// recordDifferences notes whether a trial differs from the others.
func (l *BestTrial) recordDifferences(t *sweeps.Trial) {
	s, has := t.Metrics[l.Objective.Name]
	if !has || t.State != sweeps.TrialFinished {
		return
	}
	l.sample = cmp.Or(l.sample, t)
	first := l.sample.Metrics[l.Objective.Name]
	v, _ := s.Best(l.Objective.Goal)
	other, _ := first.Best(l.Objective.Goal)
	l.valuesDiffer = l.valuesDiffer || v != other || s.Last != first.Last || s.Count != first.Count
	l.configurationsDiffer = l.configurationsDiffer || l.configurations.Key(t.Params) != l.configurations.Key(l.sample.Params)
}

// parametersHadNoEffect reports whether the parameters had no effect on the metric. Then no trial is the best.
func (l *BestTrial) parametersHadNoEffect() bool { return l.configurationsDiffer && !l.valuesDiffer }

// String returns the best value and its trial; empty if there is none.
func (l *BestTrial) String() string {
	if l.Trial == nil {
		return ""
	}
	if l.parametersHadNoEffect() {
		return fmt.Sprintf("none, because all trials have the same %s, %s", l.Objective.Name, results.FormatSignificant(l.Value, 4))
	}
	if !l.feasible {
		return fmt.Sprintf("none, because no configuration meets the constraints; the nearest is trial %d, %s %s, %s", l.Trial.Index, l.Objective.Name, results.FormatSignificant(l.Value, 4), l.row.ViolationsText())
	}
	return fmt.Sprintf("%s %s, trial %d", l.Objective.Name, results.FormatSignificant(l.Value, 4), l.Trial.Index)
}

// FormatResult returns the best trial in the form of the final report: its index, its parameters and its value.
func (l *BestTrial) FormatResult() string {
	if l.Trial == nil || l.parametersHadNoEffect() || !l.feasible {
		return cmp.Or(l.String(), "none")
	}
	params := results.InlineParams(l.Trial.Params, l.varyingParams)
	return fmt.Sprintf("%d%s, %s %s", l.Trial.Index, params, l.Objective.Name, results.FormatNumber(l.Value))
}

// FormatParameters formats the parameters of the best trial, preceded by a space.
func (l *BestTrial) FormatParameters() string {
	if l.parametersHadNoEffect() {
		return " the parameters had no effect"
	}
	return strings.TrimSuffix(" "+l.Trial.Params.Text(l.varyingParams), " ")
}
