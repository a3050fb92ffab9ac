package dispatch

import (
	"slices"

	"swath/sweeps"
)

// recordWarnings records the warnings that a worker sent with an outcome. One of them may be only in its hint.
func (s *State) recordWarnings(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) {
	var list sweeps.Warnings
	if out.Resumption != nil {
		list = out.Resumption.Warnings
	}
	if out.OK() && t.Index < sweeps.SampledTrials && sw.Warnings.Has(sweeps.WarnSavedModel) {
		// The latest note rests on the most trials, which may show that a file is only a cache.
		sw.Warnings = sw.Warnings.WithoutKind(sweeps.WarnSavedModel)
		s.markDirty(sw)
	}
	for _, w := range slices.Concat(list, out.Hint.Warnings(t.Index)) {
		if w.Kind == sweeps.WarnEditIgnored || w.Kind == sweeps.WarnEditApplied { // the latest one describes the whole sweep
			sw.Warnings = append(sw.Warnings.WithoutKind(w.Kind), w)
			s.markDirty(sw)
			continue
		}
		s.warn(sw, t, w)
	}
}

func (s *State) warn(sw *sweep, t *sweeps.Trial, w sweeps.Warning) {
	w.Trial = t.Index
	if sw.Warnings.Add(w) {
		s.markDirty(sw)
	}
}

// clearWarnings withdraws the warnings of a trial that a remedy clears.
func (s *State) clearWarnings(sw *sweep, t *sweeps.Trial, by sweeps.Remedy) {
	if sw.ClearWarnings(t.Index, by) {
		s.markDirty(sw)
	}
}

// withdrawWarning removes a trial's warning of one kind, whose cause is gone.
func (s *State) withdrawWarning(sw *sweep, t *sweeps.Trial, kind sweeps.WarningKind) {
	if sw.Warnings.Remove(t.Index, func(k sweeps.WarningKind) bool { return k == kind }) {
		s.markDirty(sw)
	}
}
