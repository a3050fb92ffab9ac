package curves

import (
	"slices"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Steps are stored without a unit, so a script's output has to tell it.
var (
	// numberedEpoch matches "Epoch 3/10" and "epoch=3", but not a fraction such as "epoch: 0.5".
	numberedEpoch = lazyregexp.New(`(?i)\bepoch['"]?[ :=\[#]*\d+([^\d.]|\.\D|$)`)
	// numberedStep matches "step 100" and "iter=5".
	numberedStep = lazyregexp.New(`(?i)(step|iter|iteration|round|episode)s?['"]?[ :=\[#]*\d`)
)

// epochMetrics returns the metrics of a sweep whose steps count epochs. A built-in trainer declares them. Of a script, only the objective's
// line is known, and any other metric may be printed for each batch. from is the objective's source, and may be nil.
func (c *Curves) epochMetrics(id sweeps.SweepID, file *spec.Spec, from *sweeps.MetricSource) sweeps.EpochMetrics {
	switch {
	case file.Trainer != "":
		return c.cfg.EpochMetrics[file.Trainer]
	case from == nil || from.Line == "" || numberedStep().MatchString(from.Line):
		return nil
	case numberedEpoch().MatchString(from.Line), c.announcesEpochs(sweeps.TrialKey{Sweep: id, Index: from.Trial}):
		return sweeps.EpochMetrics{file.Objective.Name}
	}
	return nil
}

// announcesEpochs reports whether a trial's output numbers its epochs. Then a line without a step belongs to the epoch of an earlier line.
func (c *Curves) announcesEpochs(key sweeps.TrialKey) bool {
	if announces, known := c.epochHeadings.Get(key); known {
		return announces
	}
	trials, err := c.store.Rows(key.Sweep, []int64{key.Index})
	if err != nil || len(trials) == 0 {
		return false // steps keep their name
	}
	const maxBytes = 64 << 10
	excerpt, err := c.readExcerpt(trials[0].LatestAttempt(), maxBytes)
	if err != nil {
		return false
	}
	announces := slices.ContainsFunc(excerpt.text[:], numberedEpoch().Match)
	if announces || trials[0].State.Terminal() {
		c.epochHeadings.Put(key, announces)
	}
	return announces
}
