package dispatch

import (
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// After its soft time limit, a sweep starts no new trials. Those that have started keep their retries. If the limit has kept a trial from
// starting, the sweep ends as cancelled, so that it continues in the same ways as after the hard limit. Otherwise it finishes as usual.

// enforceSoftLimit keeps new trials from starting once the soft limit has passed. It runs whenever the sweep may have got some, because
// a trial's end can create the next one of its chain, or allow a promotion.
func (s *State) enforceSoftLimit(now time.Time, sw *sweep) {
	wasPast := sw.isPastSoftLimit
	sw.isPastSoftLimit = sw.policy.SoftTimeLimit > 0 && sw.runTimeAt(now) >= sw.policy.SoftTimeLimit
	if !sw.isPastSoftLimit {
		return
	}
	if !wasPast {
		sw.updateRunTime(now) // so that a restarted coordinator finds the limit passed
		s.markDirty(sw)
		s.recallUnstartedTrials(sw)
	}
	for _, t := range sw.waiting.all() {
		if sw.isNewTrial(t) {
			s.cancelPendingTrial(now, sw, t)
			s.closeAtSoftLimit(sw)
		}
	}
	if sw.hasUnvisitedIndices() {
		s.closeAtSoftLimit(sw)
	}
}

// isNewTrial reports whether a pending trial has had no attempt since the sweep began, or since it was continued after its end.
// The trials that a user has added do not count.
func (sw *sweep) isNewTrial(t *sweeps.Trial) bool {
	return (t.Attempts() == 0 || t.Ended.Before(sw.Recovery.Since)) && !slices.Contains(sw.AddedByUser, t.Index)
}

// exemptFromSoftLimit lets all trials run that a user has added, because some of the seeds or of the longer runs would be an unfair comparison.
func (sw *sweep) exemptFromSoftLimit(added []*sweeps.Trial) {
	sw.AddedByUser = slices.Clip(sw.AddedByUser)
	for _, t := range added {
		sw.AddedByUser = append(sw.AddedByUser, t.Index)
	}
}

// closeAtSoftLimit records that the soft limit has kept a trial from starting.
func (s *State) closeAtSoftLimit(sw *sweep) {
	sw.closeCursor()
	sw.ClosedBySoftLimit = true
	if sw.State == sweeps.SweepRunning { // a pause has its own reason
		sw.Reason = sw.softLimitReason()
	}
	s.markDirty(sw)
}

func (sw *sweep) softLimitReason() string {
	return fmt.Sprintf("it reached its soft time limit of %s", sw.policy.SoftTimeLimit)
}

// softDeadline is when the soft limit passes if the sweep's trials continue; zero for never, or if it has passed.
func (sw *sweep) softDeadline() time.Time {
	if sw.isPastSoftLimit {
		return time.Time{}
	}
	return sw.deadline(sw.policy.SoftTimeLimit)
}

// startsNoNewTrials reports whether the sweep has reached its target or its soft limit.
func (sw *sweep) startsNoNewTrials() bool { return sw.TargetReached || sw.isPastSoftLimit }
