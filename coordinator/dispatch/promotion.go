package dispatch

import (
	"fmt"
	"strings"

	"swath/sweeps"
)

// A promoted trial should equal a plain run with its parameters. If its script starts over or fails to load the inherited checkpoint,
// the attempt is void, and the trial runs again from the beginning, free of charge. The verdict is stored in the trial's lineage,
// where the search finds it before it promotes another trial.

// whyFromScratch ends the explanation of such a trial, which says that it resumes.
const whyFromScratch = "; that did not work, so it was run from the beginning"

// voidPromotionIfNotResumed reports whether an attempt of a promoted trial is void, and returns the outcome to record.
func (s *State) voidPromotionIfNotResumed(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) (_ sweeps.Outcome, void bool) {
	r := out.Resumption
	if t.Lineage == nil || r == nil {
		return out, false
	}
	stalled := r.Stalled && !r.Local && out.IsCrash()
	if t.Lineage.Resume == sweeps.ResumeFailed && stalled { // the checkpoint was not to blame
		s.withdrawWarning(sw, t, sweeps.WarnFromScratch)
	}
	if t.Lineage.Resume != sweeps.ResumeExpected {
		return out, false
	}

	var verdict sweeps.ResumeState
	var problem string
	switch {
	case r.Warnings.Has(sweeps.WarnNotContinued) && (out.OK() || out.Class.Retryable()):
		verdict = sweeps.ResumeIgnored
		problem = "counted its steps from the beginning instead of continuing the trial that was promoted"
		resumption := *r
		resumption.Warnings = r.Warnings.WithoutKind(sweeps.WarnNotContinued).WithoutKind(sweeps.WarnRestarted).WithoutKind(sweeps.WarnMoved)
		out.Resumption = &resumption
		if out.OK() {
			out.Class, out.Message = sweeps.ClassExit, problem
		}
	case stalled && resumesInheritedCheckpoint(t):
		verdict = sweeps.ResumeFailed
		problem = fmt.Sprintf("failed to continue the trial that was promoted (%s)", out.Describe())
	default:
		return out, false
	}
	if verdict == sweeps.ResumeIgnored {
		problem += ", so it and later promotions run from the beginning"
	} else {
		problem += ", so it runs from the beginning, as later promotions do unless one has resumed"
	}

	// Void the attempt: nothing that the trial has saved or inherited is used again.
	s.recordWarnings(sw, t, out)
	setResumeState(t, verdict)
	t.Why += whyFromScratch
	retireOwnCheckpoints(t)
	for i := range t.Checkpoints {
		t.Checkpoints[i].Failed = true
	}
	t.Trained = 0
	removeFromBestCheckpoints(sw.Sweep, t.Index)
	s.markDirty(sw)
	s.warn(sw, t, sweeps.Warning{
		Kind:    sweeps.WarnFromScratch,
		Problem: problem,
		Fix:     "to save that time, make the script load its checkpoint and continue counting from its step",
	})
	return out, true
}

// withdrawPromotionVerdict withdraws the verdict on a promoted trial that begins with its inherited checkpoint again, such as after a rerun.
func (s *State) withdrawPromotionVerdict(sw *sweep, t *sweeps.Trial) {
	if t.Lineage != nil && t.Lineage.Resume > sweeps.ResumeExpected && resumesInheritedCheckpoint(t) {
		setResumeState(t, sweeps.ResumeExpected)
		t.Why = strings.TrimSuffix(t.Why, whyFromScratch)
		s.withdrawWarning(sw, t, sweeps.WarnFromScratch)
	}
}

func resumesInheritedCheckpoint(t *sweeps.Trial) bool {
	i := t.ResumePoint()
	return i >= 0 && t.Checkpoints[i].Attempt == 0
}

func setResumeState(t *sweeps.Trial, state sweeps.ResumeState) {
	lineage := *t.Lineage // a record that is being written may share it
	lineage.Resume = state
	t.Lineage = &lineage
}
