package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// streak is a sweep's failures in a row in one place: on a worker, or on one of its GPUs.
type streak struct {
	worker *worker
	gpu    *sweeps.GPUFault // as it would be recorded; nil if the place is the whole worker
	needs  sweeps.Resources // of the last trial, on a GPU

	startedAt    time.Time // when the first failed attempt started
	failures     int
	lastError    string
	hasWorked    bool // a trial finished in the place before the streak began
	hasMetrics   bool // a trial reported a metric before it failed
	mayBeSmaller bool // a trial ran out of time or memory

	// trials have failed since the last experiment. During an experiment, they are the ones that run again.
	trials        []*sweeps.Trial
	earlierTrials []*sweeps.Trial // of the experiments that have ended
	suspended     bool
	reproductions int // in how many healthy places the current experiment's trials have failed
	proofs        int // trials of the experiments that have finished elsewhere
}

// maxStreakTrials is how many trials of a streak are remembered. Without a bound, it would grow forever if nothing finishes anywhere.
const maxStreakTrials = 100

// appendTrials adds to a list the trials that it lacks, and drops the oldest ones beyond maxStreakTrials.
func appendTrials(list []*sweeps.Trial, trials ...*sweeps.Trial) []*sweeps.Trial {
	for _, t := range trials {
		if !slices.Contains(list, t) {
			list = append(list[max(0, len(list)+1-maxStreakTrials):], t)
		}
	}
	return list
}

// addFailure adds a trial's latest attempt. Repeated failures of one trial say nothing more about the place.
func (st *streak) addFailure(t *sweeps.Trial) {
	if st.failures == 0 {
		st.startedAt = t.Started
	}
	st.failures++
	st.lastError = t.Outcome.Describe()
	st.hasMetrics = st.hasMetrics || len(t.Metrics) > 0
	st.mayBeSmaller = st.mayBeSmaller || exceededLimit(t)
	st.trials = appendTrials(st.trials, t)
}

// exceededLimit reports whether the trial's latest attempt ran out of time or memory.
func exceededLimit(t *sweeps.Trial) bool {
	return t.Outcome.Class == sweeps.ClassTimeout || t.Outcome.Class == sweeps.ClassOOM
}

// placeHealth has how a sweep's trials ended in the places of one kind: workers, or GPUs.
type placeHealth struct {
	streaks []*streak // of the places whose latest attempt failed
	// sporadicFailures counts the failures in places that finished another trial afterwards, except for the trials' own errors.
	finishedTrials, sporadicFailures int
	completeTrials                   int            // the finished trials that were not stopped early
	refutations                      int            // experiments whose trials failed elsewhere too
	ownErrors                        map[string]int // by sweeps.ErrorKind: how many of them reproduced it
}

// findStreak returns the streak that matches; nil if there is none.
func (h *placeHealth) findStreak(matches func(*streak) bool) *streak {
	if i := slices.IndexFunc(h.streaks, matches); i >= 0 {
		return h.streaks[i]
	}
	return nil
}

// suspendThreshold is how many trials must fail in a place for an experiment. Let p be the rate of failures in places that also finish
// trials. Then n + 2n·p/(1-p) failures in a row are about as improbable as n are if one trial in six fails.
func (h *placeHealth) suspendThreshold(st *streak, n int) int {
	if st.hasFailedSelfCheck() {
		return 1
	}
	successes := h.finishedTrials
	if st.hasMetrics { // only complete trials end such a streak; see isConclusive
		successes = h.completeTrials
	}
	n += 2*n*h.sporadicFailures/max(successes, 1) + h.refutations
	for range h.ownErrors[sweeps.ErrorKind(st.lastError)] {
		n = min(n*ownErrorFactor, maxStreakTrials)
	}
	return min(n, maxStreakTrials)
}

// allStreaks returns a copy of the list of the sweep's streaks, those of GPUs first.
func (sw *sweep) allStreaks() []*streak { return slices.Concat(sw.gpus.streaks, sw.workers.streaks) }

// dropStreaks forgets some of the sweep's streaks, and ends their suspensions.
func (s *State) dropStreaks(sw *sweep, which func(*streak) bool) {
	for _, h := range []*placeHealth{&sw.gpus, &sw.workers} {
		for _, st := range h.streaks {
			if st.suspended && which(st) {
				s.release(sw, st)
			}
		}
		h.streaks = slices.DeleteFunc(h.streaks, which)
	}
}

// dropFromStreaks removes trials of the sweep from all streaks. They are rerun, so their earlier failures no longer count.
func (sw *sweep) dropFromStreaks(rerun map[int64]bool) {
	isRerun := func(t *sweeps.Trial) bool { return rerun[t.Index] }
	for _, st := range sw.allStreaks() {
		st.trials = slices.DeleteFunc(st.trials, isRerun)
		st.earlierTrials = slices.DeleteFunc(st.earlierTrials, isRerun)
	}
	for _, f := range sw.startFailures {
		f.trials = slices.DeleteFunc(f.trials, isRerun)
	}
}
