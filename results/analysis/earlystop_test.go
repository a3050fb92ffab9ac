package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func stoppingFile(t *testing.T, keys string) *spec.Spec {
	t.Helper()
	file, err := spec.Parse([]byte("program: a\nmetric: {name: acc, goal: maximize}\n"+keys), "f.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// addTrial appends a finished trial that trained for a minute per step.
func addTrial(rows []results.Row, params sweeps.Params, acc float64, steps int64, class sweeps.Class) []results.Row {
	values := map[string]float64{"acc": acc}
	return append(rows, results.Row{
		Index: int64(len(rows)), State: sweeps.TrialFinished, Class: class, Params: params, Metrics: values, Best: values, LastStep: steps,
		Duration: time.Duration(steps) * time.Minute,
	})
}

func TestBaselineInTheSummary(t *testing.T) {
	for _, c := range []struct {
		keys     string
		baseline sweeps.Params
		acc      float64
		gain     float64
		want     string
	}{
		{"baseline: {lr: 9}", sweeps.Params{"lr": int64(9)}, 0.5, 0.25, "The winner has acc 0.75 and the baseline (trial 0) has 0.5, but the best of 3 configurations may be ahead by luck."},
		{"baseline: {lr: 9}", sweeps.Params{"lr": int64(9)}, 0.75, 0, "No configuration beat the baseline (trial 0, acc 0.75)."},
		{"baseline: defaults", sweeps.Params{}, 0.9, 0, "The best configuration is the baseline, with the highest acc 0.9"},
	} {
		rows := addTrial(nil, c.baseline, c.acc, 1, sweeps.ClassOK)
		for lr, acc := range []float64{0.75, 0.25} {
			rows = addTrial(rows, sweeps.Params{"lr": int64(lr + 1)}, acc, 1, sweeps.ClassOK)
		}
		got := Conclude(stoppingFile(t, "method: grid\nparameters: {lr: {values: [1, 2]}}\n"+c.keys), rows)
		if b := got.Baseline; !strings.Contains(got.Answer, c.want) || !slices.Equal(b.Trials, []int64{0}) || float64(b.Gain) != c.gain {
			t.Errorf("%s: %+v in %q, want %q", c.keys, b, got.Answer, c.want)
		}
		for _, e := range got.Effects {
			if len(c.baseline) == 0 && len(e.Levels) != 2 {
				t.Errorf("the script's unknown default is a value in %+v", e)
			}
		}
	}
}

// Six trials of 10 steps, of which the last four were stopped at step 2.
func TestSummaryOfEarlyStopping(t *testing.T) {
	var rows []results.Row
	for i, acc := range []float64{0.9, 0.8, 0.4, 0.4, 0.4, 0.4} {
		steps, class := int64(10), sweeps.ClassOK
		if i >= 2 {
			steps, class = 2, sweeps.ClassStopped
		}
		rows = addTrial(rows, sweeps.Params{"lr": float64(i) / 10}, acc, steps, class)
	}
	for _, method := range []string{"random", "bayes"} {
		file := stoppingFile(t, "method: "+method+"\nparameters: {lr: {min: 0.0, max: 1.0}}\nearly_terminate: {type: asha, min_iter: 2}")
		for early, warns := range map[float64]bool{0.1: true, 0.45: false, 0.6: false} {
			c := Conclude(file, rows)
			if c.CommonStepColumn() != "acc.at(2)" {
				t.Fatalf("%s: the early values are %q", method, c.CommonStepColumn())
			}
			c.CompareAtCommonStep(map[int64]float64{0: early, 1: 0.5, 2: 0.4, 3: 0.4, 4: 0.4, 5: 0.4})
			if strings.Contains(c.Answer, "trial 0 ranked 6 of 6 at step 2, but is the best at the end") != warns || (c.EarlyRankWarning != "") != warns {
				t.Errorf("%s, with %v at step 2: %s", method, early, c.Answer)
			}
			if math.Abs(c.Savings.Share-32.0/60) > 1e-9 || !strings.Contains(c.Answer, "Early stopping saved about 53% of the training (32 minutes of trial time).") {
				t.Errorf("%s: %+v in %q", method, c.Savings, c.Answer)
			}
		}
	}
}

func TestSummaryOfSuccessiveHalving(t *testing.T) {
	file := stoppingFile(t, "method: asha\nbudget: epochs\nparameters: {lr: {min: 0.0, max: 1.0}, epochs: {values: [1, 10]}}")
	for final, warns := range map[float64]bool{0.95: true, 0.7: false} {
		var rows []results.Row
		for i := range 6 {
			rows = addTrial(rows, sweeps.Params{"lr": float64(i) / 10, "epochs": int64(1)}, float64(i)/10, 1, sweeps.ClassOK)
		}
		rows = addTrial(rows, sweeps.Params{"lr": 0.5, "epochs": int64(10)}, 0.8, 10, sweeps.ClassOK)
		rows = addTrial(rows, sweeps.Params{"lr": 0.1, "epochs": int64(10)}, final, 10, sweeps.ClassOK)
		answer := Conclude(file, rows).Answer
		if strings.Contains(answer, "trial 7 ranked 5 of 6 at epochs 1") != warns || !strings.Contains(answer, "Successive halving saved at least 56% of the training") {
			t.Errorf("with %v at the end: %s", final, answer)
		}
	}
}

func TestSavingIfOnlySomeTrialsHaveALength(t *testing.T) {
	rows := []results.Row{finishedRow(0.8, "x", int64(1)), finishedRow(0.1, "x", int64(2)), finishedRow(0.9, "x", int64(1), "epochs", int64(12)), finishedRow(0.1, "x", int64(3), "epochs", int64(12))}
	for i, reached := range []int64{6, 3, 12, 1} {
		if rows[i].LastStep = reached; i%2 == 1 {
			rows[i].Class = sweeps.ClassStopped
		}
	}
	saved := conclusionOf(t, "method: grid\nearly_terminate: {type: median}\n", rows).Savings
	if want := 14.0 / 36; saved == nil || math.Abs(saved.Share-want) > 1e-9 {
		t.Errorf("saved %+v, want a share of %g", saved, want)
	}
}
