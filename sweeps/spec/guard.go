package spec

import "swath/sweeps/search"

// Guard reports whether a rule compares trials with each other, and if so, whether it spares those that can still catch up.
func Guard(rule EarlyStop) (applies, isOn bool) {
	h, isHyperband := rule.(search.Hyperband)
	m, isMedian := rule.(search.Median)
	return isHyperband || isMedian, h.Guard || m.Guard
}

// RemoveDefaultGuard turns off the pruner's guard unless the file asks for it, and reports whether it has.
func (s *Spec) RemoveDefaultGuard() bool {
	if applies, _ := Guard(s.EarlyTerminate); !applies {
		return false
	}
	if stated := mappingValue(flowStyleCopy(topLevelValues(s.source)["early_terminate"]), "guard"); stated != nil && !isNull(stated) {
		return false
	}
	switch rule := s.EarlyTerminate.(type) {
	case search.Hyperband:
		rule.Guard = false
		s.EarlyTerminate = rule
	case search.Median:
		rule.Guard = false
		s.EarlyTerminate = rule
	}
	return true
}
