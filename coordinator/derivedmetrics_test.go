package coordinator_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// report sends one value of a metric.
func (m *machine) report(ref sweeps.AttemptRef, number int64, metric string, step int64, value float64) {
	m.w.Helper()
	must(m.w.T, m.RecordPoints(m.w.Context(), ref, number, []sweeps.Point{{Metric: metric, Step: step, Value: value}}))
	synctest.Wait()
}

// wantLosses compares the curves of the objective, each followed by the trial's best value.
func (w *world) wantLosses(id sweeps.SweepID, want string) {
	w.Helper()
	synctest.Wait()
	var words []string
	must(w.T, w.Series(string(id), "", "", 0, func(t *sweeps.Trial, points []sweeps.Point) bool {
		for _, p := range points {
			if p.Metric == "loss" {
				words = append(words, fmt.Sprint(p.Value))
			}
		}
		if s, has := t.Metrics["loss"]; has {
			words = append(words, fmt.Sprintf("(%v)", s.Min))
		}
		return true
	}))
	if got := strings.Join(words, " "); got != want {
		w.Errorf("the losses of %s are %q, want %q", id, got, want)
	}
}

func lossIs(expr string) string { return "metrics: [{name: loss, expr: " + expr + "}]\n" }

func TestDerivedMetricsFollowTheSweepFile(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 2, lossIs("a + x"))
		for i := range int64(2) {
			ref := at("s", i, 1)
			synctest.Wait()
			m.OnStarted(ref, 0, nil)
			m.report(ref, 0, "a", 0, 5)
			m.report(ref, 1, "loss", 0, -1) // the file's definition counts
			m.report(ref, 2, "a", 1, 7)
			if i == 0 {
				w.wantLosses("s", "5 7 (5)")
				must(t, m.RecordLog(w.Context(), ref, "stdout", 0, []byte("b=10\n")))
			}
			m.exit(ref, sweeps.ClassOK)
		}
		w.wantLosses("s", "5 7 (5) 6 8 (6)")
		w.submitReusing("r", 2, lossIs("0 - a"), "")
		w.wantLosses("r", "-5 -7 (-7) -5 -7 (-7)")

		w.edit("s", 2, lossIs("a * 2"), "derived metrics are computed again for all trials")
		w.wantLosses("s", "10 14 (10) 10 14 (10)")
		w.wantLosses("r", "-5 -7 (-7) -5 -7 (-7)")

		w.edit("s", 2, lossIs("b - a"), "derived metrics are computed again for all trials; metrics are read again from the recorded output of earlier trials")
		w.wantLosses("s", "5 3 (3)")
		const want = `[trial 1: the derived metric "loss" has no value, because its input "b" has none; hint: compare the name with what the script prints: ` + "`swath logs name-s/1`]"
		if list := w.sweep("s").AllWarnings; fmt.Sprint(list) != want || !list.Has(sweeps.WarnDerived) {
			t.Errorf("the warnings are %v, want %s", list, want)
		}

		w.edit("s", 2, lossIs("a"), "derived metrics are computed again for all trials")
		if list := w.sweep("s").AllWarnings; len(list) > 0 {
			t.Errorf("the warnings are %v after their cause is gone", list)
		}
	})
}

func TestEarlyStoppingJudgesDerivedValuesOfOneStep(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, lossIs("a - b")+"early_terminate: {type: threshold, value: 1, min_iter: 1}")
		ref := at("s", 0, 1)
		synctest.Wait()
		m.OnStarted(ref, 0, nil)
		for step, b := range []float64{10, 20, 30, 35} { // a is ahead of b by 10 between their reports
			m.report(ref, int64(2*step), "a", int64(step), float64(10*(step+1)))
			m.report(ref, int64(2*step+1), "b", int64(step), b)
			if said := m.said(); strings.Contains(said, "stop") != (step == 3) {
				t.Errorf("at step %d, the worker is told %q", step, said)
			}
		}
	})
}

func TestCheckpointsAreRankedByADerivedObjective(t *testing.T) {
	bubble(t, func(w *world) {
		session, err := w.Connect(w.Context(), dispatch.Hello{Worker: sweeps.Worker{ID: "a", Slots: 1}})
		must(t, err)
		m := &machine{session, w}
		w.submit("s", 1, lossIs("0 - a")+"checkpoints: {keep_last: 1, keep_best: 1}")
		ref := at("s", 0, 1)
		synctest.Wait()
		m.OnStarted(ref, 0, nil)
		for i, a := range []float64{3, 9, 1, 2} {
			step, saved := int64(i), make(chan error)
			go func() { saved <- w.save("a", ref, step, content(fmt.Sprint(i), 10), a) }()
			synctest.Wait() // the checkpoint arrives before its value
			m.report(ref, step, "a", step, a)
			must(t, <-saved)
		}
		m.exit(ref, sweeps.ClassOK)
		w.wantKept("s", "0 at 3, 0 at 1 best")
	})
}

func TestAnAmbiguousInputOfTheObjectiveIsReported(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 3, lossIs("0 - Triad"))
		for i, rate := range []float64{40000, 48000, 44000} {
			ref := at("s", int64(i), 1)
			synctest.Wait()
			m.OnStarted(ref, 0, nil)
			text := fmt.Sprintf("Triad:  %v  %.6f\n", rate, 24/rate)
			must(t, m.RecordLog(w.Context(), ref, "stdout", 0, []byte(text)))
			m.report(ref, 0, "Triad", 1, rate)
			m.exit(ref, sweeps.ClassOK)
		}
		st := w.sweep("s")
		if list := st.AllWarnings; len(list) != 2 || !strings.Contains(list[1].Problem, `the input "Triad" of the objective is ambiguous`) || len(st.MayBe) == 0 {
			t.Errorf("the warnings are %v, and the candidates %v", list, st.MayBe)
		}
	})
}
