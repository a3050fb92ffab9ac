package claims

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// reasons are why a trial has no result, in the order in which they are listed.
var reasons = []string{diverged, "failed", "stopped early", "cancelled", "without a result"}

const diverged = "diverged"

// missing returns why a trial has no result, or "" if it has one or a user discarded it.
func (j *judge) missing(r *results.Row) string {
	_, has := r.Metrics[j.metric]
	switch {
	case r.Discarded():
		return ""
	case r.Completion(j.metric) == sweeps.CompletionDiverged:
		return diverged
	case r.State == sweeps.TrialFailed:
		return "failed"
	case r.Stopped():
		return "stopped early"
	case r.State == sweeps.TrialCancelled:
		return "cancelled"
	case !has || r.State != sweeps.TrialFinished:
		return "without a result"
	}
	return ""
}

// unlessMissing returns the verdict, or Undecided if a trial that has no result or was never created could contradict it. matters reports
// whether a trial with this value of the claim's parameter could, given that it diverged or is missing for another reason.
func (j *judge) unlessMissing(v Verdict, matters func(value any, diverged bool) bool) Verdict {
	if v == Undecided {
		return v
	}
	for i := range j.rows {
		r := &j.rows[i]
		value, _ := r.Params.Get(j.claim.Parameter)
		if j.tuned != nil && (r.Stopped() || j.missing(r) == diverged) {
			continue // tuning rules out bad configurations
		}
		if why := j.missing(r); why != "" && matters(value, why == diverged) {
			j.lost[r.Index], v = why, Undecided
		}
	}
	if slices.ContainsFunc(j.untried, func(value any) bool { return matters(value, false) }) {
		return Undecided
	}
	return v
}

// anyMissing selects all missing trials.
func anyMissing(any, bool) bool { return true }

// between selects the missing trials that could reverse the order of two levels. A diverged trial only confirms that its level loses,
// and more trials could only improve a tuned winner.
func between(f *analysis.Factor, winner, loser int) func(any, bool) bool {
	return func(value any, diverged bool) bool {
		level := f.Level(value)
		return (level == winner && !f.IsTuned()) || (level == loser && !diverged)
	}
}

// sayMissing lists the missing trials and the untried values that made the claim undecided.
func (j *judge) sayMissing() {
	counts := make([]int, len(reasons))
	for _, why := range j.lost {
		counts[slices.Index(reasons, why)]++
	}
	var each []string
	for i, n := range counts {
		if n > 0 {
			each = append(each, fmt.Sprint(n, " ", reasons[i]))
		}
	}
	if each != nil {
		j.say("Missing trials could change the verdict (%s). Rerun them, or exclude them with `at` or `--where`", strings.Join(each, ", "))
	}
	var values []string
	for _, v := range j.untried {
		values = append(values, valueText(v))
	}
	if values != nil {
		j.say("The claim also covers values of %s that no trial has: %s", j.claim.Parameter, abridged(values))
	}
}
