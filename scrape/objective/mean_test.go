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

// The title of these folds is not recognized, so the mean of the line that each epoch prints would be that of all epochs.
func TestOnlyTheMeanOfTheFoldsResultsIsOffered(t *testing.T) {
	const classes = "class 0: acc 0.5, correct 6/12\nclass 1: acc 0.75, correct 9/12\n"
	var trials []Trial
	for i, c := range []struct {
		curve   float64
		results []float64
	}{{0.04, []float64{0.2, 0.12, 0.4}}, {0.3, []float64{0.2, 0.2, 0.16}}, {0.1, []float64{0.5, 0.5, 0.12}}} {
		trial := Trial{Index: int64(i), RecordedValue: c.curve, Restarts: true}
		for fold, result := range c.results {
			trial.Text += fmt.Sprintf("Training Fold %d!\n", fold)
			for epoch, value := range []float64{0.9 - 0.3*float64(i), c.curve, 0.9 - 0.3*float64(i)} {
				trial.Text += fmt.Sprintf("Epoch: %d, train_loss: 0.5\n%sVal Set, val_loss: 0.6, val_error: %.4f\n%[2]s", epoch, classes, value)
			}
			trial.Text += fmt.Sprintf("Val error: %.4f, ROC AUC: 0.86\nTest error: 0.4000, ROC AUC: 0.7\n%s", result, classes)
		}
		trials = append(trials, trial)
	}
	list := Candidates("val_error", sweeps.Minimize, trials)
	means := slices.DeleteFunc(slices.Clone(list), func(r sweeps.ObjectiveCandidate) bool { return !r.Mean })
	if len(means) != 1 || means[0].Read != "Val error: {}" || means[0].Trial != 1 || math.Abs(means[0].Value-0.56/3) > 1e-9 {
		t.Errorf("the candidates are %+v, want one mean, 0.187 of trial 1", list)
	}
}
