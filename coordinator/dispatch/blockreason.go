package dispatch

import (
	"cmp"
	"fmt"
	"time"

	"swath/internal/plural"
	"swath/sweeps"
)

// The same reasons decide that a trial does not start, and explain it to users. So the two cannot disagree.

// sweepBlock is why no trial of a sweep may start on any worker.
type sweepBlock int

const (
	sweepNotBlocked sweepBlock = iota
	blockedByState
	blockedAsDormant
	blockedByHalt
	blockedByTarget
	blockedByModelReview
	blockedByDependency
	blockedByOutage
	blockedByMaxConcurrent
	blockedByQuota
)

// dispatchBlock returns those reasons of [State.sweepBlock] that also stop the sweep's cursor and its retries.
func (s *State) dispatchBlock(sw *sweep) sweepBlock {
	switch {
	case sw.State != sweeps.SweepRunning:
		return blockedByState
	case sw.policy.Dormant:
		return blockedAsDormant
	case s.haltReason != "":
		return blockedByHalt
	case len(sw.onTarget) > 0:
		return blockedByTarget
	case sw.isModelReviewDue():
		return blockedByModelReview
	case s.unfinishedDependency(sw) != nil:
		return blockedByDependency
	}
	return sweepNotBlocked
}

// sweepBlock returns the first reason why the sweep may start no trial now.
func (s *State) sweepBlock(now time.Time, sw *sweep) sweepBlock {
	switch block := s.dispatchBlock(sw); {
	case block != sweepNotBlocked:
		return block
	case now.Before(sw.Outage.NextTry):
		return blockedByOutage
	case sw.isAtMaxConcurrent():
		return blockedByMaxConcurrent
	case s.quotaBlockReason(sw) != "":
		return blockedByQuota
	}
	return sweepNotBlocked
}

// describeSweepBlock returns a sentence; empty if the sweep is not blocked.
func (s *State) describeSweepBlock(now time.Time, sw *sweep) string {
	switch s.sweepBlock(now, sw) {
	case blockedByState:
		return sw.describeState()
	case blockedAsDormant:
		return cmp.Or(sw.policy.UnreadableReason,
			fmt.Sprintf("the sweep is suspended while `swath run` runs another sweep in this home directory; hint: `swath resume %s` resumes it", sw.Name))
	case blockedByHalt:
		return s.haltReason
	case blockedByTarget:
		return "a running trial has reached the target; more trials start only if it diverges or fails"
	case blockedByModelReview:
		return "trials have shared a model, and the coordinator is checking which of them must train again"
	case blockedByDependency:
		other := s.unfinishedDependency(sw)
		text := fmt.Sprintf("the sweep starts when sweep %s has ended (after)", other.Name)
		if other.State == sweeps.SweepPaused {
			text += fmt.Sprintf(", but that sweep is paused; hint: `swath status %s` says why; resume or cancel it", other.Name)
		}
		return text
	case blockedByOutage:
		return sw.Outage.Explain(sw.Name, now)
	case blockedByMaxConcurrent:
		return fmt.Sprintf("the sweep has %s on workers, and max_concurrent_trials is %d, so it waits until one has ended",
			plural.Count(len(sw.running), "trial"), sw.policy.MaxConcurrentTrials)
	case blockedByQuota:
		return s.quotaBlockReason(sw)
	default:
		return ""
	}
}

// workerBlock is why a sweep avoids a worker.
type workerBlock int

const (
	workerNotBlocked workerBlock = iota
	blockedByExclusion
	blockedBySuspension
	blockedByFailedStarts
	blockedByPreparation
	blockedByDriver
	blockedByTimedTrial
	blockedByRivalOnHost
)

// workerBlock returns the first reason why the worker must not get trials of the sweep for now.
func (s *State) workerBlock(sw *sweep, w *worker) workerBlock {
	switch {
	case sw.excludes(w):
		return blockedByExclusion
	case sw.isSuspended(w):
		return blockedBySuspension
	case s.avoidsAfterStartFailures(sw, w):
		return blockedByFailedStarts
	case w.holdsGPUWhilePreparing(sw, nil):
		return blockedByPreparation
	case s.wouldFallBackToCPU(sw, w):
		return blockedByDriver
	case w.runsTimedTrial(sw):
		return blockedByTimedTrial
	case w.hostRunsRivalTrial(sw):
		return blockedByRivalOnHost
	}
	return workerNotBlocked
}

// isUnfit reports whether the sweep avoids the worker for another reason than a trial that it runs there.
func (s *State) isUnfit(sw *sweep, w *worker) bool {
	block := s.workerBlock(sw, w)
	return block != workerNotBlocked && block != blockedByTimedTrial && block != blockedByRivalOnHost
}

// followsFailures reports whether trials of the sweep have failed on the worker.
func (b workerBlock) followsFailures() bool {
	return b == blockedByExclusion || b == blockedBySuspension || b == blockedByFailedStarts
}

// describe returns a sentence; empty if the worker is not blocked.
func (b workerBlock) describe(sw *sweep, w *worker) string {
	switch b {
	case blockedByExclusion:
		return sw.describeExclusion(w)
	case blockedBySuspension:
		return sw.describeSuspension(w)
	case blockedByFailedStarts:
		return sw.describeStartFailure(w)
	case blockedByPreparation:
		return fmt.Sprintf("worker %s gets no more trials of this sweep until its first one there is ready to start", w.Name)
	case blockedByDriver:
		return fmt.Sprintf("worker %s gets no trials that could use a GPU, because its driver does not respond; "+
			"hint: repair the driver and restart the worker, or add resources: {gpus: 0} to the sweep file", w.Name)
	case blockedByTimedTrial:
		return fmt.Sprintf("worker %s runs one trial of this sweep at a time, because their time counts; hint: to run more, pass --slots", w.Name)
	case blockedByRivalOnHost:
		return fmt.Sprintf("worker %s runs one trial of this sweep at a time, because %s", w.Name, sw.WhyOnePerMachine())
	default:
		return ""
	}
}
