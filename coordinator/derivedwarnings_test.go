package coordinator_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"swath/sweeps"
)

func TestADivisionByZeroIsReported(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		// Trial 1 has diverged, which is not the expression's fault.
		curves := [][][2]float64{{{1, 2}}, {{math.NaN(), 2}}, {{1, 0}}, {{0, 0}}, {{-1, 0}, {1, 2}}}
		w.submit("s", len(curves), lossIs("a / b"))
		for i, curve := range curves {
			ref := at("s", int64(i), 1)
			synctest.Wait()
			m.OnStarted(ref, 0, nil)
			for step, values := range curve {
				m.report(ref, int64(2*step), "a", int64(step), values[0])
				m.report(ref, int64(2*step+1), "b", int64(step), values[1])
			}
			m.exit(ref, sweeps.ClassOK)
		}
		list := w.sweep("s").AllWarnings.AtLeastLevel(sweeps.LevelResults)
		if len(list) != 1 || !strings.Contains(list[0].Problem, "infinite or NaN") || fmt.Sprint(list[0].Trial, list[0].Others) != "2 [3 4]" {
			t.Errorf("the warnings are %#v", list)
		}
	})
}

func TestAnEditToAnAmbiguousInputMakesTheResultAmbiguous(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, lossIs("c"))
		for i := range int64(2) { // both values of acc have the same best trial, but not the expression
			ref := at("s", i, 1)
			synctest.Wait()
			m.OnStarted(ref, 0, nil)
			must(t, m.RecordLog(w.Context(), ref, "stdout", 0, fmt.Appendf(nil, "{\n \"easy\": {\"acc\": %d},\n \"hard\": {\"acc\": %d}\n}\n", 10+5*i, 1+i)))
			m.report(ref, 0, "c", 1, float64(3*i))
			m.report(ref, 1, "acc", 1, float64(10+5*i))
			m.exit(ref, sweeps.ClassOK)
		}
		if st := w.sweep("s"); len(st.MayBe) > 0 {
			t.Errorf("the candidates are %v before the edit", st.MayBe)
		}
		w.edit("s", 2, lossIs("c - acc"), "derived metrics are computed again for all trials")
		st := w.sweep("s")
		if text := fmt.Sprint(st.AllWarnings); len(st.MayBe) != 2 || !st.AllWarnings.Has(sweeps.WarnAmbiguous) ||
			!strings.Contains(text, `the input "acc" of the objective is ambiguous`) || !strings.Contains(text, `use a full name: metrics["easy`) {
			t.Errorf("the warnings are %s, and the candidates %v", text, st.MayBe)
		}
	})
}

func TestACheckpointHasNoScoreOfAnEarlierExpression(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		const keep = "checkpoints: {keep_last: 1}"
		w.submit("s", 2, lossIs("a * 2")+keep)
		ref := at("s", 0, 1)
		synctest.Wait()
		m.OnStarted(ref, 0, nil)
		m.report(ref, 0, "a", 1, 3)
		must(t, w.save("a", ref, 1, content("model", 10), 3))
		m.exit(ref, sweeps.ClassOK)
		want := func(score string) {
			t.Helper()
			synctest.Wait()
			if list, err := w.Checkpoints("s", ""); err != nil || len(list) != 1 || fmt.Sprint(list[0].Value) != score {
				t.Errorf("the checkpoints are %v, %v; want one with the score %s", list, err, score)
			}
		}
		want("6")
		time.Sleep(time.Second)
		w.edit("s", 2, lossIs("a * 3")+keep, "derived metrics are computed again for all trials")
		want("NaN")
	})
}
