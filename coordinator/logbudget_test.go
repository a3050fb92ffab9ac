package coordinator_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// sameLogs gives every attempt the same text on both streams, and counts the bytes that are read.
type sameLogs struct {
	storetest.MemLogs
	read int
}

func (l *sameLogs) Read(_ sweeps.AttemptRef, stream string, offset int64, limit int) ([]byte, error) {
	data, err := l.MemLogs.Read(sweeps.AttemptRef{}, stream, offset, limit)
	l.read += len(data)
	return data, err
}

func (l *sameLogs) Stat(_ sweeps.AttemptRef, stream string) (int64, time.Time, error) {
	return l.MemLogs.Stat(sweeps.AttemptRef{}, stream)
}

func TestAQueryReadsAtMost5MBOfLogs(t *testing.T) {
	const trials, attempts = 40, 6
	filler := strings.Repeat(strings.Repeat(" ", 1023)+"\n", 2<<10)
	stdout := "samples=3100\n"
	for epoch := range 4 {
		stdout += fmt.Sprintf("%sepoch=%d acc=0.%d loss=0.5\n", filler, epoch+1, epoch+1)
	}
	stdout += "acc=0.9\n"
	source := sweeps.MetricSource{Metric: "acc", Line: "epoch=1 acc=0.1", Values: 4, Unit: "1"}

	for name, c := range map[string]struct {
		source  sweeps.MetricSource
		metrics string
	}{
		"only the objective":       {source, "metric: {name: acc}"},
		"all metrics":              {source, "metric: {name: acc}\nmetrics: all"},
		"a derived objective":      {source, "metric: {name: score, goal: maximize, expr: acc - loss}"},
		"a sweep without a source": {sweeps.MetricSource{}, "metric: {name: acc}"},
	} {
		t.Run(name, func(t *testing.T) {
			must := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			store, metrics, logs := storetest.NewMem(), &storetest.MemMetrics{}, &sameLogs{}
			must(logs.Append(sweeps.AttemptRef{}, "stdout", 0, []byte(stdout)))
			must(logs.Append(sweeps.AttemptRef{}, "stderr", 0, []byte(filler)))
			sw := &sweeps.Sweep{
				ID: "s", Name: "s", File: "s.yaml", State: sweeps.SweepFinished, MetricSource: c.source,
				Source:           []byte("method: random\nrun_cap: 40\ncommand: [x]\nparameters: {x: {min: 0.0, max: 1.0}}\n" + c.metrics),
				DispatchedTrials: trials, Counts: sweeps.Counts{Finished: trials},
			}
			changes := dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}
			for index := range int64(trials) {
				trial := &sweeps.Trial{
					TrialKey: sweeps.TrialKey{Sweep: "s", Index: index}, ID: sweeps.TrialID(fmt.Sprint("t", index)), Attempt: attempts,
					State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Params: sweeps.Params{"x": float64(index) / 100},
					Checkpoints: []sweeps.Checkpoint{{Step: 4}},
				}
				var points []sweeps.Point
				for i, acc := range []float64{0.1, 0.2, 0.3, 0.4, 0.9} {
					points = append(points, sweeps.Point{Metric: "acc", Step: int64(i + 1), Value: acc})
				}
				must(metrics.Append([]curves.Batch{{Ref: trial.LatestAttempt(), Points: points}}))
				trial.Metrics, _ = metrics.Summaries(trial.LatestAttempt())
				changes.Trials = append(changes.Trials, trial)
			}
			must(nil, store.Commit(changes))

			query := coordinator.New(store, metrics, logs, coordinator.Config{
				Dispatch: dispatch.DefaultConfig(), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
			})
			must(query.Sweep("s"))
			must(query.MetricCatalog(sw))
			t.Logf("read %d bytes", logs.read)
			if logs.read == 0 || logs.read > 5_000_000 {
				t.Errorf("the status and the catalog have read %d bytes of logs", logs.read)
			}
		})
	}
}
