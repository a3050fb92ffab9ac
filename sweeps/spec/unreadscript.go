package spec

import (
	"slices"
	"strings"

	"swath/sweeps"
)

// UnreadScriptWarnings returns the warnings for a new sweep whose submitter has not read the script.
func (s *Spec) UnreadScriptWarnings() (list sweeps.Warnings) {
	if s.Trainer != "" {
		return nil
	}
	varied, pinned := s.OwnSeeds()
	settleAddsSeed := s.Settle != nil && len(varied)+len(pinned) == 0
	addsSeeds := s.Repeat > 1 || settleAddsSeed
	namesSeed := slices.ContainsFunc(s.Command, func(word string) bool {
		return strings.Contains(word, "${seed") || strings.Contains(word, "SWATH_SEED")
	})
	if addsSeeds && !namesSeed {
		list.Add(sweeps.NewWarning(sweeps.WarnUnreadScript, "the seeds of repeat and settle are unchecked, because swath has not read the script; "+
			"hint: unless the script takes the parameter seed, pass ${seed} in command, or repeated trials all have the same seed"))
	}
	if text := s.UncheckedBaselineWarning(); text != "" {
		list.Add(sweeps.NewWarning(sweeps.WarnUnreadScript, text))
	}
	return list
}

// UncheckedBaselineWarning returns the warning for a baseline that relies on defaults which nobody has read, or "".
func (s *Spec) UncheckedBaselineWarning() string {
	if s.Baseline == nil || len(s.Baseline.omittedNames) == 0 {
		return ""
	}
	return "the defaults of the baseline are unchecked, because swath has not read them from the script; " +
		"hint: to show them in the results, give the baseline values for " + strings.Join(s.Baseline.omittedNames, ", ")
}
