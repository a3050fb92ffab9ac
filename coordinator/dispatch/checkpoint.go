package dispatch

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"swath/sweeps"
)

// onCheckpointed records a checkpoint of a running trial. Later attempts resume only
// from recorded checkpoints. A checkpoint of a superseded attempt is refused.
func (s *State) onCheckpointed(now time.Time, e CheckpointSaved) error {
	sw, t := s.findRunningAttempt(e.Worker, e.Ref)
	if t == nil || t.Worker != e.Worker {
		return fmt.Errorf("%w: a checkpoint of %s", sweeps.ErrFenced, e.Ref)
	}
	c := e.Checkpoint
	c.Attempt = e.Ref.Attempt
	c.SavedAt = now
	c.Failed = false
	c.Final = false
	// The best epoch of a built-in trainer follows a later checkpoint. It can be among the best, but is no resume point.
	isLate := false
	if i := t.ResumePoint(); i >= 0 {
		last := t.Checkpoints[i]
		// A script may evaluate for so long that the score follows the upload.
		becameUnclear := c.ValueAmbiguous && !last.ValueAmbiguous
		addsScore := last.Attempt == c.Attempt && math.IsNaN(last.Value) && (!math.IsNaN(c.Value) || becameUnclear)
		isRepeated := last.Digest == c.Digest && !addsScore // it may also be the one that the attempt began with
		isLate = last.Attempt == c.Attempt && last.Step > c.Step
		if isRepeated || (isLate && !sw.policy.HasBuiltinTrainer) {
			return nil
		}
	}

	if !isLate {
		// A record that is being written may share the slice.
		t.Checkpoints = usableCheckpoints(t.Checkpoints)
		if len(t.Checkpoints) > 0 && t.Checkpoints[0].Digest == c.Digest {
			t.Checkpoints = t.Checkpoints[1:]
		}
		t.Checkpoints = slices.Insert(t.Checkpoints, 0, c)
		sw.trimCheckpoints(t)
		s.dirtyTrials[t.TrialKey] = t
	}
	if !e.CannotBeBest && !t.Assigned.Before(sw.policy.ObjectiveSetAt) {
		addToBestCheckpoints(sw.Sweep, sw.policy, sweeps.KeptCheckpoint{Index: t.Index, Checkpoint: c})
	}
	s.markDirty(sw)
	return nil
}

// LateCheckpoint says that a checkpoint has arrived after its attempt ended, because the upload failed before. It is refused,
// with ErrFenced, if the trial has a newer checkpoint, or has started over.
type LateCheckpoint struct {
	// Sweep and Trial are the store's records, for a sweep or trial that has ended and is no longer in memory.
	Sweep        *sweeps.Sweep // ownership passes to the dispatcher
	Trial        *sweeps.Trial
	Policy       Policy
	Checkpoint   sweeps.Checkpoint // without SavedAt
	CannotBeBest bool              // as in CheckpointSaved
}

func (LateCheckpoint) event() {}

func (s *State) onLateCheckpoint(now time.Time, e LateCheckpoint) error {
	sw, record, err := s.currentSweepRecord(e.Sweep, "checkpoint was uploaded")
	if err != nil {
		return err
	}
	t, c := e.Trial, e.Checkpoint
	c.SavedAt = now
	c.Failed = false
	c.Final = false
	var live *sweeps.Trial // nil if the trial has ended, and is only in the store
	if sw != nil {
		live = cmp.Or(sw.running[t.Index], sw.waiting.find(t.Index))
	}
	switch {
	case live != nil:
		t = live
	case !t.State.Terminal():
		return fmt.Errorf("%w: trial %d ended while its checkpoint was uploaded", sweeps.ErrConflict, t.Index)
	}
	if c.Attempt > t.Attempt || c.Attempt <= t.FreshAfter || !t.HasNoNewerCheckpoint(c.Attempt, c.Step) {
		return fmt.Errorf("%w: a checkpoint of attempt %d of trial %s", sweeps.ErrFenced, c.Attempt, t.TrialKey)
	}

	list := slices.DeleteFunc(usableCheckpoints(t.Checkpoints), func(old sweeps.Checkpoint) bool { return old.Digest == c.Digest })
	list = slices.Insert(list, 0, c)
	if live != nil {
		waits := t.State == sweeps.TrialPending
		if waits { // the checkpoint decides which workers suit the trial
			sw.waiting.remove(t)
		}
		t.Checkpoints = list
		if waits {
			sw.waiting.push(t)
		}
		sw.trimCheckpoints(t)
		s.dirtyTrials[t.TrialKey] = t
	} else {
		keep := max(e.Policy.CheckpointRetention.Last, minCheckpoints)
		if t.State == sweeps.TrialFinished {
			keep = max(e.Policy.CheckpointRetention.Last, 1)
		}
		s.updateEndedTrials(sw, TrialUpdate{Ref: latestAttemptRef(t), Checkpoints: list[:min(len(list), keep)]})
	}
	if !e.CannotBeBest && !t.IsDiscarded() && !t.Assigned.Before(e.Policy.ObjectiveSetAt) {
		addToBestCheckpoints(record, e.Policy, sweeps.KeptCheckpoint{Index: t.Index, Checkpoint: c})
	}
	record.Warnings.Remove(t.Index, func(k sweeps.WarningKind) bool { return k == sweeps.WarnOutput })
	s.dirtySweeps[record.ID] = record
	return nil
}

