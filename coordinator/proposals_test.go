package coordinator_test

import (
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

func TestAProposalKnowsTheValuesOfARunningTrial(t *testing.T) {
	proposedAfter := func(runningLoss float64) (proposals string) {
		bubble(t, func(w *world) {
			const source = "command: [x]\nmetric: {name: loss}\nmethod: bayes\nrun_cap: 20\nparameters: {x: {min: 0.0, max: 1.0}}\n"
			if _, err := w.Submit(w.Context(), sweeps.Submission{ID: "s", Name: "s", File: "s.yaml", Source: []byte(source)}); err != nil {
				w.Fatal(err)
			}
			m := w.connect("a", 2)
			m.points(at("s", 0, 1), 0, runningLoss)
			for i := int64(1); i < 8; i++ {
				synctest.Wait() // or a proposal that is computed ahead may see the values of this trial
				m.run(at("s", i, 1), sweeps.ClassOK, 9, 8, 7, float64(i%3))
			}
			must(w.T, w.Trials("s", func(t *sweeps.Trial) bool { proposals += string(t.Params.JSON()); return t.Index < 7 }))
		})
		return proposals
	}
	if good, again, bad := proposedAfter(-10), proposedAfter(-10), proposedAfter(10); good != again || good == bad {
		t.Errorf("after a good running trial, the search proposes %v and %v, and after a bad one, %v", good, again, bad)
	}
}
