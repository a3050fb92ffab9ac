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
	b := BestTrial{varyingParams: results.SweptParams(file), objectives: results.ObjectivesOf(file), configurations: file.Configurations(), stale: true}
	if file.ParetoObjectives() == nil {
		b.Objective = file.Objective
	}
	return b
}

// BestTrialOf asks the coordinator for the best trial, and whether the parameters had any effect. If the request fails, there is none.
func BestTrialOf(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) BestTrial {
	b := newBestTrial(file)
	b.refresh(ctx, cl, id)
	if b.Trial == nil {
		return b
	}
	worst := results.BestName(b.Objective.Name)
	if b.Objective.Goal == sweeps.Minimize {
		worst = "-" + worst
	}
	// The two worst trials tell whether the trials differ at all: equal trials are sorted by their index.
	_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished"`, worst, 2, func(t *sweeps.Trial) bool {
		b.recordDifferences(t)
		return true
	})
	return b
}

// queryBackoffFactor is how many times as long as a request took the next one waits, so that a live view does not slow a large sweep.
const queryBackoffFactor = 50

// refresh asks the coordinator again if a trial has ended.
func (b *BestTrial) refresh(ctx context.Context, cl *home.Client, id sweeps.SweepID) {
	began := console.Now()
	if !b.stale || b.Objective.Name == "" || began.Before(b.nextQueryTime) {
		return
	}
	var best *sweeps.Trial
	found, err := cl.FindTrials(ctx, string(id)+"/"+sweeps.BestTrial)
	feasible := err == nil && len(found) == 1
	if feasible {
		best = found[0]
	} else if len(b.objectives.MetricConstraints) > 0 {
		_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished" and breaks != ""`, "", 1, func(t *sweeps.Trial) bool {
			best = t
			return false
		})
	}
	now := console.Now()
	b.stale = false
	b.nextQueryTime = now.Add(queryBackoffFactor * now.Sub(began))
	if best != nil {
		b.set(best, feasible)
	}
}

// set records the best trial, if it has finished.
func (b *BestTrial) set(best *sweeps.Trial, feasible bool) {
	row := results.FromTrial(best, b.objectives, best.Ended)
	if v, ok := row.Result(b.Objective.Name); ok {
		b.Trial = best
		b.row = row
		b.Value = v
		b.feasible = feasible
		b.recordDifferences(best)
	}
}

// addEndedTrial notes that a trial has ended.
func (b *BestTrial) addEndedTrial(t *sweeps.Trial) {
	b.stale = true
	b.recordDifferences(t)
}

// recordDifferences notes whether a trial differs from the others.
func (b *BestTrial) recordDifferences(t *sweeps.Trial) {
	s, has := t.Metrics[b.Objective.Name]
	if !has || t.State != sweeps.TrialFinished {
		return
	}
	b.sample = cmp.Or(b.sample, t)
	first := b.sample.Metrics[b.Objective.Name]
	v, _ := s.Best(b.Objective.Goal)
	other, _ := first.Best(b.Objective.Goal)
	b.valuesDiffer = b.valuesDiffer || v != other || s.Last != first.Last || s.Count != first.Count
	b.configurationsDiffer = b.configurationsDiffer || b.configurations.Key(t.Params) != b.configurations.Key(b.sample.Params)
}

// parametersHadNoEffect reports whether the parameters had no effect on the metric. Then no trial is the best.
func (b *BestTrial) parametersHadNoEffect() bool { return b.configurationsDiffer && !b.valuesDiffer }

// String returns the best value and its trial; empty if there is none.
func (b *BestTrial) String() string {
	if b.Trial == nil {
		return ""
	}
	if b.parametersHadNoEffect() {
		return fmt.Sprintf("none, because all trials have the same %s, %s", b.Objective.Name, results.FormatSignificant(b.Value, 4))
	}
	if !b.feasible {
		return fmt.Sprintf("none, because no configuration meets the constraints; the nearest is trial %d, %s %s, %s", b.Trial.Index, b.Objective.Name, results.FormatSignificant(b.Value, 4), b.row.ViolationsText())
	}
	return fmt.Sprintf("%s %s, trial %d", b.Objective.Name, results.FormatSignificant(b.Value, 4), b.Trial.Index)
}

// FormatResult returns the best trial in the form of the final report: its index, its parameters and its value.
func (b *BestTrial) FormatResult() string {
	if b.Trial == nil || b.parametersHadNoEffect() || !b.feasible {
		return cmp.Or(b.String(), "none")
	}
	params := results.InlineParams(b.Trial.Params, b.varyingParams)
	return fmt.Sprintf("%d%s, %s %s", b.Trial.Index, params, b.Objective.Name, results.FormatNumber(b.Value))
}

// FormatParameters formats the parameters of the best trial, preceded by a space.
func (b *BestTrial) FormatParameters() string {
	if b.parametersHadNoEffect() {
		return " the parameters had no effect"
	}
	return strings.TrimSuffix(" "+b.Trial.Params.Text(b.varyingParams), " ")
}
