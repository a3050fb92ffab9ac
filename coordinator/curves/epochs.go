package curves

import (
	"cmp"
	"maps"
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
		return withObjective(c.curvesInEpochs(trialMetric{sweeps.TrialKey{Sweep: id, Index: from.Trial}, from.Metric}), file.Objective.Name)
	case file.Objective.Name == "" && len(file.Objectives()) > 0: // workers report no source for the goals in `metrics`
		goal := file.Objectives()[0].Name
		if key, found := c.firstCurve(id, cmp.Or(file.MetricInputs(goal)...)); found {
			return withObjective(c.curvesInEpochs(key), goal)
		}
	}
	return nil
}

// withObjective adds an objective that is derived from one of the printed metrics.
func withObjective(printed sweeps.EpochMetrics, objective string) sweeps.EpochMetrics {
	if printed == nil || slices.Contains(printed, objective) {
		return printed
	}
	return slices.Concat(printed, sweeps.EpochMetrics{objective})
}

// firstCurve finds the first trial that has a curve of a metric, or that is running and may get one. After an error, it finds none.
func (c *Curves) firstCurve(id sweeps.SweepID, metric string) (key trialMetric, found bool) {
	left := 100 // watchers ask often
	err := c.store.Trials(id, 0, func(t *sweeps.Trial) bool {
		key = trialMetric{t.TrialKey, metric}
		found = t.State == sweeps.TrialRunning || t.Metrics[metric].Count > 1
		left--
		return !found && left > 0
	})
	return key, found && err == nil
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
		var all map[string]sweeps.Summary
		if sizes := c.streamSizes(trials[0].LatestAttempt()); sizes[0]+sizes[1] <= winnerExcerptBytes {
			all, _, err = c.AllMetricsOf(trials[0])
		} else { // the status must not parse a long output, so it has only the unlisted metrics that were stored at the attempt's end
			var unlisted map[string]sweeps.Summary
			_, unlisted, err = c.readMarks(trials[0].LatestAttempt())
			all = map[string]sweeps.Summary{}
			maps.Copy(all, unlisted)
			maps.Copy(all, recorded)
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
