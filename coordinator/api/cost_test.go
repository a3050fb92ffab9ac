package api_test

import (
	"bytes"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/storetest"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// countingReader counts the reads of a batch's columns.
type countingReader struct {
	io.ReaderAt
	reads atomic.Int64
}

func (r *countingReader) ReadAt(p []byte, at int64) (int, error) {
	r.reads.Add(1)
	return r.ReaderAt.ReadAt(p, at)
}

// oneBatchStore has the same trials for every sweep.
type oneBatchStore struct {
	coordinator.Store
	batch *columns.Batch
}

func (s oneBatchStore) Columns(sweeps.SweepID, func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)) ([]*columns.Batch, error) {
	return []*columns.Batch{s.batch}, nil
}

// The coordinator reads no more for a question than the query engine does alone.
func TestQueryObservesBatchesOnce(t *testing.T) {
	var builder columns.Builder
	for i := range int64(2) { // their versions differ, so observing the batch reads a column
		builder.Add(&sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, State: sweeps.TrialFinished, Params: sweeps.Params{"x": i}, Run: &sweeps.Provenance{Code: fmt.Sprint("version", i)},
		})
	}
	reader := &countingReader{ReaderAt: bytes.NewReader(builder.Batch())}
	batch, err := columns.Open(reader, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, client := serve(t, oneBatchStore{storetest.NewMem(), batch})
	sweep := submission("s", 2)
	if _, err := client.Submit(t.Context(), sweep); err != nil {
		t.Fatal(err)
	}
	file, err := spec.Parse(sweep.Source, sweep.File)
	if err != nil {
		t.Fatal(err)
	}

	reader.reads.Store(0)
	data := results.NewDataset(results.Source{File: file, Batches: []*columns.Batch{batch}}, time.Time{})
	if reader.reads.Load() == 0 {
		t.Fatal("observing the batch reads nothing, so this test cannot count the passes")
	}
	if _, err := data.Select(results.Question{GroupBy: "x", Agg: "count()"}); err != nil {
		t.Fatal(err)
	}
	want := reader.reads.Swap(0)
	if _, _, err := client.QueryGroups(t.Context(), wire.Question{Sweeps: []string{"s"}, GroupBy: "x", Agg: "count()"}); err != nil {
		t.Fatal(err)
	}
	if got := reader.reads.Load(); got != want {
		t.Errorf("the query read %d columns, want %d", got, want)
	}
}
