package coordinator

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"swath/results/analysis"
	"swath/sweeps"
)

// This file applies the retention rule to the checkpoints that are only on workers. When uncertain, a directory is kept.

// rankingVersion must be raised by a release that may call a model beaten that the previous one kept. Unsent models are then not
// compared until their sweep has a new result, so that an upgrade alone deletes none.
const rankingVersion = 1

// judgedUnsent is an unsent checkpoint with its disposition.
type judgedUnsent struct {
	sweeps.Unsent
	trial       *sweeps.Trial // nil if the coordinator does not know the trial
	disposition sweeps.Disposition
}

// judgeUnsent returns the unsent checkpoints of a sweep with their dispositions.
func (c *Coordinator) judgeUnsent(sw *sweeps.Sweep) ([]judgedUnsent, error) {
	f, err := c.files.get(sw.ID)
	if err != nil || len(f.Unsent) == 0 {
		return nil, err
	}
	byTrial := map[int64][]sweeps.Unsent{}
	var indices []int64
	for _, u := range f.Unsent {
		byTrial[u.Ref.Index], indices = append(byTrial[u.Ref.Index], u), append(indices, u.Ref.Index)
	}
	trials, err := c.store.Rows(sw.ID, indices)
	if err != nil {
		return nil, fmt.Errorf("read the trials of sweep %q: %w", sw.Name, err)
	}
	l, unreadable := c.specs.get(sw)
	keepsLast := unreadable != nil || l.spec.Retention.Last > 0
	var list []judgedUnsent
	for i, u := range f.Unsent {
		list = append(list, judgedUnsent{u, trials[i], dispositionOf(u, trials[i], byTrial[u.Ref.Index], f.CheckpointsFreed, keepsLast)})
	}
	justUpgraded := f.RankingVersion < rankingVersion && c.blobs.isInherited(sw.ID)
	if unreadable == nil && !keepsBeatenOutputs(sw, l) && !justUpgraded {
		err = c.dropBeatenUnsent(sw, l, list)
	}
	return list, err
}

// dispositionOf judges an unsent checkpoint by its own trial. others are all unsent checkpoints of the trial, freed is when a user
// last deleted the sweep's checkpoints, and keepsLast says that the sweep keeps the last checkpoint of every trial.
func dispositionOf(u sweeps.Unsent, t *sweeps.Trial, others []sweeps.Unsent, freed time.Time, keepsLast bool) sweeps.Disposition {
	switch {
	case t == nil:
		return sweeps.DispositionKeep
	case t.State.Terminal() && !freed.IsZero() && !t.Ended.After(freed):
		return sweeps.DispositionDelete
	case u.Running, u.Trial != "" && u.Trial != t.ID: // after a restore from a backup, the index may have other parameters
		return sweeps.DispositionKeep
	case u.Ref.Attempt > 0 && u.Ref.Attempt <= t.FreshAfter, isSuperseded(u, t, others):
		return sweeps.DispositionDelete
	case t.State == sweeps.TrialFailed && !t.Outcome.Class.Resumable() && !keepsLast:
		return sweeps.DispositionDelete
	case !u.Complete, u.Ref.Attempt > t.Attempt, u.Ref.Attempt == t.Attempt && t.State == sweeps.TrialRunning, !t.IsNewest(u.Ref.Attempt, u.Step):
		return sweeps.DispositionKeep
	}
	return sweeps.DispositionUpload
}