// addToBestCheckpoints puts a checkpoint among the sweep's best, if it belongs there.
func addToBestCheckpoints(sw *sweeps.Sweep, p Policy, c sweeps.KeptCheckpoint) {
	if p.CheckpointRetention.Best == 0 || math.IsNaN(c.Value) || math.IsInf(c.Value, 0) {
		return
	}
	best := slices.Clone(sw.Best)
	if i := slices.IndexFunc(best, func(k sweeps.KeptCheckpoint) bool { return k.Index == c.Index }); i >= 0 {
		if !c.IsBetterEpoch(best[i].Checkpoint, p.Goal) {
			return
		}
		if c.Value == best[i].Value { // the trial keeps its place among those that tie with it
			best[i] = c
			sw.Best = best
			return
		}
		best = slices.Delete(best, i, i+1)
	}
	at := slices.IndexFunc(best, func(k sweeps.KeptCheckpoint) bool { return p.Goal.Better(c.Value, k.Value) }) // of equal ones the earlier is kept
	if at < 0 {
		at = len(best)
	}
	best = slices.Insert(best, at, c)
	sw.Best = best[:min(len(best), p.CheckpointRetention.Best)]
}

// removeFromBestCheckpoints removes a trial's checkpoint from the sweep's best.
func removeFromBestCheckpoints(sw *sweeps.Sweep, index int64) {
	sw.Best = slices.DeleteFunc(slices.Clone(sw.Best), func(k sweeps.KeptCheckpoint) bool { return k.Index == index })
}

// trimCheckpoints drops the checkpoints of an unfinished trial that the sweep does not keep and that no attempt may fall back to.
// It reports whether there were any.
func (sw *sweep) trimCheckpoints(t *sweeps.Trial) bool {
	keep := max(sw.policy.CheckpointRetention.Last, minCheckpoints)
	if len(t.Checkpoints) <= keep {
		return false
	}
	before, kept := len(t.Checkpoints), slices.Clone(t.Checkpoints[:keep])
	if i := slices.IndexFunc(t.Checkpoints, isConfirmed); i >= keep { // one slow save may yield several tentative checkpoints
		kept = append(kept, t.Checkpoints[i])
	}
	t.Checkpoints = kept
	return len(kept) < before
}

// applyCheckpointRetention drops the checkpoints of an ended trial that nothing will resume from, unless
// the sweep keeps them.
func (s *State) applyCheckpointRetention(sw *sweep, t *sweeps.Trial) {
	if !t.State.Terminal() {
		return
	}
	keep := sw.policy.CheckpointRetention.Last
	if (sw.policy.Promotes || sw.policy.KeepsOutput) && t.State == sweeps.TrialFinished {
		keep = max(keep, 1) // another trial may continue from it, or it may be the sweep's result
	}
	if t.State != sweeps.TrialFinished && t.Outcome.Class.Resumable() {
		sw.trimCheckpoints(t) // it may be rerun
		return
	}
	if len(t.Checkpoints) > keep {
		t.Checkpoints = slices.Clone(t.Checkpoints[:keep])
	}
}
