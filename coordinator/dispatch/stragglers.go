package dispatch

import (
	"time"

	"swath/sweeps"
)

// A straggler is a trial that has run twice as long as the longest finished trial of its sweep. Nothing tells when it will end, so no slot
// stays idle for a retry that waits for it. Every Tick looks for stragglers again.

func (s *State) hasStraggler(now time.Time, w *worker) bool {
	for _, t := range w.running {
		if longest := s.sweeps[t.Sweep].longestTrial; longest > 0 && t.Duration(now)/2 >= longest {
			return true
		}
	}
	return false
}

// waitsForStragglers reports whether a retry needs a worker or a GPU to itself, and a straggler may be in its way on every suitable worker.
func (s *State) waitsForStragglers(now time.Time, sw *sweep, t *sweeps.Trial) bool {
	if !t.Alone && !sw.waiting.wholeGPU[t.Index] {
		return false
	}
	r := s.indexedRequest(sw, sw.requestedResources(t))
	mayStartSoon := func(w *worker) bool { return !s.hasStraggler(now, w) || (!t.Alone && w.fitsNow(r)) }
	return r.suitableWorkers.Len() > 0 && r.suitableWorkers.firstMatch(mayStartSoon) == nil
}

// postponeRetry lets the other trials of a sweep whose requests vary overtake a retry for a while.
func (s *State) postponeRetry(now time.Time, sw *sweep, t *sweeps.Trial) {
	sw.waiting.remove(t)
	t.NotBefore = now.Add(s.cfg.tickInterval())
	sw.waiting.push(t)
	s.dirtyTrials[t.TrialKey] = t
}
