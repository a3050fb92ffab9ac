package dispatch

import (
	"slices"

	"swath/sweeps"
)

// checkAllOrNone checks that all machines of an attempt are given it at once, and that they are told the same.
func (s *sim) checkAllOrNone(begun []Effect) {
	given := map[sweeps.AttemptRef][]Start{}
	for _, e := range begun {
		if start, is := e.(Start); is {
			given[start.Ref] = append(given[start.Ref], start)
		}
	}
	for ref, list := range given {
		asked := max(1, s.state.sweeps[ref.Sweep].policy.Resources.Machines)
		if len(list) != asked {
			s.failf("%v is given to %d workers, and asks for %d", ref, len(list), asked)
		}
		var on []sweeps.WorkerID
		for rank, start := range list {
			if on = append(on, start.Worker); (start.Group.Machines == 0) != (asked == 1) {
				s.failf("%v asks for %d machines, and is given to %s with %+v", ref, asked, start.Worker, start.Group)
				continue
			}
			if g := start.Group; asked > 1 && (g.Rank != rank || g.Machines != asked || g.Address != s.sim(list[0].Worker).Address || g.Address == "" || g.Port != list[0].Group.Port) {
				s.failf("%v is given to %s with %+v, and to %s with %+v", ref, start.Worker, g, list[0].Worker, list[0].Group)
			}
		}
		if slices.Sort(on); len(slices.Compact(on)) != asked {
			s.failf("%v is given to %v, and asks for %d machines", ref, on, asked)
		}
	}
}

// checkParts checks that when an attempt has ended on a machine, and the others cannot continue without it, they were told.
func (s *sim) checkParts() {
	for _, sw := range s.state.sweeps {
		for _, t := range sw.running {
			ends := slices.ContainsFunc(t.Machines, func(m sweeps.Machine) bool {
				return !m.Ended.IsZero() && (m.Worker == t.Worker || m.Outcome.Class != sweeps.ClassOK)
			})
			for _, m := range t.Machines {
				up := s.witness.up[m.Worker]
				if ends && m.Ended.IsZero() && up != 0 && s.witness.stopped[reported{latestAttemptRef(t), m.Worker, ""}] != up {
					s.failf("%v has ended on some of %+v, and %s was not told to stop", latestAttemptRef(t), t.Machines, m.Worker)
				}
			}
		}
	}
}
