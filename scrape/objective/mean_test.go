package objective

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"swath/sweeps"
)

// The mean that is offered is the one that its entry records: that of the folds' last epochs, not that of all epochs.
func TestOfferedMeanIsThatOfTheFolds(t *testing.T) {
	var trials []Trial
	for i, folds := range [][]float64{{0.8, 0.8, 0.8}, {0.9, 0.6, 0.6}} {
		trial := Trial{Index: int64(i), RecordedValue: slices.Max(folds)}
		for fold, last := range folds {
			trial.Text += fmt.Sprintf("Fold %d/3\n", fold+1)
			for epoch := 1; epoch <= 6; epoch++ {
				trial.Text += fmt.Sprintf("Epoch %d/6 val_acc=%.4f\n", epoch, last*float64(epoch)/6)
			}
		}
		trials = append(trials, trial)
	}
	list := Candidates("val_acc", sweeps.Maximize, trials)
	if !slices.ContainsFunc(list, func(r sweeps.ObjectiveCandidate) bool { return r.Mean && r.Trial == 0 && math.Abs(r.Value-0.8) < 1e-9 }) {
		t.Errorf("the candidates are %+v, want the mean 0.8 of trial 0", list)
	}
}
