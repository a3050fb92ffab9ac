package dispatch

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"swath/sweeps"
)

// addedSeedTrial is the latest finished trial that has repeated another with an added seed. These are only in memory, so after a restart,
// a useless check takes longer to stop.
type addedSeedTrial struct {
	index   int64
	metrics map[string]sweeps.Summary
}

// dropUselessSeeds cancels waiting trials of a seed check once an added trial has shown that the seed does not vary. It compares two added
// seeds, because one may be the script's default. Equal curves say nothing about other configurations, which may use random numbers.
func (s *State) dropUselessSeeds(now time.Time, sw *sweep, t *sweeps.Trial) {
	if t.Origin.Kind != sweeps.OriginRepeated {
		return
	}
	takesSeed := len(sw.addedSeedTrials) > 0 || sw.Code.SeedName != "" || sw.Code.Seed != ""
	isRejected := !takesSeed && sweeps.MayHaveRejectedSeed(t.State, t.Outcome, len(t.Metrics))
	problem := "the script rejects the seed, so the other added seeds do not run; hint: give it an option --seed, and run the sweep again"
	if !isRejected {
		if !sw.repeatsAddedSeed(t) {
			return
		}
		problem = "another seed gave the same curve, so the other seeds of its configuration do not run; hint: check that the script uses the seed"
	}
	hasCancelled := false
	for _, waiting := range sw.waiting.all() {
		isUseless := waiting.Origin.Kind == sweeps.OriginRepeated && (isRejected || waiting.Origin.Parent == t.Origin.Parent)
		if isUseless && waiting.Attempts() == 0 {
			s.cancelPendingTrial(now, sw, waiting)
			hasCancelled = true
		}
	}
	if hasCancelled {
		s.warn(sw, t, sweeps.NewWarning(sweeps.WarnRemark, problem))
	}
}

// repeatsAddedSeed remembers a finished trial, and reports whether it has the curves of the previous seed of its configuration.
func (sw *sweep) repeatsAddedSeed(t *sweeps.Trial) bool {
	if t.State != sweeps.TrialFinished || !t.Outcome.OK() {
		return false
	}
	earlier, has := sw.addedSeedTrials[t.Origin.Parent]
	if sw.addedSeedTrials == nil {
		sw.addedSeedTrials = map[int64]addedSeedTrial{}
	}
	sw.addedSeedTrials[t.Origin.Parent] = addedSeedTrial{t.Index, t.Metrics}
	return has && earlier.index != t.Index && hasDistinctiveLoss(t.Metrics) && maps.Equal(earlier.metrics, t.Metrics)
}

// hasDistinctiveLoss reports whether another trial is unlikely to have the same summaries by chance. An accuracy has too few possible values for that.
func hasDistinctiveLoss(metrics map[string]sweeps.Summary) bool {
	const minValues, minDigits = 3, 3
	digits := func(v float64) int {
		return len(strings.Trim(strings.ReplaceAll(strconv.FormatFloat(v, 'f', -1, 64), ".", ""), "-0"))
	}
	for name, curve := range metrics {
		isPrecise := min(digits(curve.Min), digits(curve.Max)) >= minDigits
		if sweeps.IsLoss(name) && curve.Count >= minValues && curve.Min < curve.Max && isPrecise {
			return true
		}
	}
	return false
}
