package query

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// Batches are printed as their rows would be, in their order.
func TestBatchesArePrintedInOrder(t *testing.T) {
	var batches []*columns.Batch
	var fields results.Fields
	var b columns.Builder
	for i := range int64(300) {
		tr := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, ID: sweeps.TrialID(fmt.Sprint("t", i)), State: sweeps.TrialFinished, Attempt: 1,
			Params: sweeps.Params{"lr": float64(i) / 7}, Metrics: map[string]sweeps.Summary{"loss": {Count: 1, Last: float64(i)}},
		}
		b.Add(tr)
		if i%10 == 9 {
			batch, err := columns.OpenBytes(b.Batch())
			if err != nil {
				t.Fatal(err)
			}
			batches = append(batches, batch)
			fields.Observe(batch, results.Objectives{})
		}
	}
	for _, format := range results.Formats() {
		for _, n := range []int{0, len(batches)} {
			list, err := results.ColumnsFor(format, "", fields, sweeps.Objective{})
			if err != nil {
				t.Fatal(err)
			}
			var want, got bytes.Buffer
			all, err := results.NewWriter(&want, format, results.Layout{Columns: list})
			if err != nil {
				t.Fatal(err)
			}
			for _, batch := range batches[:n] {
				err = errors.Join(err, results.WriteBatch(all, results.Objectives{}, batch, time.Time{}))
			}
			if err = errors.Join(err, all.Close()); err != nil {
				t.Fatal(err)
			}
			w, err := newBatchWriter(&got, format, results.Layout{Columns: list}, results.Objectives{})
			if err != nil {
				t.Fatal(err)
			}
			for _, batch := range batches[:n] {
				if err := w.writeBatch(batch, time.Time{}); err != nil {
					t.Fatal(err)
				}
			}
			if err := w.Close(); err != nil || got.String() != want.String() {
				t.Errorf("%s of %d batches, error %v:\n%.300s\nwant\n%.300s", format, n, err, got.String(), want.String())
			}
		}
	}
	w, err := newBatchWriter(closedPipe{}, results.CSV, results.Layout{}, results.Objectives{})
	if err != nil {
		t.Fatal(err)
	}
	for _, batch := range batches {
		if err = w.writeBatch(batch, time.Time{}); err != nil {
			break
		}
	}
	if err = errors.Join(err, w.Close()); !errors.Is(err, errPipe) {
		t.Errorf("writing to a broken pipe yields %v", err)
	}
}

type closedPipe struct{}

var errPipe = errors.New("broken pipe")

func (closedPipe) Write([]byte) (int, error) { return 0, errPipe }
