package sweeps

import (
	"fmt"
	"slices"
)

// Resumption is what a worker observed about the checkpoints of an attempt.
type Resumption struct {
	// Stalled says that the attempt failed before it reported a metric or saved a checkpoint.
	Stalled bool `json:"stalled,omitempty"`
	// Local says that the attempt resumed from an [Unsent] directory of its worker, and not from the coordinator's checkpoint.
	Local bool `json:"local,omitempty"`
	// Unrestored says that the script did not start, because the worker could not restore the checkpoint. If no worker can, because
	// the checkpoint is missing or corrupt, Unusable is its digest.
	Unrestored bool      `json:"unrestored,omitempty"`
	Unusable   string    `json:"unusable,omitempty"`
	Warnings   []Warning `json:"warnings,omitempty"`
}

// Warning says that an interruption may have changed the result of a trial, or has cost it work, or that a key of the
// sweep file does not have its intended effect.
type Warning struct {
	Kind    WarningKind `json:"kind"`
	Trial   int64       `json:"trial"` // the index
	Problem string      `json:"problem"`
	Fix     string      `json:"fix"`
}

// WarningKind says what a warning is about.
type WarningKind string

// The kinds of warnings.
const (
	WarnRestarted WarningKind = "restarted" // the script ignored its checkpoint
	WarnMoved     WarningKind = "moved"     // the checkpoint directory has another path
	WarnFallback  WarningKind = "fallback"  // the script failed to load its checkpoint
	WarnMissing   WarningKind = "missing"   // the worker could not restore the checkpoint
	WarnUnsaved   WarningKind = "unsaved"   // the script was killed while it saved a checkpoint
	WarnOldCode   WarningKind = "old-code"  // another version of the script wrote the checkpoint

	WarnUnrestored  WarningKind = "unrestored"  // the trial waits for a worker that can restore its checkpoint
	WarnUnsent      WarningKind = "unsent"      // the resume point or the final model is only on a worker
	WarnUnprotected WarningKind = "unprotected" // a running trial has files, but no recent resume point
	WarnEvicted     WarningKind = "evicted"     // one of the best models was deleted to make room

	WarnFewValues   WarningKind = "few-values"   // the early-stopping rule needs more values than the trial reported
	WarnUnevenSteps WarningKind = "uneven-steps" // the early-stopping rule compares values of different steps
	WarnColdStart   WarningKind = "cold-start"   // the search cannot use the trials of warm_start
)

// String returns the problem and its fix on two lines.
func (w Warning) String() string {
	return fmt.Sprintf("warning: trial %d %s\nhint: %s", w.Trial, w.Problem, w.Fix)
}

// maxWarnings is how many warnings of each kind a sweep keeps. A common cause affects every trial.
const maxWarnings = 3

// Warn records a warning, and reports whether the sweep's record has changed. A trial has at most one warning of each kind.
func (s *Sweep) Warn(w Warning) bool {
	alike := 0
	for _, other := range s.Warnings {
		if other.Kind != w.Kind {
			continue
		}
		if alike++; other.Trial == w.Trial || alike == maxWarnings {
			return false
		}
	}
	s.Warnings = append(slices.Clip(s.Warnings), w) // a record that is being written may share the slice
	return true
}

// ResumePoint returns the index in Checkpoints of the checkpoint that the trial's next attempt resumes from; -1 if it starts from the beginning.
func (t *Trial) ResumePoint() int {
	return slices.IndexFunc(t.Checkpoints, func(c Checkpoint) bool { return !c.Failed })
}

// IsNewest reports whether none of the trial's usable checkpoints is newer than one that an attempt saved at a step.
func (t *Trial) IsNewest(attempt int, step int64) bool {
	return !slices.ContainsFunc(t.Checkpoints, func(c Checkpoint) bool {
		return !c.Failed && (c.Attempt > attempt || c.Attempt == attempt && c.Step > step)
	})
}
