package coordinator_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func TestRepeatedFailuresPauseASweepUnlessAParameterExplainsThem(t *testing.T) {
	const missing = "open data: no such file or directory"
	enough := dispatch.DefaultConfig().FailFast
	for _, c := range []struct {
		name     string
		first    int // the index of the first failure; the parameter data changes at 50
		failures int
		message  func(i int) string
		want     sweeps.SweepState
	}{
		{"an outage", 1, enough, func(i int) string { return fmt.Sprint(i, missing) }, sweeps.SweepPaused},
		{"too few failures", 1, enough - 1, func(int) string { return missing }, sweeps.SweepRunning},
		{"a bad value", 50, enough, func(int) string { return missing }, sweeps.SweepRunning},
		{"few errors of the script", 1, enough, func(int) string { return "bug" }, sweeps.SweepRunning},
		{"many errors of the script", 1, 3 * enough, func(int) string { return "bug" }, sweeps.SweepPaused},
		{"different errors", 1, 3 * enough, func(i int) string { return fmt.Sprint("bug ", i) }, sweeps.SweepRunning},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m, s := w.connect("a", 1), submission("s", 50, "")
				s.Source = []byte(strings.Replace(string(s.Source), "{x:", "{data: {values: [good, bad]}, x:", 1))
				_, err := w.Submit(w.Context(), s)
				must(w.T, err)
				for i := range c.first + c.failures {
					ref, out := at("s", int64(i), 1), sweeps.Outcome{Class: sweeps.ClassOK}
					if i >= c.first {
						out = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: c.message(i)}
					}
					synctest.Wait()
					m.OnStarted(ref, 0, nil)
					must(w.T, m.OnExited(ref, out, 0, 0, nil))
				}
				if st := w.sweep("s"); st.State != c.want || st.Counts.Failed != int64(c.failures) {
					w.Errorf("the sweep is %s after %d failures, want %s after %d", st.State, st.Counts.Failed, c.want, c.failures)
				}
			})
		})
	}
}

func TestSweepPausesAtMaxFailures(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 5, "max_failures: 2")
		for i, want := range []sweeps.SweepState{sweeps.SweepRunning, sweeps.SweepPaused} {
			m.runPrinting(at("s", int64(i), 1), sweeps.ClassExit, "")
			if got := w.sweep("s").State; got != want {
				w.Errorf("after %d failures the sweep is %s, want %s", i+1, got, want)
			}
		}
	})
}
