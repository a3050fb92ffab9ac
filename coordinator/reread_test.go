package coordinator_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// restartWith restarts the coordinator with a changed configuration.
func (w *world) restartWith(change func(*coordinator.Config)) {
	w.end()
	cfg := coordinator.Config{Dispatch: dispatch.DefaultConfig(), Log: slog.New(slog.DiscardHandler), Blobs: w.files, Artifacts: w.left}
	cfg.Dispatch.Lease = lease
	change(&cfg)
	c := coordinator.New(w.store, w.metrics, w.logs, cfg)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	w.Coordinator, w.end = c, func() {
		cancel()
		if err := <-ended; err != nil {
			w.Error(err)
		}
	}
	synctest.Wait()
}

// withOneSlot is bubble for a coordinator that has a worker with one slot.
func withOneSlot(t *testing.T, test func(*world, *machine)) {
	t.Helper()
	bubble(t, func(w *world) { test(w, w.connect("a", 1)) })
}

// runPrinting is run for an attempt that prints text.
func (m *machine) runPrinting(ref sweeps.AttemptRef, class sweeps.Class, text string, losses ...float64) {
	m.w.Helper()
	synctest.Wait()
	if text != "" {
		must(m.w.T, m.RecordLog(m.w.Context(), ref, "stdout", 0, []byte(text)))
	}
	m.run(ref, class, losses...)
	synctest.Wait()
}

var finalRule = []sweeps.MetricRule{{Pattern: `final (\S+)`}}

func TestRereadReplacesOnlyWhatItsRulesIdentify(t *testing.T) {
	byName := []sweeps.MetricRule{{Name: "loss"}}
	for _, c := range []struct {
		name, output     string
		recorded         []float64
		rules            []sweeps.MetricRule
		replace          bool
		want             string
		changed, without int64
	}{
		{"a missing metric is added", "loss=2", nil, byName, false, " loss 2", 1, 0},
		{"the file's rules are the default", "loss=2", nil, nil, false, " loss 2", 1, 0},
		{"a name keeps reported values", "loss=2", []float64{5}, byName, false, " loss 5", 0, 0},
		{"a name replaces them on request", "loss=2", []float64{5}, byName, true, " loss 2", 1, 0},
		{"a pattern replaces the whole series", "final 2", []float64{1, 5}, finalRule, false, " loss 2", 1, 0},
		{"equal values are no change", "step=0 final 5", []float64{5}, finalRule, false, " loss 5", 0, 0},
		{"a pattern without a match voids the values", "other", []float64{5}, finalRule, false, " loss NaN", 1, 1},
		{"a name without a match keeps the values", "other", []float64{5}, byName, true, " loss 5", 0, 0},
		{"a trial without output keeps its values", "", []float64{5}, finalRule, false, " loss 5", 0, 0},
		{"a metric that never existed does not become NaN", "other", nil, finalRule, false, "", 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			withOneSlot(t, func(w *world, m *machine) {
				w.submit("s", 1, "")
				m.runPrinting(at("s", 0, 1), sweeps.ClassOK, c.output, c.recorded...)
				for _, changed := range []int64{c.changed, 0} { // the second time changes nothing
					done, err := w.Reread(w.Context(), "s", c.rules, c.replace)
					must(w.T, err)
					if done.Trials != 1 || done.ChangedTrials["loss"] != changed || done.WithoutObjective != c.without {
						w.Errorf("got %+v, want %d changed and %d without a value", done, changed, c.without)
					}
					w.want("s", sweeps.SweepFinished, "0 finished 1"+c.want)
				}
			})
		})
	}
}

func TestRereadWarnsOfAnAmbiguousName(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		reread := func(rules []sweeps.MetricRule) {
			_, err := w.Reread(w.Context(), "s", rules, false)
			must(w.T, err)
		}
		want := func(when string, trials int) {
			w.Helper()
			doubted := 0
			must(w.T, w.Trials("s", func(t *sweeps.Trial) bool {
				if t.Outcome.Hint.Kind == sweeps.WarnDoubt {
					doubted++
				}
				return true
			}))
			sw, err := w.Sweep("s")
			must(w.T, err)
			warnings := sw.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnDoubt })
			if doubted != trials || len(warnings) != min(trials, 1) {
				w.Errorf("%s: %d trials are in doubt and the sweep warns %v, want %d trials", when, doubted, warnings, trials)
			}
		}
		w.submit("s", 3, "")
		m.runPrinting(at("s", 0, 1), sweeps.ClassOK, `{"a": {"loss": 2}, "b": {"loss": 9}}`)
		m.runPrinting(at("s", 1, 1), sweeps.ClassOK, `{"a": {"loss": 2}, "b": {"loss": 9}}`, 5) // the reported value counts
		reread(nil)
		want("after a reread", 1)
		m.runPrinting(at("s", 2, 1), sweeps.ClassOK, `{"a": {"loss": 3}, "b": {"loss": 9}}`)
		want("after a later trial", 2)
		reread(nil)
		want("after a reread that changes nothing", 2)
		reread([]sweeps.MetricRule{{Pattern: `"a": \{"loss": (\d+)`}})
		want("with a pattern", 0)
	})
}

