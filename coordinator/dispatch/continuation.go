package dispatch

import (
	"strings"

	"swath/sweeps"
)

// The record of a promoted or extended trial says whether its training builds on another trial's, because only then may its result
// differ from that of a plain run; see [sweeps.Trial.BuildsOnParent]. This file keeps that true when the trial starts over.

// whyStartedOver ends the explanation of such a trial, which says that it resumes.
const whyStartedOver = "; in the end, it trained from the beginning"

// updateContinuationAtStart updates the record of a trial whose next attempt begins with the inherited checkpoint, or with none.
func updateContinuationAtStart(t *sweeps.Trial) {
	if resumesInheritedCheckpoint(t) {
		if t.Origin.Kind == sweeps.OriginExtended {
			t.Origin.Kind = sweeps.OriginContinued
		}
		t.Why = strings.TrimSuffix(t.Why, whyStartedOver) // withdrawPromotionVerdict does the rest
		return
	}
	for _, c := range t.Checkpoints {
		if c.Attempt > t.FreshAfter { // even a failed one may be tried again
			return
		}
	}
	markStartedOver(t)
}

// checkStartedOver returns the outcome to record for an attempt that inherited a checkpoint. If the worker saw that the script ignored
// the checkpoint, the trial is a plain run, and its result needs no warning.
func checkStartedOver(t *sweeps.Trial, out sweeps.Outcome) sweeps.Outcome {
	r := out.Resumption
	if r == nil || !r.Warnings.Has(sweeps.WarnNotContinued) || !r.Warnings.Has(sweeps.WarnRestarted) {
		return out
	}
	markStartedOver(t)
	resumption := *r
	resumption.Warnings = r.Warnings.WithoutKind(sweeps.WarnNotContinued)
	out.Resumption = &resumption
	return out
}

func markStartedOver(t *sweeps.Trial) {
	if !t.BuildsOnParent() {
		return
	}
	t.Why += whyStartedOver
	if t.Origin.Kind == sweeps.OriginContinued {
		t.Origin.Kind = sweeps.OriginExtended
	} else {
		setResumeState(t, sweeps.ResumeSkipped)
	}
}

// needsInheritedCheckpoint reports whether a trial cannot be trained from the beginning, because it is of a population, whose parameters have
// changed along the way.
func needsInheritedCheckpoint(t *sweeps.Trial) bool {
	return t.Lineage != nil && t.Lineage.Resume == sweeps.ResumeUnchecked
}
