package curves

import (
	"strconv"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// numberedEpoch matches "Epoch 3/10" and "epoch=3", but not a fraction such as "epoch: 0.5".
var numberedEpoch = lazyregexp.New(`(?i)\bepoch['"]?[ :=\[#]*(\d+)(?:[^\d.]|\.\D|$)`)

// epochMetrics returns the metrics of a sweep whose steps count epochs. Steps are stored without a unit. A built-in trainer declares it, and
// for a script's objective, the output has to show it. from is the objective's source, and may be zero.
func (c *Curves) epochMetrics(id sweeps.SweepID, file *spec.Spec, from sweeps.MetricSource) sweeps.EpochMetrics {
	switch {
	case file.Trainer != "":
		return c.cfg.EpochMetrics[file.Trainer]
	case from.Line != "" && c.countsEpochs(trialMetric{sweeps.TrialKey{Sweep: id, Index: from.Trial}, from.Metric}):
		return sweeps.EpochMetrics{file.Objective.Name}
	}
	return nil
}

// trialMetric identifies a curve.
type trialMetric struct {
	sweeps.TrialKey
	metric string
}

// countsEpochs reports whether a curve ends at the last epoch that its trial has printed. A curve whose steps count batches
// ends elsewhere. After an error, steps keep their name.
func (c *Curves) countsEpochs(key trialMetric) bool {
	if counts, known := c.epochCurves.Get(key); known {
		return counts
	}
	trials, err := c.store.Rows(key.Sweep, []int64{key.Index})
	if err != nil || len(trials) == 0 {
		return false
	}
	ref := trials[0].LatestAttempt()
	const maxBytes = 64 << 10
	excerpt, outputErr := c.readExcerpt(ref, maxBytes)
	summaries, err := c.metrics.Summaries(ref)
	if outputErr != nil || err != nil {
		return false
	}
	lastEpoch := int64(-1)
	for _, text := range excerpt.text {
		for _, match := range numberedEpoch().FindAllSubmatch(text, -1) {
			epoch, _ := strconv.ParseInt(string(match[1]), 10, 64) // a number that is too large becomes the largest
			lastEpoch = max(lastEpoch, epoch)
		}
	}
	offset := summaries[key.metric].LastStep - lastEpoch // epochs may count from 0, and the last one may have no value yet
	counts := lastEpoch >= 0 && offset >= -1 && offset <= 1
	if trials[0].State.Terminal() {
		c.epochCurves.Put(key, counts)
	}
	return counts
}
