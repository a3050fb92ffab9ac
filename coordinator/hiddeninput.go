package coordinator

import (
	"slices"

	"swath/sweeps"
)

// withoutRefutedHiddenInput drops the suspicion that outputs hides an input, once a trial has saved a counterpart of the hidden model. Workers
// check each of the first trials, so that is a trial which has stored outputs without raising the suspicion.
func withoutRefutedHiddenInput(store Store, sw *sweeps.Sweep, list sweeps.Warnings) sweeps.Warnings {
	if !list.Has(sweeps.WarnHiddenInput) {
		return list
	}
	var doubted []int64
	for _, w := range list {
		if w.Kind == sweeps.WarnHiddenInput || w.Kind == sweeps.WarnNotPrivate || w.Kind == sweeps.WarnOutput { // the other two replace the check
			doubted = append(append(doubted, w.Trial), w.Others...)
		}
	}
	isRefuted := false
	err := store.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
		if t.Index >= sweeps.SampledTrials {
			return false
		}
		isRefuted = t.State == sweeps.TrialFinished && t.Outcome.OK() && len(t.Checkpoints) > 0 && !slices.Contains(doubted, t.Index)
		return !isRefuted
	})
	if err != nil || !isRefuted {
		return list
	}
	return list.WithoutKind(sweeps.WarnHiddenInput)
}
