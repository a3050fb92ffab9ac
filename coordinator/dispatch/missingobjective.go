package dispatch

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"swath/internal/shell"
	"swath/sweeps"
)

// trialsBeforeObjectivePause is how many complete trials must lack an objective before a search pauses. One or two may only have had bad
// parameters, and each further one is lost to the search.
const trialsBeforeObjectivePause = 3

// pauseIfObjectiveIsMissing counts the complete trials of a search until one has all metrics that the search uses. The count is stored, so the
// search pauses only once, even across restarts. printed are the metrics in the trial's output that the sweep file does not name.
func (s *State) pauseIfObjectiveIsMissing(now time.Time, sw *sweep, t *sweeps.Trial, printed []string) {
	if len(sw.policy.SearchMetrics) == 0 || sw.HasSearchResult || t.State != sweeps.TrialFinished {
		return
	}
	missing := t.MissingMetrics(sw.policy.SearchMetrics)
	if len(missing) == 0 {
		sw.HasSearchResult = true
		s.markDirty(sw)
		return
	}
	if t.Outcome.Class == sweeps.ClassStopped { // it may not have reached its evaluation
		return
	}
	sw.TrialsWithoutObjective++
	s.markDirty(sw)
	if sw.TrialsWithoutObjective != trialsBeforeObjectivePause || sw.State != sweeps.SweepRunning || !sw.hasUnvisitedIndices() {
		return
	}
	others := slices.AppendSeq(slices.Clone(printed), maps.Keys(t.Metrics))
	others = slices.DeleteFunc(others, func(name string) bool { return slices.Contains(sw.policy.SearchMetrics, name) })
	reason := fmt.Sprintf("the search needs %s, and each of its first %d trials finished without a value of it", missing[0], trialsBeforeObjectivePause) +
		sweeps.DescribeMissingMetric(missing[0], others, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, t.Index)))
	if sw.policy.Promotes {
		reason += "; hint: the lowest rung may end before the script's first evaluation; if so, raise the minimum of the budget parameter"
	}
	s.pause(now, sw, reason)
}
