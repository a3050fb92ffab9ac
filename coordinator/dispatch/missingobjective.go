package dispatch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/internal/shell"
	"swath/sweeps"
)

// trialsBeforeObjectivePause is how many complete trials must lack an objective before a search pauses: those of three configurations. One or
// two may only have had bad parameters, and each further one is lost to the search.
func (p *Policy) trialsBeforeObjectivePause() int64 {
	const configurations = 3
	trials := configurations * max(p.TrialsPerConfiguration, 1)
	if p.RunCap > 0 { // after half of it, a correction would not keep the trials
		trials = min(trials, max(p.RunCap/2, configurations))
	}
	return trials
}

// pauseIfObjectiveIsMissing counts the complete trials of a search until one has all objectives that the search uses. The count is stored, so the
// search pauses only once, even across restarts. Bad configurations may end first, so a trial that was still running can end the pause.
// unlisted are the metrics in the trial's output that the sweep file does not name, with the curves first.
func (s *State) pauseIfObjectiveIsMissing(now time.Time, sw *sweep, t *sweeps.Trial, unlisted []string) {
	needed := sw.policy.SearchObjectives
	missing := t.MissingMetrics(needed)
	if sw.PausedForObjective && t.State == sweeps.TrialFinished && len(missing) == 0 {
		s.endProvisionalPause(sw)
	}
	isFirst := sw.Counts.Finished == 1
	if len(needed) == 0 || t.State != sweeps.TrialFinished || (!isFirst && !sw.AwaitsSearchResult) {
		return
	}
	sw.AwaitsSearchResult = len(missing) > 0
	s.markDirty(sw)
	if len(missing) == 0 || t.Outcome.Class == sweeps.ClassStopped { // a stopped trial may not have reached its evaluation
		return
	}
	sw.TrialsWithoutObjective++
	if sw.TrialsWithoutObjective != sw.policy.trialsBeforeObjectivePause() || sw.State != sweeps.SweepRunning || !sw.hasUnvisitedIndices() {
		return
	}

	others := append(sweeps.CurvesFirst(t.Metrics), unlisted...)
	others = slices.DeleteFunc(others, func(name string) bool { return slices.Contains(needed, name) })
	reason := fmt.Sprintf("each of its first %d trials finished without a value of the objective %s", sw.TrialsWithoutObjective, strings.Join(missing, " or ")) +
		sweeps.DescribeMissingMetric(missing[0], others, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, t.Index)))
	if sw.policy.Promotes {
		reason += "; hint: the lowest rung may end before the script's first evaluation; if so, raise the minimum of the budget parameter, which starts a new sweep"
	}
	if sw.Counts.Running > 0 && sweeps.LikelyName(missing[0], others) == "" {
		reason += "; hint: the search continues automatically if a running trial finishes with the objective"
	}
	s.pause(now, sw, reason)
	sw.PausedForObjective = sw.State == sweeps.SweepPaused // it may have ended instead
}

// noteRereadObjective stops the wait for a search's first result if a reread has found one. The pause then no longer asks for a correction.
func (sw *sweep) noteRereadObjective(updates []TrialUpdate) {
	hasResult := func(u TrialUpdate) bool {
		return len((&sweeps.Trial{Metrics: u.Metrics}).MissingMetrics(sw.policy.SearchObjectives)) == 0
	}
	if !sw.AwaitsSearchResult || !slices.ContainsFunc(updates, hasResult) {
		return
	}
	sw.AwaitsSearchResult = false
	if sw.PausedForObjective {
		sw.Reason = "its first trials had no value of the objective until their output was read again"
	}
}

// pauseUntilObjectiveIsChosen pauses a search whose initial trials have ended. The edit that names its objective ends the pause.
func (s *State) pauseUntilObjectiveIsChosen(now time.Time, sw *sweep) {
	if s.awaitsObjectiveAnswer(sw) {
		sw.objectiveQuestion.defersPause = true
		return
	}
	sw.proposal = proposal{}
	if sw.State == sweeps.SweepRunning {
		s.pause(now, sw, "its initial trials have ended, and it has no objective yet; hint: name its `metric` in the sweep file, and run the file again")
		sw.PausedForObjective = sw.State == sweeps.SweepPaused
	}
}
