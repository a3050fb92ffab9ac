package coordinator_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/testutil"
	"swath/sweeps"
)

// promotions runs a sweep that promotes with two slots, and returns its trials in words. Before each end, restart
// may end the coordinator.
func promotions(t *testing.T, method string, restart func(trial int) bool) (trials []string) {
	bubble(t, func(w *world) {
		budget := "{parameter: epochs, resume: true}"
		if method == "pbt" {
			budget = "epochs"
		}
		source := fmt.Appendf(nil, "name: s\nmethod: %s\nseed: 4\nmetric: {name: loss}\ncommand: [x]\nbudget: %s\nrun_cap: 30\nparameters: {epochs: {min: 1, max: 9}, x: {min: 0.0, max: 1.0}}", method, budget)
		if _, err := w.Submit(w.Context(), sweeps.Submission{ID: "s", File: "s.yaml", Source: source}); err != nil {
			w.Fatal(err)
		}
		a := w.connect("a", 2)
		var held []dispatch.Start
		hear := func() {
			list, err := a.receive()
			if err != nil {
				w.Fatal(err)
			}
			for _, x := range list {
				if start, is := x.(dispatch.Start); is && !slices.ContainsFunc(held, func(s dispatch.Start) bool { return s.Ref == start.Ref }) {
					held = append(held, start)
				}
			}
		}
		for hear(); len(held) > 0; hear() {
			if restart(len(trials)) {
				w.restart()
				refs := make([]sweeps.AttemptRef, len(held))
				for i, s := range held {
					refs[i] = s.Ref
				}
				a = w.connect("a", 2, refs...)
			}
			s := held[0]
			held = held[1:]
			x, _ := s.Params["x"].(float64)
			trials = append(trials, fmt.Sprintf("%d: %v epochs at %.4f from step %d", s.Ref.Index, s.Params["epochs"], x, s.From.Step))
			epochs, _ := s.Params["epochs"].(int64)
			if err := w.save("a", s.Ref, epochs, fmt.Appendf(nil, "state of %v", s.Ref), 0); err != nil {
				w.Fatal(err)
			}
			a.run(s.Ref, sweeps.ClassOK, math.Abs(x-0.3))
		}
		if st := w.sweep("s"); st.State != sweeps.SweepFinished {
			w.Errorf("the sweep is %s", st.State)
		}
		w.wantFollowers("s")
		best, err := w.FindTrial("s/best")
		if err != nil {
			w.Fatal(err)
		}
		output := fmt.Sprintf("%d at %d best", best.Index, best.Checkpoints[0].Step)
		w.wantKept("s", output) // no trial continues from the others any more
		w.restart()
		w.wantKept("s", output)
	})
	return trials
}

// wantFollowers checks that each trial that another one continued from reports that.
func (w *world) wantFollowers(sweep string) {
	w.Helper()
	followed := 0
	if err := w.Trials(sweep, func(t *sweeps.Trial) bool {
		if t.Lineage.Parent == t.Index {
			return true
		}
		followed++
		why, err := w.Explain(w.Context(), fmt.Sprintf("%s/%d", sweep, t.Lineage.Parent))
		if want := fmt.Sprintf("trial %d continued it", t.Index); err != nil || !slices.Contains(why, want) {
			w.Errorf("trial %d is explained by %q, %v: want %q", t.Lineage.Parent, why, err, want)
		}
		return true
	}); err != nil || followed == 0 {
		w.Errorf("%d trials went on from others: %v", followed, err)
	}
}

// A coordinator that is killed at any moment resumes the same search.
func TestPromotionsContinueAfterARestart(t *testing.T) {
	testutil.Slow(t)
	for _, method := range []string{"asha", "hyperband", "pbt"} {
		want := promotions(t, method, func(int) bool { return false })
		if len(want) < 20 || !slices.ContainsFunc(want, func(s string) bool { return len(s) > 0 && s[len(s)-1] == '3' }) {
			t.Fatalf("%s: trials %q: none goes on from step 3", method, want)
		}
		if got := promotions(t, method, func(int) bool { return true }); !slices.Equal(got, want) {
			t.Errorf("%s: with restarts the trials are\n%q, want\n%q", method, got, want)
		}
	}
}

// Early stopping does not end with an error of the store.
func TestJudgeAfterAnUnreadableStore(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 1, "early_terminate: {type: threshold, value: 1}")
		a := w.connect("a", 1)
		a.wantSaid("start s/0#1")
		w.store.Unreadable = true
		a.points(at("s", 0, 1), 0, 5)
		a.wantSaid("points of s/0#1 below 1")
		w.store.Unreadable = false
		a.points(at("s", 0, 1), 1, 6)
		a.wantSaid("points of s/0#1 below 2, stop s/0#1")
	})
}

// A trial whose program resumes from its own directory is judged by its whole curve, even by a coordinator that
// started in between.
func TestJudgeKnowsTheAttemptBefore(t *testing.T) {
	for _, restart := range []bool{false, true} {
		bubble(t, func(w *world) {
			w.submit("s", 1, "early_terminate: {type: plateau, patience: 4}")
			a := w.connect("a", 1)
			a.wantSaid("start s/0#1")
			a.run(at("s", 0, 1), sweeps.ClassLost, 1, 5, 5)
			a.wantSaid("points of s/0#1 below 3, forget s/0#1, start s/0#2")
			loss := func(n int64) {
				t.Helper()
				if err := a.RecordPoints(w.Context(), at("s", 0, 2), n, []sweeps.Point{{Metric: "loss", Step: 3 + n, Value: 5, Time: time.Now()}}); err != nil {
					t.Fatal(err)
				}
			}
			loss(0)
			a.wantSaid("points of s/0#2 below 1")
			if restart {
				w.restart()
				a = w.connect("a", 1, at("s", 0, 2))
			}
			loss(1)
			a.wantSaid("points of s/0#2 below 2, stop s/0#2")
		})
	}
}
