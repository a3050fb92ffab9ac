package dispatch

import (
	"time"

	"swath/sweeps"
)

// A sweep that reuses results has a window of trials ahead of its cursor. The dispatcher knows no
// store, so it computes the next trials and asks whether equal ones have finished in other sweeps
// (Lookup). The answer (LookupResult) comes before the first of them is assigned.

// reuseWindow has the trials that were looked up, from the cursor on.
type reuseWindow struct {
	trials       []candidate
	awaitsLookup bool // a Lookup is not answered yet
}

// candidate is the computed trial at an index of the plan.
type candidate struct {
	trial  sweeps.PlannedTrial
	err    error         // as of Plan.At
	origin *sweeps.Trial // an equal trial that finished; nil for none
}

// takeNextCandidate returns the candidate at the cursor and takes it out of the window; false if it is not known yet.
func (s *State) takeNextCandidate(sw *sweep) (candidate, bool) {
	if sw.policy.Searches {
		return s.takeOrRequestProposal(sw)
	}
	if !sw.Reuse {
		p, err := sw.plan.At(sw.Next)
		return candidate{trial: p, err: err}, true
	}
	window := &sw.window
	if len(window.trials) == 0 {
		s.fillReuseWindow(sw)
	}
	if window.awaitsLookup {
		return candidate{}, false
	}
	next := window.trials[0]
	window.trials = window.trials[1:]
	return next, true
}

// fillReuseWindow computes the next trials and asks for equal ones that finished. At least one index must be left.
func (s *State) fillReuseWindow(sw *sweep) {
	n := min(int64(max(s.cfg.LookAhead, 1)), sw.plan.Size()-sw.Next)
	sw.window.trials = make([]candidate, 0, n)
	ids := make([]sweeps.TrialID, 0, n)
	wanted := false
	for i := sw.Next; i < sw.Next+n; i++ {
		p, err := sw.plan.At(i)
		sw.window.trials = append(sw.window.trials, candidate{trial: p, err: err})
		if err != nil {
			p.ID = ""
		}
		ids = append(ids, p.ID)
		wanted = wanted || p.ID != ""
	}
	if wanted {
		sw.window.awaitsLookup = true
		s.send(Lookup{Sweep: sw.ID, First: sw.Next, IDs: ids})
	}
}

func (s *State) onLookupResult(now time.Time, e LookupResult) {
	sw := s.sweeps[e.Sweep]
	if sw == nil || !sw.window.awaitsLookup || e.First != sw.Next || len(e.Origins) != len(sw.window.trials) {
		return // nobody asked, or the sweep has ended
	}
	sw.window.awaitsLookup = false
	for i, t := range e.Origins {
		if entry := &sw.window.trials[i]; t != nil && t.ID == entry.trial.ID { // else the answer is about the file before an edit
			entry.origin = t
		}
	}
	s.advanceCursor(now, sw)
	s.endIfDone(now, sw)
}
