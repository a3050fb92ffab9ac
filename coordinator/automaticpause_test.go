package coordinator_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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

func TestAGridPostponesItsPauseWhileOneParameterExplainsTheFailures(t *testing.T) {
	const never = -1
	grid := func(heads, others int) string {
		return fmt.Sprintf("method: grid\nparameters: {data: {value: d}, model: {parameters: {heads: {min: 1, max: %d}}}, x: {min: 1, max: %d}}\n", heads, others)
	}
	const inner = "method: grid\nrepeat: 6\nparameters: {a: {values: [1, 2]}, heads: {min: 1, max: 3}}\n"
	for _, c := range []struct {
		name     string
		keys     string
		from, to int // the indices of the failures
		runTime  time.Duration
		losses   []float64
		pausedAt int // the number of failures
	}{
		{name: "the first value", keys: grid(2, 12), to: 12, pausedAt: never},
		{name: "the first two values", keys: grid(3, 12), to: 24, pausedAt: never},
		{name: "two values in the middle", keys: grid(4, 6), from: 6, to: 18, pausedAt: never},
		{name: "an inner parameter with seeds", keys: inner, from: 6, to: 18, pausedAt: never},
		{name: "one value after a finished trial has no limit", keys: grid(3, 110), from: 110, to: 220, pausedAt: never},
		{name: "a value that has finished", keys: grid(4, 6), from: 7, to: 18, pausedAt: 10},
		{name: "a third value", keys: grid(4, 12), to: 48, pausedAt: 25},
		{name: "all values", keys: grid(2, 12), to: 24, pausedAt: 13},
		{name: "too many failures", keys: grid(2, 110), to: 110, pausedAt: 100},
		{name: "too much time", keys: grid(2, 20), to: 20, runTime: 2 * time.Minute, pausedAt: 15},
		{name: "a metric", keys: grid(2, 12), to: 12, losses: []float64{1}, pausedAt: 10},
		{name: "max_failures", keys: grid(2, 12) + "max_failures: 11", to: 12, pausedAt: 11},
		{name: "no grid", keys: "method: random\nparameters: {x: {values: [1, 2, 3]}}", to: 12, pausedAt: 10},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 1)
				w.submitFile("s", c.keys)
				pausedAt := never
				for i := 0; i < c.to && pausedAt == never; i++ {
					ref, out := at("s", int64(i), 1), sweeps.Outcome{Class: sweeps.ClassOK}
					if i >= c.from {
						out = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "no such file or directory"}
					}
					synctest.Wait()
					m.OnStarted(ref, 0, nil)
					m.points(ref, 0, c.losses...)
					for range c.runTime / time.Second {
						time.Sleep(time.Second)
						m.RenewLease()
					}
					synctest.Wait()
					must(w.T, m.OnExited(ref, out, 0, 0, nil))
					if st := w.sweep("s"); st.State == sweeps.SweepPaused {
						pausedAt = int(st.Counts.Failed)
					}
				}
				if pausedAt != c.pausedAt {
					w.Errorf("the sweep paused after %d failures, want %d", pausedAt, c.pausedAt)
				}
			})
		})
	}
}

func TestAFinishedTrialEndsOnlyThePauseForTheFirstFailures(t *testing.T) {
	for _, c := range []struct {
		name, keys string
		userPauses bool
		want       sweeps.SweepState
	}{
		{"automatic", "", false, sweeps.SweepRunning},
		{"by a user", "", true, sweeps.SweepPaused},
		{"at max_failures", "max_failures: 11", false, sweeps.SweepPaused},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 12)
				w.submit("s", 50, c.keys)
				for i := range int64(11) {
					m.runPrinting(at("s", i+1, 1), sweeps.ClassExit, "")
				}
				if c.userPauses {
					_, err := w.Pause(w.Context(), "s", false)
					must(w.T, err)
				}
				w.restart()
				m = w.connect("a", 12, at("s", 0, 1))
				if got := w.sweep("s").State; got != sweeps.SweepPaused {
					w.Fatalf("after the failures, the sweep is %s", got)
				}
				m.runPrinting(at("s", 0, 1), sweeps.ClassOK, "", 1)
				if got := w.sweep("s").State; got != c.want {
					w.Errorf("after a finished trial, the sweep is %s, want %s", got, c.want)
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

func TestSearchPausesOnceWithoutItsObjective(t *testing.T) {
	const search = "method: tpe\nrun_cap: 20\nparameters: {x: {min: 0.0, max: 1.0}}\n"
	ok, stopped, failed := sweeps.ClassOK, sweeps.ClassStopped, sweeps.ClassExit
	for _, c := range []struct {
		name      string
		keys      string
		classes   []sweeps.Class
		withValue int // the index of the only trial with a value; -1 for none
		pausedAt  int // the index of the trial after which it pauses; -1 for none
	}{
		{"no value", search, []sweeps.Class{ok, ok, ok, ok, ok, ok, ok}, -1, 2},
		{"only complete trials count", search, []sweeps.Class{ok, stopped, failed, ok, ok, ok}, -1, 4},
		{"one value is enough", search, []sweeps.Class{ok, ok, ok, ok, ok}, 2, -1},
		{"the seeds of a configuration count once", search + "repeat: 2", []sweeps.Class{ok, ok, ok, ok, ok, ok, ok}, -1, 5},
		{"seeds use at most half of run_cap", strings.Replace(search, "20", "10", 1) + "repeat: 5", []sweeps.Class{ok, ok, ok, ok, ok, ok}, -1, 4},
		{"a constrained metric", search + "constraints: [metrics.size < 1]", []sweeps.Class{ok, ok, ok, ok}, 0, -1},
		{"a goal that the search ignores", search + "metrics: [{name: size, goal: minimize}]", []sweeps.Class{ok, ok, ok, ok}, 0, -1},
		{"a random search recovers", strings.Replace(search, "tpe", "random", 1), []sweeps.Class{ok, ok, ok, ok}, -1, -1},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.submitFile("s", c.keys)
				m := w.connect("a", 1)
				for i, class := range c.classes {
					var losses []float64
					if i == c.withValue {
						losses = []float64{1}
					}
					m.runPrinting(at("s", int64(i), 1), class, "", losses...)
					if isPaused := w.sweep("s").State == sweeps.SweepPaused; isPaused != (i == c.pausedAt) {
						w.Fatalf("after trial %d, the sweep is %s", i, w.sweep("s").State)
					}
					_, err := w.Resume(w.Context(), "s")
					must(w.T, err)
					synctest.Wait()
					w.restart() // the count must survive
					m = w.connect("a", 1, at("s", int64(i+1), 1))
				}
			})
		})
	}
}
