package spec

import "swath/sweeps/search"

// Guard reports whether a rule compares trials with each other, and if so, whether it spares those that can still catch up.
func Guard(rule EarlyStop) (applies, isOn bool) {
	h, isHyperband := rule.(search.Hyperband)
	m, isMedian := rule.(search.Median)
	return isHyperband || isMedian, h.Guard || m.Guard
}

// RemoveDefaultGuards turns off the guards that the file does not ask for, and reports whether it had any.
func (s *Spec) RemoveDefaultGuards() (removed bool) {
	isDefault := func(key string) bool {
		guard := mappingValue(flowStyleCopy(topLevelValues(s.source)[key]), "guard")
		return guard == nil || isNull(guard)
	}
	if _, isOn := Guard(s.EarlyTerminate); isOn && isDefault("early_terminate") {
		removed = true
		switch rule := s.EarlyTerminate.(type) {
		case search.Hyperband:
			rule.Guard = false
			s.EarlyTerminate = rule
		case search.Median:
			rule.Guard = false
			s.EarlyTerminate = rule
		}
	}
	if s.Budget != nil && s.Budget.Guard && isDefault("budget") {
		s.Budget.Guard, removed = false, true
	}
	return removed
}

// GuardNotes say by which rules the sweep gives up trials that are behind.
func (s *Spec) GuardNotes() (notes []string) {
	if applies, isOn := Guard(s.EarlyTerminate); isOn {
		notes = append(notes, "early_terminate has the guard, so it stops only trials that cannot catch up")
	} else if applies {
		notes = append(notes, "early_terminate has no guard, so it also stops trials that would catch up")
	}
	if s.Method == ASHA && s.Budget.Guard {
		notes = append(notes, "method asha has the guard, so it also trains some configurations to the end that begin badly")
	} else if s.Method == ASHA {
		notes = append(notes, "method asha has no guard, so it promotes only by the results of short runs")
	}
	return notes
}
