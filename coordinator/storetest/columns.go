package storetest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// testColumns changes trials at random and compares the columns with the records after each change.
func testColumns(t *testing.T, s coordinator.Store) {
	r := rand.New(rand.NewPCG(1, 2))
	commit(t, s, newSweep("s1", 0), newSweep("s2", 1))
	soFar := func(ref sweeps.AttemptRef) (map[string]sweeps.Summary, error) {
		return map[string]sweeps.Summary{"loss": {Count: 1, Last: float64(ref.Index), Min: float64(ref.Attempt), MinStep: 2}}, nil
	}
	next := int64(0)
	for round := range 60 {
		var records []any
		for range r.IntN(12) {
			index := r.Int64N(next + 1)
			if r.IntN(3) > 0 || index == next {
				index = next
				next += 1 + r.Int64N(3) // constraints leave out indices
			}
			records = append(records, randomTrial(r, sweeps.TrialKey{Sweep: "s1", Index: index}))
		}
		commit(t, s, records...)
		batches, err := s.Columns("s1", soFar)
		if err != nil {
			t.Fatal(err)
		}
		var got, want []map[string]any
		for _, b := range batches {
			got = append(got, batchCells(t, b)...)
		}
		err = s.Trials("s1", 0, func(tr *sweeps.Trial) bool {
			if tr.State == sweeps.TrialRunning {
				tr.Metrics, _ = soFar(tr.LatestAttempt())
			}
			want = append(want, expectedCells(tr))
			return true
		})
		if err != nil || !slices.EqualFunc(want, got, sameCells) {
			t.Fatalf("round %d, error %v (-trials +columns):\n%s", round, err, cmp.Diff(want, got, sameRecord))
		}
	}
	rows, err := s.Rows("s1", []int64{next + 5, 0})
	if want := readTrials(t, s, "s1", 0)[0]; err != nil || len(rows) != 2 || rows[0] != nil || !cmp.Equal(rows[1], want, sameRecord) {
		t.Errorf("rows by index are %v, error %v", rows, err)
	}
	if list, err := s.Columns("s2", soFar); err != nil || len(list) != 0 {
		t.Errorf("a sweep without trials has columns %v, error %v", list, err)
	}
}

// randomTrial returns a trial in a random state, with parameters and metrics of all kinds.
func randomTrial(r *rand.Rand, key sweeps.TrialKey) *sweeps.Trial {
	states := []sweeps.TrialState{sweeps.TrialFinished, sweeps.TrialFinished, sweeps.TrialFinished, sweeps.TrialFailed, sweeps.TrialRunning, sweeps.TrialPending}
	values := []any{nil, true, int64(3), 3.0, 0.25, "adam", "a \"quoted\", é\\", []any{int64(1), "x,}"}, map[string]any{}}
	tr := &sweeps.Trial{
		TrialKey: key, ID: sweeps.TrialID(fmt.Sprintf("%016x", r.Uint64())), State: states[r.IntN(len(states))],
		Attempt: 1 + r.IntN(3), Returned: r.IntN(2), Worker: "w1", Outcome: sweeps.Outcome{Class: sweeps.ClassOK},
		Started: baseTime.Add(time.Duration(r.Int64N(1e15))),
		Params:  sweeps.Params{"lr": r.Float64(), "seed": r.Int64N(1e6), "any": values[r.IntN(len(values))]},
		Metrics: map[string]sweeps.Summary{},
	}
	if r.IntN(2) == 0 {
		tr.Ended = tr.Started.Add(time.Duration(r.Int64N(1e12)))
		tr.WorkerName = "alpha"
	}
	if r.IntN(4) == 0 {
		tr.Outcome = sweeps.Outcome{Class: sweeps.ClassStopped, Message: "it was bad"}
	} else if r.IntN(4) == 0 {
		tr.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, Message: fmt.Sprintf("exit code %d", r.IntN(3))}
	}
	if r.IntN(3) == 0 {
		tr.Params["optimizer"] = map[string]any{"name": "adam", "beta": map[string]any{"1": 0.9}}
	}
	if r.IntN(3) == 0 {
		tr.Run = &sweeps.Provenance{ID: fmt.Sprintf("r%d", r.IntN(3)), Command: []string{"x"}, Code: "c1"}
		if tr.Run.ID != "r0" {
			tr.Run.GPUs = []string{"0.5 of GPU-" + tr.Run.ID}
		}
	}
	if r.IntN(9) == 0 {
		tr.ReusedFrom = sweeps.Origin{AttemptRef: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s2", Index: 7}, Attempt: 2}, SweepName: "other"}
	}
	if r.IntN(3) == 0 {
		tr.Lineage = &sweeps.Lineage{Parent: r.Int64N(key.Index + 1)}
		tr.Past = []sweeps.PastAttempt{{Attempt: 1, WorkerName: "beta", Started: baseTime, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: "gone"}, Run: tr.Run}}
	}
	if r.IntN(5) == 0 {
		tr.Machines = []sweeps.Machine{{Worker: "w1", Name: "alpha", Port: 21000}, {Worker: "w2", Name: "beta", Ended: baseTime}}
	}
	if r.IntN(5) == 0 {
		tr.Trained = time.Duration(1 + r.Int64N(1e12))
	}
	if key.Index%4 == 1 { // the newest version of the record
		tr.Checkpoints = []sweeps.Checkpoint{{Attempt: 1, Digest: "d", ValuePairing: sweeps.PairingAfter}}
		tr.Pruning = sweeps.Pruning{Stop: "it fell behind", Values: 3}
		tr.Origin.Kind = sweeps.OriginRepeated
	}
	if key.Index%5 == 1 {
		tr.Outcome.Cause = sweeps.CauseRecurring
		tr.Unranked = []sweeps.Unranked{"", sweeps.UnrankedSpoiled, sweeps.UnrankedPruned}[r.IntN(3)]
		if tr.State == sweeps.TrialRunning {
			tr.Unranked = ""
		}
	}
	for _, name := range []string{"loss", "val/acc"} {
		var sum sweeps.Summary
		for step := range r.Int64N(4) {
			value := r.NormFloat64()
			if r.IntN(8) == 0 {
				value = []float64{math.NaN(), math.Inf(1)}[r.IntN(2)]
			}
			sum = sum.Add(sweeps.Point{Metric: name, Step: step, Value: value})
		}
		if r.IntN(4) > 0 {
			tr.Metrics[name] = sum
		}
	}
	return tr
}

