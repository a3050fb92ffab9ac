package search

import (
	"testing"

	"swath/internal/testutil"
)

// When learning curves cross, early stopping loses accuracy, and the guard wins most of it back. Single searches vary, so this
// compares medians. The result depends only on the seeds. Without the guard, asha ends about 0.04 behind, and takes too long to run here.
func TestGuardOnCrossingCurves(t *testing.T) {
	testutil.E2E(t)
	accuracy := map[string]float64{}
	for _, method := range []string{"bayes-full", "bayes-stop", "bayes-guard", "asha-guard"} {
		var each []float64
		for seed := range uint64(5) {
			lowest, err := RunWithEpochBudget(CrossingCurvesProblem(), method, 20, seed+1)
			if err != nil {
				t.Fatal(err)
			}
			each = append(each, 1-lowest[len(lowest)-1])
		}
		accuracy[method] = median(each)
	}
	if accuracy["bayes-guard"] < accuracy["bayes-full"]-0.01 || accuracy["bayes-guard"] < accuracy["bayes-stop"]+0.01 || accuracy["asha-guard"] < accuracy["bayes-full"]-0.02 {
		t.Errorf("median accuracies: %v", accuracy)
	}
}