func TestRereadAppliesToTrialsThatEndLater(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 2, "")
		m.runPrinting(at("s", 0, 1), sweeps.ClassOK, "final 1", 7)
		done, err := w.Reread(w.Context(), "s", finalRule, false)
		if err != nil || done.Trials != 1 {
			w.Errorf("read %+v, %v; want only the trial that has ended", done, err)
		}
		m.runPrinting(at("s", 1, 1), sweeps.ClassOK, "final 2", 7)
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 1, 1 finished 1 loss 2")

		w.submitReusing("t", 2, "", "")
		w.want("t", sweeps.SweepFinished, "0 finished 0 loss 1, 1 finished 0 loss 2")
		if done, err := w.Reread(w.Context(), "t", finalRule, false); err != nil || done.Trials != 0 || done.ReusedTrials != 2 {
			w.Errorf("read %+v, %v; want reused trials to be counted and skipped", done, err)
		}
	})
}

func TestRereadJoinsTheOutputOfResumedAttempts(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 1, "retries: 1")
		m.runPrinting(at("s", 0, 1), sweeps.ClassExit, "step=1 final 1\nstep=2 final 9")
		w.idle(lease, m)
		m.runPrinting(at("s", 0, 2), sweeps.ClassOK, "resumed\nstep=2 final 2\nstep=3 final 3")
		_, err := w.Reread(w.Context(), "s", finalRule, false)
		must(w.T, err)
		trial, err := w.FindTrial("name-s/0")
		must(w.T, err)
		if loss := trial.Metrics["loss"]; loss.Count != 3 || loss.Min != 1 || loss.Max != 3 {
			w.Errorf("the series is %+v, want 1, 2, 3", loss)
		}
	})
}

// shortenedLogs is a log store whose quota has removed output.
type shortenedLogs struct{ coordinator.LogStore }

func (shortenedLogs) IsShortened(sweeps.SweepID) bool { return true }

func TestRefusedRereadChangesNothing(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 1, "")
		m.runPrinting(at("s", 0, 1), sweeps.ClassOK, "final 1", 7)
		refused := func(pattern string, want error) {
			w.Helper()
			if _, err := w.Reread(w.Context(), "s", []sweeps.MetricRule{{Pattern: pattern}}, true); !errors.Is(err, want) || len(w.sweep("s").Reread) > 0 {
				w.Errorf("got %v, want %v", err, want)
			}
			w.want("s", sweeps.SweepFinished, "0 finished 1 loss 7")
		}
		refused(`(`, sweeps.ErrInvalid)
		w.logs.LogStore = shortenedLogs{w.logs.LogStore}
		refused(`final (\S+)`, sweeps.ErrConflict)
	})
}

func TestEditReadsNewMetricsFromEarlierOutput(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 2, "")
		m.runPrinting(at("s", 0, 1), sweeps.ClassOK, "loss=1 acc=0.5", 7)
		for _, c := range []struct {
			more string
			acc  float64
		}{{"timeout: 1h", 0}, {"metrics: [acc]", 0.5}} {
			_, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: submission("s", 2, c.more).Source, File: "s.yaml"})
			must(w.T, err)
			trial, err := w.FindTrial("name-s/0")
			must(w.T, err)
			if trial.Metrics["acc"].Last != c.acc || trial.Metrics["loss"].Last != 7 || (len(w.sweep("s").Reread) > 0) != (c.acc > 0) {
				w.Errorf("after %q: metrics %+v, rules %+v", c.more, trial.Metrics, w.sweep("s").Reread)
			}
		}
	})
}

func TestObjectiveIsRecordedInTheUnitOfTheFirstTrial(t *testing.T) {
	withOneSlot(t, func(w *world, m *machine) {
		w.submit("s", 2, "")
		for i, c := range []struct {
			text, unit string
			value      float64
		}{{"loss=350 ms", "ms", 350}, {"loss=1.5 s", "s", 1.5}} {
			ref := at("s", int64(i), 1)
			synctest.Wait()
			must(w.T, m.RecordLog(w.Context(), ref, "stdout", 0, []byte(c.text)))
			m.OnStarted(ref, 0, nil)
			m.points(ref, 0, c.value)
			synctest.Wait()
			must(w.T, m.OnExited(ref, sweeps.Outcome{Class: sweeps.ClassOK, Source: &sweeps.MetricSource{Unit: c.unit}}, 0, 0, nil))
		}
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 350, 1 finished 1 loss 1500")
	})
}
