package dispatch

import (
	"bytes"
	"slices"
	"time"

	"swath/sweeps"
)

// An error may look transient, and yet depend on the configuration: PyTorch reports a batch that is too large for the shared memory as a full
// disk. So evidence outranks the text. As soon as a later trial has finished, the crashed one runs again. If it fails again, it has
// [sweeps.CauseRecurring], which makes it a bad result for the search.

// errorDependsOnConfiguration reports whether an attempt's error only looks transient. That is shown by an earlier such crash of its configuration,
// after which another trial has started and finished. Once an error has recurred in several configurations and passed in none, a first crash is enough.
func (sw *sweep) errorDependsOnConfiguration(t *sweeps.Trial, out sweeps.Outcome) bool {
	if t.Started.IsZero() || !out.IsTransient() {
		return false
	}
	precedesSuccess := func(ended time.Time) bool { return ended.Before(sw.Recovery.LastGoodStart) }
	// Retries that have failed since the last success may have met a new outage, so they say nothing about other trials.
	proofs := slices.DeleteFunc(sw.crashedTrialsLike(out.Message), func(other *sweeps.Trial) bool { return !precedesSuccess(other.Ended) })
	isKnown := len(proofs) >= requiredProofs && !sw.hasErrorPassed(out.Message)
	isRecurrence := func(a sweeps.PastAttempt) bool { return a.Outcome.LooksTransient() && precedesSuccess(a.Ended) }
	return isKnown || slices.ContainsFunc(sw.crashesOfConfiguration(t), isRecurrence)
}

// crashesOfConfiguration returns the earlier crashes of a trial, and those of its twins.
func (sw *sweep) crashesOfConfiguration(t *sweeps.Trial) []sweeps.PastAttempt {
	attempts := t.EarlierCrashes()
	for _, c := range sw.crashes {
		if sw.isTransientTwin(c, t) {
			attempts = append(attempts, sweeps.PastAttempt{Ended: c.trial.Ended, Outcome: c.trial.Outcome})
		}
	}
	return attempts
}

// isTransientTwin reports whether t repeats a crashed trial, because a search proposes a configuration again after a transient error.
func (sw *sweep) isTransientTwin(c crash, t *sweeps.Trial) bool {
	return sw.policy.Searches && c.kind == transientKind && c.trial.Index < t.Index && bytes.Equal(c.trial.Params.JSON(), t.Params.JSON())
}

func (sw *sweep) forgetTransientTwins(t *sweeps.Trial) {
	sw.crashes = slices.DeleteFunc(sw.crashes, func(c crash) bool { return sw.isTransientTwin(c, t) })
}

func (sw *sweep) hasErrorPassed(message string) bool {
	return slices.Contains(sw.Recovery.PassedErrors, sweeps.ErrorKind(message))
}

// recordPassedErrors remembers the transient errors that the configuration of a finished trial has had. Crashes in which they have recurred may pass too.
func (sw *sweep) recordPassedErrors(t *sweeps.Trial) {
	for _, a := range sw.crashesOfConfiguration(t) {
		if a.Outcome.LooksTransient() && !sw.hasErrorPassed(a.Outcome.Message) {
			latest := sw.Recovery.PassedErrors[max(0, len(sw.Recovery.PassedErrors)+1-maxFailedProbes):]
			sw.Recovery.PassedErrors = append(slices.Clip(latest), sweeps.ErrorKind(a.Outcome.Message))
			sw.lastError.message = ""
			for i, c := range sw.crashes {
				if c.trial.Outcome.Has(sweeps.CauseRecurring) {
					sw.crashes[i].kind = sw.errorKindOf(c.trial.Outcome)
				}
			}
		}
	}
}

// retestTransientCrashes retries the transient crashes after which another trial has started and finished. A search needs that evidence
// even if the user has set retries.
func (s *State) retestTransientCrashes(sw *sweep) {
	if sw.policy.SkipsSecondChances && !sw.policy.Searches {
		return
	}
	for _, c := range slices.Backward(sw.crashes) {
		t := c.trial
		isUntested := c.kind == transientKind && !t.Outcome.Has(sweeps.CauseRecurring) && !t.Outcome.NamesRetry
		if t.State != sweeps.TrialFailed || !isUntested || !t.Ended.Before(sw.Recovery.LastGoodStart) {
			continue
		}
		mayBePlaceFault := slices.ContainsFunc(sw.allStreaks(), func(st *streak) bool { return slices.Contains(st.trials, t) })
		if !mayBePlaceFault && !sw.isRepeated(c) {
			s.retryCrash(sw, t)
		}
	}
}

// isRepeated reports whether a crashed trial has a twin that runs, or has crashed too.
func (sw *sweep) isRepeated(c crash) bool {
	for _, t := range sw.running {
		if sw.isTransientTwin(c, t) {
			return true
		}
	}
	return slices.ContainsFunc(sw.crashes, func(other crash) bool { return sw.isTransientTwin(c, other.trial) })
}
