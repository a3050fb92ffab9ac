package sweeps

import (
	"slices"
)

// Resumption is what a worker observed about the checkpoints of an attempt. It also has all warnings about the attempt, because
// an [Outcome] is comparable, and cannot have a slice.
type Resumption struct {
	// Stalled says that the attempt failed before it reported a metric or saved a checkpoint.
	Stalled bool `json:"stalled,omitempty"`
	// Loaded says, with [WarnDiscontinuous], that the output shows that the script loaded its checkpoint. Otherwise it only may have.
	Loaded bool `json:"loaded,omitempty"`
	// Local says that the attempt resumed from an [UnsentCheckpoint] directory of its worker, and not from the coordinator's checkpoint.
	Local bool `json:"local,omitempty"`
	// Unrestored says that the script did not start, because the worker could not restore the checkpoint. If no worker can, because
	// the checkpoint is missing or corrupt, Unusable is its digest.
	Unrestored bool     `json:"unrestored,omitempty"`
	Unusable   string   `json:"unusable,omitempty"`
	Warnings   Warnings `json:"warnings,omitempty"`
}

// ResumePoint returns the index in Checkpoints of the checkpoint that the trial's next attempt resumes from; -1 if it starts from the beginning.
func (t *Trial) ResumePoint() int {
	return slices.IndexFunc(t.Checkpoints, func(c Checkpoint) bool { return !c.Failed })
}

// HasNoNewerCheckpoint reports whether none of the trial's usable checkpoints is newer than one that an attempt saved at a step.
func (t *Trial) HasNoNewerCheckpoint(attempt int, step int64) bool {
	return !slices.ContainsFunc(t.Checkpoints, func(c Checkpoint) bool {
		isNewer := c.Attempt > attempt || (c.Attempt == attempt && c.Step > step)
		return !c.Failed && isNewer
	})
}