// expectedCells returns the expected cells of a trial's row, by space and name.
func expectedCells(t *sweeps.Trial) map[string]any {
	cells := map[string]any{}
	put := func(space columns.Space, name string, v any) { cells[fmt.Sprintf("%d %s", space, name)] = v }
	worker := t.WorkerName
	message := t.Outcome.Message
	if worker == "" {
		worker = string(t.Worker)
	}
	if t.Outcome.Class == sweeps.ClassStopped {
		message = ""
	}
	put(columns.Field, columns.Index, t.Index)
	put(columns.Field, columns.Trial, string(t.ID))
	put(columns.Field, columns.Attempts, int64(t.Attempts()))
	for name, text := range map[string]string{
		columns.State: string(t.State), columns.Worker: worker, columns.Class: string(t.Outcome.Class), columns.Error: message,
		columns.Code: t.CodeVersion(), columns.GPU: t.Run.Devices(), columns.ReusedFrom: t.ReusedFrom.String(), columns.Origin: t.Origin.Kind.Text(),
		columns.Unranked: string(t.Unranked), columns.Cause: string(t.Outcome.Cause),
	} {
		if text != "" {
			put(columns.Field, name, text)
		}
	}
	for name, at := range map[string]time.Time{columns.Started: t.Started, columns.Ended: t.Ended} {
		if !at.IsZero() {
			put(columns.Field, name, at.UnixNano())
		}
	}
	if l := t.Lineage; l != nil && l.Parent != t.Index {
		put(columns.Field, columns.Parent, l.Parent)
	}
	for _, leaf := range t.Params.Leaves() {
		if leaf.Value != nil {
			put(columns.Param, leaf.Path, leaf.Value)
		}
	}
	for name, s := range t.Shown().Metrics {
		if s.Count == 0 {
			continue
		}
		for space, v := range map[columns.Space]any{
			columns.Last: s.Last, columns.LastStep: s.LastStep, columns.Min: s.Min, columns.MinStep: s.MinStep,
			columns.Max: s.Max, columns.MaxStep: s.MaxStep, columns.Count: s.Count,
		} {
			put(space, name, v)
		}
	}
	return cells
}

// sameCells compares rows. Most rows are exactly equal, and reflect.DeepEqual sees that much faster than cmp.
func sameCells(a, b map[string]any) bool {
	return reflect.DeepEqual(a, b) || cmp.Equal(a, b, sameRecord)
}

// batchCells returns the cells of the trials in a batch.
func batchCells(t *testing.T, b *columns.Batch) []map[string]any {
	t.Helper()
	rows := make([]map[string]any, b.Rows())
	indices, err := b.Indices()
	if err != nil {
		t.Fatal(err)
	}
	for i := range rows {
		rows[i] = map[string]any{fmt.Sprintf("%d %s", columns.Field, columns.Index): indices[i]}
	}
	var c *columns.Column
	for _, h := range b.Heads() {
		var err error
		if c, err = b.Column(h.Key, c); err != nil {
			t.Fatal(err)
		}
		present := 0
		name := fmt.Sprintf("%d %s", h.Space, h.Name)
		for i := range rows {
			if c.Has(i) {
				present++
			}
			if v := c.Value(i); v != nil {
				rows[i][name] = v
			}
		}
		if present != h.Present {
			t.Errorf("column %v has %d values, its head says %d", h.Key, present, h.Present)
		}
	}
	return rows
}
