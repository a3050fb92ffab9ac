package results

import (
	"math/rand/v2"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

const benchRows = 100_000

// perRow reports how many rows a second the benchmark goes through.
func perRow(b *testing.B) {
	b.ReportMetric(float64(b.N)*benchRows/b.Elapsed().Seconds(), "rows/s")
}

// benchBatches has trials by column, as a coordinator keeps them.
func benchBatches(b *testing.B) []*columns.Batch {
	const rows = 8192
	var list []*columns.Batch
	var made columns.Builder
	r := rand.New(rand.NewPCG(1, 2))
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range int64(benchRows) {
		t := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, ID: "00000000000000a0", State: sweeps.TrialFinished, Attempt: 1, WorkerName: "alpha",
			Params:  sweeps.Params{"lr": r.Float64() / 100, "decay": r.Float64(), "patch_size": int64(4 << (i % 3)), "optimizer": "adam", "heads": i % 7},
			Started: began, Ended: began.Add(time.Duration(r.IntN(1e12))), Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: map[string]sweeps.Summary{},
		}
		for _, name := range []string{"test_accuracy", "test_loss", "train_accuracy", "train_loss"} {
			t.Metrics[name] = sweeps.Summary{Count: 1, Last: r.Float64(), Max: r.Float64()}
		}
		if made.Add(t); made.Rows() == rows || i == benchRows-1 {
			batch, err := columns.OpenBytes(made.Batch())
			if err != nil {
				b.Fatal(err)
			}
			list = append(list, batch)
		}
	}
	return list
}

// BenchmarkQuestions answers what is asked most of trials by column.
func BenchmarkQuestions(b *testing.B) {
	file, err := spec.Parse([]byte("command: [x]\nmethod: grid\nmetric: {name: test_accuracy, goal: maximize}\nparameters: {heads: {values: [1, 2]}}\n"), "s.yaml")
	if err != nil {
		b.Fatal(err)
	}
	batches := benchBatches(b)
	for name, q := range map[string]Question{
		"top":    {Limit: 10},
		"filter": {Where: "lr < 0.001 && patch_size == 4", Sort: "-test_accuracy", Limit: 20},
		"sort":   {Sort: "-test_accuracy"},
		"text":   {Where: `patch_size <= 8 and test_accuracy > 0.3 and optimizer == "adam"`, Sort: "index"},
		"groups": {GroupBy: "patch_size,heads", Agg: "mean(test_accuracy), count()"},
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := q.SelectFrom([]Source{{File: file, Batches: batches}}, time.Time{}); err != nil {
					b.Fatal(err)
				}
			}
			perRow(b)
		})
	}
}

// BenchmarkLines prints trials as a coordinator sends them.
func BenchmarkLines(b *testing.B) {
	batches := benchBatches(b)
	objectives := Objectives{Goals: map[string]sweeps.Goal{"test_accuracy": sweeps.Maximize}}
	var fields Fields
	fields.Observe(batches[0], objectives)
	for format, list := range map[Format][]Column{CSV: AllColumns(fields), JSONL: nil} {
		b.Run(string(format), func(b *testing.B) {
			for b.Loop() {
				for i, batch := range batches {
					if _, err := FormatBatch(format, Layout{Columns: list}, objectives, batch, time.Time{}, i == 0); err != nil {
						b.Fatal(err)
					}
				}
			}
			perRow(b)
		})
	}
}

// BenchmarkGather collects trials in the order of a metric, as a coordinator does before it sends them.
func BenchmarkGather(b *testing.B) {
	file, err := spec.Parse([]byte("command: [x]\nmethod: grid\nmetric: {name: test_accuracy, goal: maximize}\nparameters: {heads: {values: [1, 2]}}\n"), "s.yaml")
	if err != nil {
		b.Fatal(err)
	}
	batches := benchBatches(b)
	for b.Loop() {
		s, err := Question{}.SelectFrom([]Source{{File: file, Batches: batches}}, time.Time{})
		if err == nil {
			err = s.Gather("", func([]byte) error { return nil })
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	perRow(b)
}
