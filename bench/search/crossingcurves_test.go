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

// A search that explains the results of stopped trials by their shortness has 0.88 of the regret without a pruner, instead of 0.69.
// The result depends only on the seeds.
func TestGuardedSearchStaysAheadAtEqualCompute(t *testing.T) {
	testutil.E2E(t)
	problems, err := LoadModelProblems("models/curves")
	if err != nil {
		t.Fatal(err)
	}
	regret := map[string]float64{}
	for _, method := range []string{"bayes-full", "bayes-guard"} {
		for _, p := range problems {
			for seed := range uint64(8) {
				regrets, err := RunWithEpochBudget(p, method, 20, seed+1)
				if err != nil {
					t.Fatal(err)
				}
				regret[method] += regrets[len(regrets)-1]
			}
		}
	}
	if share := regret["bayes-guard"] / regret["bayes-full"]; share > 0.8 {
		t.Errorf("the guarded search has %.2f of the regret without a pruner, want at most 0.8", share)
	}
}
