package coordinator_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/sweeps"
)

func TestDecisiveMetricsAreRecordedInTheUnitOfTheFirstTrial(t *testing.T) {
	const listed = "metrics: [b]\n"
	for _, c := range []struct{ name, file, edited, want string }{
		{"an input", lossIs("a + b"), "", "350/351 1500/1501 2000/2001 7/8"},
		{"a constraint", "metric_constraints: [b < 1000]\n", "", "350/1 1500/1 2000/1 7/1"},
		{"a second objective", "metrics: [{name: b, goal: minimize}]\n", "", "350/1 1500/1 2000/1 7/1"},
		{"an input after an edit", listed, lossIs("a + b"), "350/351 1500/1501 2000/2001 7/8"},
		{"a constraint after an edit", listed, listed + "metric_constraints: [b < 1000]\n", "350/1 1500/1 2000/1 7/1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.submit("s", 4, c.file)
				for i, trial := range []struct {
					text  string
					value float64
				}{{"b=350 ms", 350}, {"b=1.5 s", 1.5}, {"b=2 s", 2}, {"b=3 s", 7}} { // the last trial reports a value of its own
					ref := at("s", int64(i), 1)
					var running []sweeps.AttemptRef
					if i > 0 {
						running = append(running, ref)
					}
					w.restartWith(func(*coordinator.Config) {})
					m := w.connect("a", 1, running...)
					synctest.Wait()
					m.OnStarted(ref, 0, nil)
					must(w.T, m.RecordLog(w.Context(), ref, "stdout", 0, []byte(trial.text)))
					m.report(ref, 0, "loss", 0, 1)
					m.report(ref, 1, "a", 0, 1)
					m.report(ref, 2, "b", 0, trial.value)
					m.exit(ref, sweeps.ClassOK)
					synctest.Wait()
				}
				if c.edited != "" {
					_, _, err := w.Edit(w.Context(), "s", sweeps.Edit{File: "s.yaml", Source: submission("s", 4, c.edited).Source})
					must(w.T, err)
				}
				var got []string
				must(w.T, w.Trials("s", func(t *sweeps.Trial) bool {
					got = append(got, fmt.Sprint(t.Metrics["b"].Last, "/", t.Metrics["loss"].Last))
					return true
				}))
				if strings.Join(got, " ") != c.want {
					w.Errorf("b/loss is %v, want %s", got, c.want)
				}
			})
		})
	}
}
