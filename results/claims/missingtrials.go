package claims

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// missingReasons are why a trial has no result, in the order in which they are listed.
var missingReasons = []string{diverged, "failed", "stopped early", "cancelled", "without a result"}

const diverged = "diverged"

// missingReason returns why a trial has no result, or "" if it has one or a user discarded it.
func (j *judge) missingReason(r *results.Row) string {
	_, has := r.Metrics[j.metric]
	switch {
	case r.IsDiscarded():
		return ""
	case r.Completion(j.metric) == sweeps.CompletionDiverged:
		return diverged
	case r.State == sweeps.TrialFailed:
		return "failed"
	case r.IsStoppedEarly():
		return "stopped early"
	case r.State == sweeps.TrialCancelled:
		return "cancelled"
	case !has || r.State != sweeps.TrialFinished:
		return "without a result"
	}
	return ""
}

// undecidedIfMissing returns the verdict, or Undecided if a trial that has no result or was never created could contradict it. matters reports
// whether a trial with this value of the claim's parameter could, given that it diverged or is missing for another reason.
func (j *judge) undecidedIfMissing(v Verdict, matters func(value any, diverged bool) bool) Verdict {
	if v == Undecided {
		return v
	}
	for i := range j.rows {
		r := &j.rows[i]
		value, _ := r.Params.Get(j.claim.Parameter)
		if j.tunedFactor != nil && (r.IsStoppedEarly() || j.missingReason(r) == diverged) {
			continue // tuning rules out bad configurations
		}
		if why := j.missingReason(r); why != "" && matters(value, why == diverged) {
			j.missingTrials[r.Index], v = why, Undecided
		}
	}
	if slices.ContainsFunc(j.untriedValues, func(value any) bool { return matters(value, false) }) {
		return Undecided
	}
	return v
}

// everyMissingTrialMatters selects all missing trials.
func everyMissingTrialMatters(any, bool) bool { return true }

// couldReverseOrder selects the missing trials that could reverse the order of two levels. A diverged trial only confirms that its level loses,
// and more trials could only improve a tuned winner.
func couldReverseOrder(f *analysis.Factor, winner, loser int) func(any, bool) bool {
	return func(value any, diverged bool) bool {
		level := f.Level(value)
		return (level == winner && !f.IsTuned()) || (level == loser && !diverged)
	}
}

// describeMissingTrials lists the missing trials and the untried values that made the claim undecided.
func (j *judge) describeMissingTrials() {
	counts := make([]int, len(missingReasons))
	for _, why := range j.missingTrials {
		counts[slices.Index(missingReasons, why)]++
	}
	var each []string
	for i, n := range counts {
		if n > 0 {
			each = append(each, fmt.Sprint(n, " ", missingReasons[i]))
		}
	}
	if each != nil {
		j.addSentence("Missing trials could change the verdict (%s). Rerun them, or exclude them with `at` or `--where`", strings.Join(each, ", "))
	}
	var values []string
	for _, v := range j.untriedValues {
		values = append(values, valueText(v))
	}
	if values != nil {
		j.addSentence("The claim also covers values of %s that no trial has: %s", j.claim.Parameter, plural.ListFirst(values, maxListed))
	}
}
