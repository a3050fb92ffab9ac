package spec

import (
	"maps"
	"slices"

	"swath/sweeps"
	"swath/sweeps/search"
)

// PlannedLength returns how long a trial with these parameters is to train. Rules that judge a trial by the curves of complete ones need it.
func (s *Spec) PlannedLength(params sweeps.Params) sweeps.PlannedLength {
	names := append(slices.Collect(maps.Keys(search.LengthParameters(params))), s.Continue)
	if s.Budget != nil {
		names = append(names, s.Budget.Parameter)
	}
	length := sweeps.PlannedLength{}
	for _, name := range names {
		value, _ := params.Get(name)
		if n := asNumber(value); n > 0 { // max_steps: -1 sets no limit
			length[name] = n
		}
	}
	return length
}
