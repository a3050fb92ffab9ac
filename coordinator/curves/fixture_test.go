package curves_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/results"
	"swath/results/analysis"
	"swath/scrape/logmetrics"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// fixture is a sweep in in-memory stores, whose objective is acc. It has the real parser, but no coordinator.
type fixture struct {
	*testing.T
	*curves.Curves
	sweep   *sweeps.Sweep
	file    *spec.Spec
	store   *storetest.Mem
	metrics storetest.MemMetrics
	logs    storetest.MemLogs
	// afterRanking, if set, runs once, when a check has chosen its winner.
	afterRanking func()
}

// newFixture returns a sweep without trials. keys are added to its file.
func newFixture(t *testing.T, keys string) *fixture {
	return newFixtureWithKeys(t, "metric: {name: acc, goal: maximize}\n"+keys)
}

// newFixtureWithKeys is newFixture for keys that also say what the objectives are.
func newFixtureWithKeys(t *testing.T, keys string) *fixture {
	f := &fixture{T: t, store: storetest.NewMem()}
	f.sweep = &sweeps.Sweep{
		ID: "s", Name: "s", File: "s.yaml", State: sweeps.SweepFinished,
		Source:       []byte("method: random\nrun_cap: 100\ncommand: [x]\nparameters: {x: {min: 0.0, max: 1.0}}\n" + keys),
		MetricSource: sweeps.MetricSource{Metric: "acc", Line: "acc=0.5", Values: 3, Unit: "1"},
	}
	file, plan, err := spec.ReadSweep(f.sweep)
	f.must(err)
	f.file = file
	cfg := curves.Config{
		Now: time.Now, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	f.Curves = curves.New(f.store, &f.metrics, &f.logs, cfg, curves.Hooks{
		File:            func(*sweeps.Sweep) (*spec.Spec, error) { return file, nil },
		Current:         func(sweeps.SweepID) (*spec.Spec, *spec.Plan, error) { return file, plan, nil },
		Rank:            f.rank,
		SeriesCorrected: func(sweeps.SweepID) {},
	})
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) rank(sw *sweeps.Sweep, file *spec.Spec, include ...int64) (analysis.Ranking, error) {
	batches, err := f.Columns(sw)
	f.must(err)
	if event := f.afterRanking; event != nil {
		f.afterRanking = nil
		event()
	}
	return analysis.RankDataset(results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, time.Now()), include...)
}

// record adds a trial that has printed some output, with the series that a worker reads from it, but without marks.
func (f *fixture) record(output string) *sweeps.Trial {
	f.Helper()
	index := f.sweep.DispatchedTrials
	trial := &sweeps.Trial{
		TrialKey: sweeps.TrialKey{Sweep: "s", Index: index}, ID: sweeps.TrialID(fmt.Sprint("t", index)), Attempt: 1,
		State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Params: sweeps.Params{"x": float64(index) / 100},
	}
	_, err := f.logs.Append(trial.LatestAttempt(), "stdout", 0, []byte(output))
	f.must(err)
	points, _, _, err := logmetrics.Parse(f.file.OutputRules(), strings.NewReader(output), strings.NewReader(""))
	f.must(err)
	_, err = f.metrics.Append([]curves.Batch{{Ref: trial.LatestAttempt(), Points: points}})
	f.must(err)
	trial.Metrics, err = f.metrics.Summaries(trial.LatestAttempt())
	f.must(err)
	f.sweep.DispatchedTrials++
	f.sweep.Counts.Finished++
	f.must(f.store.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{f.sweep}, Trials: []*sweeps.Trial{trial}}))
	f.ForgetWinner("s")
	return trial
}

// finish is record with the marks that a coordinator stores.
func (f *fixture) finish(output string) *sweeps.Trial {
	f.Helper()
	trial := f.record(output)
	_, _, err := f.StoreUnlistedMetrics(trial.LatestAttempt(), trial.Metrics)
	f.must(err)
	return trial
}

// wantWarning checks that the winner has only a warning of this kind with this text, or none if the kind is empty.
func (f *fixture) wantWarning(kind sweeps.WarningKind, text string) {
	f.Helper()
	got := f.CheckWinner(f.sweep, f.file).Warnings
	hasIt := slices.ContainsFunc(got, func(w sweeps.Warning) bool { return w.Kind == kind && strings.Contains(w.Problem, text) })
	if len(got) > 1 || (len(got) == 1) != (kind != "") || hasIt != (kind != "") {
		f.Errorf("the warnings are %+v, want %q with %q", got, kind, text)
	}
}

// filler returns about so many KiB of lines without a metric.
func filler(kib int) string {
	return strings.Repeat(strings.Repeat(".", 1023)+"\n", kib)
}

// training returns the output of epochs with these scores, each after some other output.
func training(before string, scores ...float64) string {
	var text strings.Builder
	for i, score := range scores {
		fmt.Fprintf(&text, "%sepoch=%d acc=%g\n", before, i+1, score)
	}
	return text.String()
}
