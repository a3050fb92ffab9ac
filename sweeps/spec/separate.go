package spec

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/suggest"
	"swath/sweeps"
)

// ParseWithSeparate is like [ParseSweep], but gives role: separate to the named parameters and to the changed constants. The result is only for
// ranking trials that exist. So the roles are set after the checks, which refuse those that the method or the baseline could not
// have run.
func ParseWithSeparate(sw *sweeps.Sweep, names []string) (*Spec, error) {
	s, err := ParseSweep(sw)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		at := slices.IndexFunc(s.Space.params, func(p *param) bool { return p.zipMembers == nil && p.name() == name })
		if at < 0 {
			var known []string
			for _, p := range s.Space.Parameters() {
				known = append(known, p.Name)
			}
			return nil, fmt.Errorf("%w: the sweep file has no parameter %q%s\nhint: its parameters are [%s]",
				sweeps.ErrInvalid, name, suggest.DidYouMean(name, known), strings.Join(known, ", "))
		}
		p := s.Space.params[at]
		if p.isChosenByMethod() && p.isRealValued() && s.Trainer != ImportedTrainer {
			return nil, fmt.Errorf("%w: %q is a continuous range, so each configuration has its own value\nhint: name a parameter that has a few values", sweeps.ErrInvalid, name)
		}
		p.role = Separate
	}
	for _, p := range s.Space.params {
		if slices.Contains(s.ChangedConstants.Names, p.name()) {
			p.role = Separate
		}
	}
	if b := s.Baseline; b != nil {
		b.omittedNames = slices.DeleteFunc(b.omittedNames, func(name string) bool {
			r := s.RoleOf(name)
			return r.Role == Separate && r.Stated
		})
	}
	return s, nil
}
