package dispatch

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

const sharedMemoryError = "RuntimeError: unable to write to file </torch_739_144_4>: No space left on device (28)"

func (l *gpuLab) trial(index int64) *sweeps.Trial {
	return l.trials[sweeps.TrialKey{Sweep: "s", Index: index}]
}

func isAmong(indices ...int64) func(Start) bool {
	return func(s Start) bool { return slices.Contains(indices, s.Ref.Index) }
}

func TestAnErrorThatRecursIsNotTransient(t *testing.T) {
	t.Parallel()
	for name, restarts := range map[string]bool{"plain": false, "with a restart": true} {
		l := newOneGPULab(t).failWhen(sharedMemoryError, isAmong(1, 4, 7, 10)).submit("s", "", 14, Policy{})
		l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Next > 6 })
		if restarts {
			l.restartCoordinator()
		}
		l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 10, Failed: 4})
		// Trial 7 crashes before a success has followed the second proof, and trial 1 also has the second chance of an ordinary error.
		for index, attempts := range map[int64]int{1: 3, 4: 2, 7: 2, 10: 1} {
			if trial := l.trial(index); trial.FailedTransiently() || trial.Attempt != attempts {
				t.Errorf("%s: trial %d has %+v after %d attempts, want a bad result after %d", name, index, trial.Outcome, trial.Attempt, attempts)
			}
		}
	}
}

func TestAnErrorThatHasPassedCountsOnlyAgainstTheConfigurationsInWhichItRecurs(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen(refusedError, isAmong(4, 7))
	l.failWhen(refusedError, func(s Start) bool { return s.Ref.Attempt == 1 && isAmong(1, 10)(s) }).submit("s", "", 14, Policy{})
	l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Next > 9 }).restartCoordinator()
	l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Next > 13 })
	if l.trial(10).State != sweeps.TrialFinished || l.trial(4).FailedTransiently() || l.trial(7).FailedTransiently() {
		t.Errorf("the trials 4, 7 and 10 have %+v, %+v and %+v", l.trial(4).Outcome, l.trial(7).Outcome, l.trial(10).Outcome)
	}
}

func TestFailuresWithoutASuccessInBetweenStayTransient(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failBetween(refusedError, 10*time.Minute, forever).submit("s", "", 60, Policy{}).advance()
	for _, trial := range l.trials {
		if trial.State == sweeps.TrialFailed && !trial.FailedTransiently() {
			t.Errorf("trial %d has %+v", trial.Index, trial.Outcome)
		}
	}
}

func TestAWaitTriesNewConfigurationsBeforeThePause(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen(sharedMemoryError, func(s Start) bool { return s.Ref.Index < 12 }).submit("s", "", 20, Policy{})
	l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 8, Failed: 12})
}

func TestAnOutageThatReturnsIsNoProof(t *testing.T) {
	t.Parallel()
	for _, trials := range []int64{11, 60} {
		l := newOneGPULab(t)
		var returnedAt time.Time
		l.failWhen(refusedError, func(s Start) bool {
			if s.Ref.Attempt > 1 && returnedAt.IsZero() {
				returnedAt = l.now
			}
			return s.Ref.Attempt == 1 && isAmong(3, 4, 5)(s) || l.now.Sub(returnedAt) < 4*time.Minute
		})
		l.submit("s", "", int(trials), Policy{}).advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: trials})
	}
}

func TestAnotherCrashIsNoProofOfARecurrence(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen("KeyError: 3", func(s Start) bool { return s.Ref.Index == 1 && s.Ref.Attempt == 1 })
	l.failWhen(refusedError, func(s Start) bool { return s.Ref.Index == 1 && s.Ref.Attempt > 1 }).submit("s", "", 4, Policy{}).advance()
	if trial := l.trial(1); trial.Attempt != 2 || trial.Outcome.Has(sweeps.CauseRecurring) {
		t.Errorf("the trial has %+v after %d attempts", trial.Outcome, trial.Attempt)
	}
}

func TestASearchRepeatsNoConfigurationThatItHasProposedAgain(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen(sharedMemoryError, isAmong(1, 2))
	values := []float64{1, 2, 2, 3, 4, 5}
	l.propose = func() sweeps.Params { return sweeps.Params{"x": values[l.sweeps["s"].Next]} }
	l.submit("s", "", len(values), Policy{Searches: true}).advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Next == 6 })
	if first, second := l.trial(1), l.trial(2); first.Attempt != 1 || second.Attempt != 2 || second.FailedTransiently() {
		t.Errorf("the twins have %d and %d attempts, and the second has %+v", first.Attempt, second.Attempt, second.Outcome)
	}
}

// A search proposes configurations again during an outage. They all get their retry, even if the outage returns first.
func TestTwinsFinishAfterAnOutageThatReturns(t *testing.T) {
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		for twin := int64(9); twin <= 16; twin++ {
			l, firstFailing := newOneGPULab(t), int64(4)
			l.failWhen(refusedError, func(s Start) bool { return s.Ref.Index >= firstFailing })
			l.propose = func() sweeps.Params {
				if next := l.sweeps["s"].Next; next != twin {
					return sweeps.Params{"x": next}
				}
				return sweeps.Params{"x": int64(8)}
			}
			l.submit("s", "", 20, Policy{Searches: true}).advanceUntil(isWaiting)
			firstFailing = 8
			l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Finished == 8 && isWaiting(sw) })
			if restarts {
				l.restartCoordinator()
			}
			firstFailing = 20
			if sw := l.advance().sweeps["s"]; sw.Finished != 20 {
				t.Errorf("with trial %d as the twin of 8, and %v for a restart, the sweep has %+v", twin, restarts, sw.Counts)
			}
		}
	}
}