// isSuperseded reports whether the trial has a newer checkpoint that makes an unsent one useless. A later attempt may have resumed
// from an older checkpoint, so it must have caught up, or finished. Step 0 is unknown, and proves nothing.
func isSuperseded(u sweeps.Unsent, t *sweeps.Trial, others []sweeps.Unsent) bool {
	finished := t.State == sweeps.TrialFinished || t.Discarded()
	replaces := func(attempt int, step int64) bool {
		// The worker had no record of the attempt, or a restore from a backup has replaced its history.
		if finished && (u.Trial == "" || u.Ref.Attempt > t.Attempt) {
			return attempt == t.Attempt
		}
		if attempt == u.Ref.Attempt {
			return u.Complete && step > u.Step
		}
		caughtUp := step > 0 && step >= u.Step
		return attempt > u.Ref.Attempt && (finished || caughtUp)
	}
	return slices.ContainsFunc(t.Checkpoints, func(c sweeps.Checkpoint) bool {
		return !c.Failed && (finished || !c.Tentative) && replaces(c.Attempt, c.Step)
	}) || slices.ContainsFunc(others, func(o sweeps.Unsent) bool {
		return o.Complete && o.Trial == t.ID && o.Ref.Attempt <= t.Attempt && isAsSafe(o, u) && replaces(o.Ref.Attempt, o.Step)
	})
}

// isAsSafe reports whether a directory is at least as likely to survive as another one.
func isAsSafe(u, other sweeps.Unsent) bool { return !u.Temporary || u.Worker == other.Worker }

// dropBeatenUnsent marks the unsent outputs of finished trials for deletion if a better trial has an output that is as safe.
func (c *Coordinator) dropBeatenUnsent(sw *sweeps.Sweep, l *parsedSpec, list []judgedUnsent) error {
	isOutput := func(j judgedUnsent) bool {
		return j.trial != nil && j.trial.State == sweeps.TrialFinished && j.disposition != sweeps.DispositionDelete &&
			!j.Running && (j.Trial == "" || j.Trial == j.trial.ID)
	}
	if !slices.ContainsFunc(list, isOutput) {
		return nil
	}
	stored, err := c.storedOutputs(sw.ID)
	if err != nil {
		return err
	}
	for _, j := range list {
		if isOutput(j) && j.Complete {
			delete(stored, j.Ref.Index) // only an earlier checkpoint is stored
		}
	}
	all := slices.Collect(maps.Keys(stored))
	for _, j := range list {
		all = append(all, j.Ref.Index)
	}
	judge, err := c.outputJudge(sw, l, all)
	if err != nil {
		return err
	}
	for i := range list {
		j := &list[i]
		if !isOutput(*j) || mayBeAmongBest(sw, l, j.Unsent) {
			continue
		}
		rivals := maps.Clone(stored)
		rivals[j.Ref.Index] = true
		for _, o := range list {
			if isOutput(o) && o.Complete && isAsSafe(o.Unsent, j.Unsent) {
				rivals[o.Ref.Index] = true
			}
		}
		if judge(slices.Collect(maps.Keys(rivals)))[j.Ref.Index] == analysis.Beaten {
			j.disposition = sweeps.DispositionDelete
		}
	}
	return nil
}

// mayBeAmongBest reports whether keep_best would keep an unsent checkpoint.
func mayBeAmongBest(sw *sweeps.Sweep, l *parsedSpec, u sweeps.Unsent) bool {
	n := l.spec.Retention.Best
	return n > 0 && u.Value != nil && (len(sw.Best) < n || l.spec.Objective.Goal.Better(*u.Value, sw.Best[len(sw.Best)-1].Value))
}

// storedOutputs returns the indices of a sweep's finished trials whose last checkpoint is stored, and not known to be beaten.
func (c *Coordinator) storedOutputs(id sweeps.SweepID) (map[int64]bool, error) {
	indices := map[int64]bool{}
	if !c.Running() { // the account is not loaded
		return indices, c.store.Checkpointed(func(t *sweeps.Trial) bool {
			if t.Sweep == id && t.State == sweeps.TrialFinished && c.Kept(t.Checkpoints[0].Digest) {
				indices[t.Index] = true
			}
			return true
		})
	}
	k := &c.blobs
	k.mu.Lock()
	defer k.mu.Unlock()
	for index := range k.outputs[id] {
		if k.storedOutput(owner{Sweep: id, Index: index}) != "" {
			indices[index] = true
		}
	}
	return indices, nil
}
