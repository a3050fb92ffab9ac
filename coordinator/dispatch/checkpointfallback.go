package dispatch

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// A checkpoint may be unusable, for example because it was copied in the middle of a save. If an attempt resumes from it and fails
// without making progress, the checkpoint is marked as failed, and the next attempt falls back to the previous one, free of charge.
// The failure may have another cause, such as a missing module, so a failed checkpoint is dropped only when an attempt has done
// better without it. If every fallback fails, the marks are removed and the failure is charged.

// minCheckpoints is how many of its latest checkpoints an unfinished trial keeps: one to resume from, and one to fall back to.
const minCheckpoints = 2

func isConfirmed(c sweeps.Checkpoint) bool { return !c.Tentative }

// usableCheckpoints returns a copy of a list of checkpoints without the failed ones.
func usableCheckpoints(list []sweeps.Checkpoint) []sweeps.Checkpoint {
	return slices.DeleteFunc(slices.Clone(list), func(c sweeps.Checkpoint) bool { return c.Failed })
}

// withholdCheckpoints makes a trial's next attempt start over, if the sweep restores nothing. The files stay until that attempt has saved.
func (p *Policy) withholdCheckpoints(t *sweeps.Trial) {
	if p.ResumeDisabled {
		skipOwnCheckpoints(t)
		t.Trained = 0
	}
}

// skipOwnCheckpoints makes later attempts skip all checkpoints but the one that the trial inherited.
func skipOwnCheckpoints(t *sweeps.Trial) {
	t.Checkpoints = slices.Clone(t.Checkpoints) // a record that is being written may share the slice
	for i, c := range t.Checkpoints {
		t.Checkpoints[i].Failed = c.Attempt > 0
	}
}

// recordResumeResult applies what the worker observed about the checkpoints of an attempt that has ended. It reports whether the next
// attempt falls back to an earlier checkpoint, or to the beginning.
func (s *State) recordResumeResult(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) (fallsBack bool) {
	s.recordWarnings(sw, t, out)
	crashed := out.IsCrash()
	stalled := crashed && out.Resumption != nil && out.Resumption.Stalled
	saved := len(t.Checkpoints) > 0 && t.Checkpoints[0].Attempt == t.Attempt
	if stalled && !saved && out.Resumption.Local { // the worker does not use that directory again
		next := "the beginning"
		if t.ResumePoint() >= 0 {
			next = "the last uploaded one"
		}
		s.warnOfFallback(sw, t, out, next)
		return true
	}
	if len(t.Checkpoints) == 0 {
		return false
	}
	if out.Class.FinishesTrial() {
		t.Checkpoints = usableCheckpoints(t.Checkpoints)
		return false
	}
	if !stalled || saved {
		return false
	}

	// The attempt crashed without progress, so the checkpoint from which it resumed is suspect.
	t.Checkpoints = slices.Clone(t.Checkpoints) // a record that is being written may share the slice
	from := t.ResumePoint()
	next := describeFallback(t.Checkpoints, from)
	if next == "" {
		for i, c := range t.Checkpoints {
			t.Checkpoints[i].Failed = t.StartedOverSince(c.Attempt) // see retireOwnCheckpoints
		}
		s.withdrawWarning(sw, t, sweeps.WarnFallback)
		return false
	}
	t.Checkpoints[from].Failed = true
	s.warnOfFallback(sw, t, out, next)
	return true
}

func (s *State) warnOfFallback(sw *sweep, t *sweeps.Trial, out sweeps.Outcome, next string) {
	s.warn(sw, t, sweeps.Warning{
		Kind:    sweeps.WarnFallback,
		Problem: fmt.Sprintf("failed to resume from its checkpoint (%s), and falls back to %s", out.Describe(), next),
		Fix:     "the checkpoint may be incomplete; save each checkpoint under a temporary name, and then rename it",
	})
}

// describeFallback describes where a trial resumes if the checkpoint at an index is unusable; empty if it has no fallback. A trial does
// not start over if it has a confirmed checkpoint, because an unrelated failure would then cost all its work.
func describeFallback(list []sweeps.Checkpoint, from int) string {
	switch {
	case from < 0, list[from].Attempt == 0: // an inherited checkpoint defines the trial
		return ""
	case from+1 < len(list):
		return "the previous one"
	case slices.ContainsFunc(list, isConfirmed):
		return ""
	}
	return "the beginning"
}

// warnIfCheckpointCodeDiffers warns if a trial's live attempt resumes from a checkpoint that another version of the script wrote.
func (s *State) warnIfCheckpointCodeDiffers(sw *sweep, t *sweeps.Trial) {
	// A short attempt may upload a checkpoint before it reports its code.
	from := slices.IndexFunc(t.Checkpoints, func(c sweeps.Checkpoint) bool { return !c.Failed && c.Attempt < t.Attempt })
	if from < 0 || t.CodeVersion() == "" {
		return
	}
	i := slices.IndexFunc(t.Past, func(a sweeps.PastAttempt) bool { return a.Attempt == t.Checkpoints[from].Attempt })
	if i < 0 || t.Past[i].Run == nil || t.Past[i].Run.Code == "" || sweeps.SameCode(t.Past[i].Run.Code, t.CodeVersion()) {
		return
	}
	s.warn(sw, t, sweeps.Warning{
		Kind:    sweeps.WarnOldCode,
		Problem: "resumed from a checkpoint that another version of the code wrote",
		Fix:     fmt.Sprintf("to train it from the beginning, run `swath rerun %s/%d --fresh` when it has ended", sw.Name, t.Index),
	})
}

// startOver discards what the earlier attempts of an ended trial have left.
func (s *State) startOver(sw *sweep, t *sweeps.Trial) {
	dropCheckpoints(t)
	t.Trained = 0
	removeFromBestCheckpoints(sw.Sweep, t.Index)
	s.clearWarnings(sw, t, sweeps.ByRerun)
}
