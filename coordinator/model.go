package coordinator

import (
	"fmt"
	"math"
	"slices"

	"swath/sweeps"
)

// checkpointsOf returns the stored checkpoints of a trial, or of the trial whose result it reuses. The first one is the trial's model,
// which commands fetch and continue from. It is the latest that has not failed, if there is one.
func (c *Coordinator) checkpointsOf(t *sweeps.Trial) ([]ListedCheckpoint, error) {
	sw, t, err := c.records(t.Latest().TrialKey)
	if err != nil {
		return nil, err
	}
	best, err := c.bestCheckpoints(sw)
	if err != nil {
		return nil, err
	}
	list := c.listCheckpoints(sw, t, best, c.Kept)
	if i := slices.IndexFunc(list, func(k ListedCheckpoint) bool { return k.Last && !k.Failed }); i > 0 {
		list = slices.Concat(list[i:i+1], list[:i], list[i+1:])
	}
	return list, nil
}

// listCheckpoints returns a trial's own stored checkpoints, the latest first. best are those that keep_best keeps in its sweep.
func (c *Coordinator) listCheckpoints(sw *sweeps.Sweep, t *sweeps.Trial, best []sweeps.KeptCheckpoint, isStored func(digest string) bool) (list []ListedCheckpoint) {
	add := func(k sweeps.Checkpoint, isBest bool) {
		if i := slices.IndexFunc(list, func(other ListedCheckpoint) bool { return other.Digest == k.Digest }); i >= 0 {
			list[i].Best = list[i].Best || isBest
		} else if isStored(k.Digest) {
			kept := sweeps.KeptCheckpoint{Index: t.Index, Checkpoint: k}
			list = append(list, ListedCheckpoint{KeptCheckpoint: kept, Trial: t.ID, Last: !isBest, Best: isBest, Copy: c.SharedCopy(k.Digest)})
		}
	}
	l, unread := c.specs.get(sw)
	for _, k := range t.Checkpoints {
		if unread == nil && (k.Saved.Before(l.measured) || t.Assigned.Before(l.measured)) { // the value is that of an earlier objective
			k.Value = math.NaN()
		}
		add(k, false)
	}
	if i := slices.IndexFunc(best, ofTrial(t.Index)); i >= 0 {
		add(best[i].Checkpoint, true)
	}
	return list
}

// FindModel is like [Coordinator.Inspect], but if the trial's model is gone, it returns the best trial that differs only in its seed
// and whose model is stored. If there is none, it returns the named trial.
func (c *Coordinator) FindModel(name string) (*sweeps.Trial, error) {
	c.rankOutputs() // do not choose what is about to be deleted
	t, err := c.Inspect(name)
	if err != nil {
		return nil, err
	}
	if gone, err := c.isModelGone(t); err != nil || !gone {
		return t, err
	}
	return c.bestStoredSeed(t)
}

// isModelGone reports whether a finished trial saved a model, and neither the coordinator nor a worker has one of its checkpoints.
func (c *Coordinator) isModelGone(t *sweeps.Trial) (bool, error) {
	if t.State != sweeps.TrialFinished {
		return false, nil
	}
	_, t, err := c.records(t.Latest().TrialKey)
	if err != nil {
		return false, err
	}
	if len(t.Checkpoints) == 0 || t.Outcome.Hint.Kind == sweeps.WarnOutput { // its worker may not have reported the directory yet
		return false, nil
	}
	if stored, err := c.checkpointsOf(t); err != nil || len(stored) > 0 {
		return false, err
	}
	unsent, err := c.Unsent("", fmt.Sprintf("%s/%d", t.Sweep, t.Index))
	return len(unsent) == 0, err
}

// bestStoredSeed returns the best trial that differs from t only in its seed and whose final model is stored; t if there is none.
func (c *Coordinator) bestStoredSeed(t *sweeps.Trial) (*sweeps.Trial, error) {
	sw, err := c.find(string(t.Sweep))
	if err != nil {
		return nil, err
	}
	l, err := c.specs.get(sw)
	if err != nil {
		return nil, err
	}
	ranking, err := c.rank(sw, l.spec, t.Index)
	if err != nil {
		return nil, err
	}
	others, err := c.TrialsAt(sw.ID, ranking.OtherSeeds(t.Index))
	if err != nil {
		return nil, err
	}
	for _, other := range others {
		stored, err := c.checkpointsOf(other)
		if err != nil {
			return nil, err
		}
		if len(stored) > 0 && stored[0].Last && other.Outcome.Hint.Kind != sweeps.WarnOutput {
			return other, nil
		}
	}
	return t, nil
}
