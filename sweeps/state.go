package sweeps

import (
	"fmt"
	"slices"
	"time"
)

// TrialState says where a trial is in its life. See the chart in ARCHITECTURE.md.
type TrialState string

// The states of a trial. The comment of each state says who moves a trial out of it, also after a crash.
const (
	// TrialPending waits for a slot, for the first time or again after a failed or
	// lost attempt. The dispatcher moves it to running, or a cancel to cancelled.
	// A pending trial that never ran has no row in the store: it is implied by
	// the sweep's cursor.
	TrialPending TrialState = "pending"
	// TrialRunning has a live attempt on a worker. The worker's exit report moves
	// it out; if the worker stays silent longer than its lease, the dispatcher
	// moves it back to pending. A restarted coordinator finds it running, grants a
	// fresh lease and waits for the worker to come back.
	TrialRunning TrialState = "running"
	// TrialFinished ended well; its metrics are final. Only a user moves it: back to pending to run this very trial
	// again, or to cancelled to discard its result.
	TrialFinished TrialState = "finished"
	// TrialFailed used up its retries, or failed in a way that no retry can fix. A user's rerun moves it back to pending.
	// While its sweep runs, so does the dispatcher, if the place or the time may have been the cause.
	TrialFailed TrialState = "failed"
	// TrialCancelled was cancelled by a user, or its result was discarded. Only a user moves it back: a rerun to pending,
	// or, for a discarded result, to finished.
	TrialCancelled TrialState = "cancelled"
)

// TrialWaiting is what answers call a running trial whose trainer has not started: it waits on its worker, mostly for a
// slot. No record has this state.
const TrialWaiting TrialState = "waiting"

// DisplayState is the state that answers give for a trial in state s. started is when its latest attempt started.
func (s TrialState) DisplayState(started time.Time) TrialState {
	if s == TrialRunning && started.IsZero() {
		return TrialWaiting
	}
	return s
}

// TrialStates lists the states of records, in the order of a trial's life.
func TrialStates() []TrialState {
	return []TrialState{TrialPending, TrialRunning, TrialFinished, TrialFailed, TrialCancelled}
}

// trialTransitions is the transition table: the states that each state may move to.
var trialTransitions = map[TrialState][]TrialState{
	TrialPending:   {TrialRunning, TrialCancelled, TrialFailed}, // failed if its request cannot be met, or the retry of its crash is cancelled
	TrialRunning:   {TrialFinished, TrialFailed, TrialPending, TrialCancelled},
	TrialFinished:  {TrialPending, TrialCancelled},
	TrialFailed:    {TrialPending},
	TrialCancelled: {TrialPending, TrialFinished},
}

// Terminal reports whether a trial in this state has ended: it holds no slot and
// only a user's rerun can move it.
func (s TrialState) Terminal() bool {
	return s == TrialFinished || s == TrialFailed || s == TrialCancelled
}

// CanMove reports whether the transition table has the edge s → to.
func (s TrialState) CanMove(to TrialState) bool { return slices.Contains(trialTransitions[s], to) }

// ParseTrialState returns the state that s names.
func ParseTrialState(s string) (TrialState, error) {
	if _, ok := trialTransitions[TrialState(s)]; !ok {
		return "", fmt.Errorf("unknown trial state %q; hint: use one of %v", s, TrialStates())
	}
	return TrialState(s), nil
}

// SweepState says where a sweep is in its life.
type SweepState string

// The states of a sweep.
const (
	// SweepRunning hands out trials, or waits for the last ones to end.
	SweepRunning SweepState = "running"
	// SweepPaused hands out no more trials until a user resumes it, or a trial ends the pause (see [Sweep.IsPausedProvisionally]). Its
	// running trials keep running. A user paused it, or the dispatcher did, after repeated identical failures or at max_failures.
	SweepPaused SweepState = "paused"
	// SweepCancelling hands out no more trials; its running trials are being stopped. When the last of them has
	// ended, the sweep is cancelled.
	SweepCancelling SweepState = "cancelling"
	// SweepFinished has only trials that have ended. A rerun, which makes trials pending again, moves it back to
	// running, and so does an edit that adds trials.
	SweepFinished SweepState = "finished"
	// SweepCancelled was cancelled by a user, or its time was up, and all its trials
	// have ended. A rerun moves it back to running.
	SweepCancelled SweepState = "cancelled"
)

// SweepStates lists all sweep states, in the order of a sweep's life.
func SweepStates() []SweepState {
	return []SweepState{SweepRunning, SweepPaused, SweepCancelling, SweepFinished, SweepCancelled}
}

var sweepTransitions = map[SweepState][]SweepState{
	SweepRunning:    {SweepPaused, SweepFinished, SweepCancelling, SweepCancelled},
	SweepPaused:     {SweepRunning, SweepFinished, SweepCancelling, SweepCancelled},
	SweepCancelling: {SweepCancelled},
	SweepFinished:   {SweepRunning},
	SweepCancelled:  {SweepRunning},
}

// Terminal reports whether a sweep in this state has ended.
func (s SweepState) Terminal() bool { return s == SweepFinished || s == SweepCancelled }

// CanMove reports whether the transition table has the edge s → to.
func (s SweepState) CanMove(to SweepState) bool { return slices.Contains(sweepTransitions[s], to) }

// ParseSweepState returns the state that s names.
func ParseSweepState(s string) (SweepState, error) {
	if _, ok := sweepTransitions[SweepState(s)]; !ok {
		return "", fmt.Errorf("unknown sweep state %q; hint: use one of %v", s, SweepStates())
	}
	return SweepState(s), nil
}
