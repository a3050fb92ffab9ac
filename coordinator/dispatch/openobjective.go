package dispatch

import (
	"time"

	"swath/sweeps"
)

// A sweep with Policy.ChoosesObjective asks for its objective whenever its trials have changed (ChooseObjective). A choice arrives as an Edit.
// The sweep neither ends nor pauses for its objective before ObjectiveAnswer follows. The question is only in memory: after a crash it is asked again.

// ChooseObjective asks for an edit that names the objective of a sweep, if its trials suggest one. ObjectiveAnswer answers.
type ChooseObjective struct {
	Sweep    sweeps.SweepID
	Question int64
}

// To implements Effect.
func (ChooseObjective) To() sweeps.WorkerID { return "" }

// ObjectiveAnswer says that a ChooseObjective has been handled, with or without an edit.
type ObjectiveAnswer struct {
	Sweep    sweeps.SweepID
	Question int64
}

func (ObjectiveAnswer) event() {}

// objectiveQuestion is the latest ChooseObjective of a sweep.
type objectiveQuestion struct {
	number int64         // 0 once it is answered
	counts sweeps.Counts // of the sweep when it was asked
	// defersPause says that a search has run out of trials while it waits for the answer.
	defersPause bool
}

// awaitsObjectiveAnswer reports whether a sweep must wait for the answer about its objective, and asks for it.
func (s *State) awaitsObjectiveAnswer(sw *sweep) bool {
	q := &sw.objectiveQuestion
	hasGivenUp := q.counts.Finished >= sweeps.MaxTrialsForObjective && !sw.policy.AwaitsObjective
	switch {
	case q.number != 0:
		return true
	case !sw.policy.ChoosesObjective, q.counts == sw.Counts, hasGivenUp:
		return false
	case sw.Counts.Finished == 0:
		q.counts = sw.Counts
		return false
	case sw.policy.Dormant: // the coordinator that continues the sweep asks
		return sw.State != sweeps.SweepCancelling
	}
	s.lastQuestion++
	*q = objectiveQuestion{number: s.lastQuestion, counts: sw.Counts}
	s.send(ChooseObjective{Sweep: sw.ID, Question: q.number})
	return true
}

func (s *State) onObjectiveAnswer(now time.Time, e ObjectiveAnswer) {
	sw := s.sweeps[e.Sweep]
	if sw == nil || sw.objectiveQuestion.number != e.Question {
		return // the sweep was removed, or the state was loaded again
	}
	sw.objectiveQuestion.number = 0
	if sw.objectiveQuestion.defersPause {
		sw.objectiveQuestion.defersPause = false
		sw.proposal = proposal{} // without an objective, the next proposal pauses the search
		s.nothingToAssign = false
	}
	s.endIfDone(now, sw)
}
