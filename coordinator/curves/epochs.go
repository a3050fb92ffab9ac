package curves

import (
	"slices"
	"strconv"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// numberedEpoch matches "Epoch 3/10" and "epoch=3", but not a fraction such as "epoch: 0.5".
var numberedEpoch = lazyregexp.New(`(?i)\bepoch['"]?[ :=\[#]*(\d+)(?:[^\d.]|\.\D|$)`)

// epochMetrics returns the metrics of a sweep whose steps count epochs. Steps are stored without a unit. A built-in trainer declares it, and
// for a script, the output has to show it. from is the objective's source, and may be zero.
func (c *Curves) epochMetrics(id sweeps.SweepID, file *spec.Spec, from sweeps.MetricSource) sweeps.EpochMetrics {
	switch {
	case file.Trainer != "":
		return c.cfg.EpochMetrics[file.Trainer]
	case from.Line != "":
		names := c.curvesInEpochs(trialMetric{sweeps.TrialKey{Sweep: id, Index: from.Trial}, from.Metric})
		if names != nil && !slices.Contains(names, file.Objective.Name) { // it is derived from the printed metric
			return slices.Concat(names, sweeps.EpochMetrics{file.Objective.Name})
		}
		return names
	}
	return nil
}

// trialMetric identifies a curve.
type trialMetric struct {
	sweeps.TrialKey
	metric string
}

// curvesInEpochs returns the curves of a trial that end at the last epoch that it has printed, or nil if the given curve does not.
// A curve whose steps count batches ends elsewhere. After an error, steps keep their name.
func (c *Curves) curvesInEpochs(key trialMetric) (names sweeps.EpochMetrics) {
	if names, known := c.epochCurves.Get(key); known {
		return names
	}
	trials, err := c.TrialsAt(key.Sweep, []int64{key.Index})
	if err != nil || len(trials) == 0 {
		return nil
	}
	const maxBytes = 64 << 10
	excerpt, err := c.readExcerpt(trials[0].LatestAttempt(), maxBytes)
	if err != nil {
		return nil
	}
	lastEpoch := int64(-1)
	for _, text := range excerpt.text {
		for _, match := range numberedEpoch().FindAllSubmatch(text, -1) {
			epoch, _ := strconv.ParseInt(string(match[1]), 10, 64) // a number that is too large becomes the largest
			lastEpoch = max(lastEpoch, epoch)
		}
	}
	endsAtLastEpoch := func(s sweeps.Summary) bool {
		offset := s.LastStep - lastEpoch // epochs may count from 0, and the last one may have no value yet
		return lastEpoch >= 0 && offset >= -1 && offset <= 1
	}
	recorded, err := c.metrics.Summaries(trials[0].LatestAttempt())
	if err == nil && endsAtLastEpoch(recorded[key.metric]) {
		all := recorded
		// The status must not parse a long output, so its unlisted metrics keep the name "step".
		if sizes := c.streamSizes(trials[0].LatestAttempt()); sizes[0]+sizes[1] <= winnerExcerptBytes {
			all, _, err = c.AllMetricsOf(trials[0])
		}
		names = sweeps.EpochMetrics{key.metric}
		for name, summary := range all {
			if name != key.metric && summary.Count > 1 && !sweeps.IsUsage(name) && endsAtLastEpoch(summary) {
				names = append(names, name)
			}
		}
		slices.Sort(names)
	}
	if err == nil && trials[0].State.Terminal() {
		c.epochCurves.Put(key, names)
	}
	return names
}
