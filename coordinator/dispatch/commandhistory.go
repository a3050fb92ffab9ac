package dispatch

import (
	"time"

	"swath/sweeps"
)

// RecordCommand adds an event that has just been applied to its sweep's [sweeps.CommandHistory], if a rule needs it there.
func (s *State) RecordCommand(at time.Time, id sweeps.SweepID, ev Event, isByUser bool) {
	record := s.dirtySweeps[id]
	if sw := s.sweeps[id]; sw != nil {
		record = sw.Sweep
	}
	if record == nil { // the sweep has ended, and the command has changed nothing
		return
	}
	requestsVersion := isByUser
	switch e := ev.(type) {
	case Resume:
	case Rerun:
		if len(e.NewTrials) == 0 {
			record.Commands.Reruns.Add(at)
		}
	case Discard:
		requestsVersion = false
		if !e.Undo {
			record.Commands.AddDiscard(at, e.indices())
		}
	default:
		return
	}
	if requestsVersion {
		record.Commands.VersionRequests.Add(at)
	}
	s.dirtySweeps[id] = record
}

func (e Discard) indices() (list []int64) {
	for _, m := range e.Updates {
		list = append(list, m.Ref.Index)
	}
	return list
}
