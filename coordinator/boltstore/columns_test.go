package boltstore

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// statesOf asks for the columns of the sweep s, and counts the trials by state.
func statesOf(t *testing.T, s *Stores) string {
	t.Helper()
	batches, err := s.State.Columns("s", s.Metrics.Summaries)
	if err != nil {
		t.Fatal(err)
	}
	counts := map[any]int{}
	for _, b := range batches {
		c, err := b.Column(columns.Key{Name: columns.State}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range b.Rows() {
			counts[c.Value(i)]++
		}
	}
	return fmt.Sprint(counts)
}

func finishedTrials(from, to int64, state sweeps.TrialState) (c dispatch.Changes) {
	for i := from; i < to; i++ {
		c.Trials = append(c.Trials, &sweeps.Trial{TrialKey: sweeps.TrialKey{Sweep: "s", Index: i}, ID: sweeps.TrialID(fmt.Sprintf("%04d", i)), State: state, Params: sweeps.Params{"x": i}})
	}
	return c
}

// The file of columns holds over restarts, and only for the records that it was made of.
func TestColumnsFile(t *testing.T) {
	dir := t.TempDir()
	kept := func(s *Stores) int { return len(s.columns.batchesOfSweep(1)) }
	open := func(opts Options) *Stores {
		t.Helper()
		opts.batchRows = 10
		s, err := Open(dir, opts)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	closed := func(s *Stores) {
		t.Helper()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(s *Stores, want string) {
		t.Helper()
		if got := statesOf(t, s); got != want {
			t.Errorf("the trials are %s, want %s", got, want)
		}
	}
	readOnly := Options{ReadOnly: true}

	s := open(Options{NoSync: true})
	c := finishedTrials(0, 100, sweeps.TrialFinished)
	c.Sweeps = []*sweeps.Sweep{{ID: "s", Name: "s", DispatchedTrials: 100}}
	if err := s.State.Commit(c); err != nil {
		t.Fatal(err)
	}
	closed(s) // nobody has asked yet

	s = open(readOnly)
	if n := kept(s); n != 10 {
		t.Errorf("%d batches were kept, want 10", n)
	}
	expect(s, "map[finished:100]")
	closed(s)

	// A program that knows nothing of columns changes a record.
	f, err := openFile(dir, stateLayout, quick)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := encodeTrials(finishedTrials(3, 4, sweeps.TrialFailed).Trials)
	err = errors.Join(err, f.update(func(tx *bbolt.Tx) error {
		_, err := putTrials(tx, rows)
		return err
	}), f.close())
	if err != nil {
		t.Fatal(err)
	}
	s = open(readOnly)
	if n := kept(s); n != 0 {
		t.Errorf("%d batches hold for other records", n)
	}
	expect(s, "map[failed:1 finished:99]")
	closed(s) // a reader writes the file anew
	s = open(Options{NoSync: true})
	if n := kept(s); n != 10 {
		t.Errorf("%d batches are there after a reader, want 10", n)
	}
	expect(s, "map[failed:1 finished:99]")

	// A trial that runs again is no longer in a batch of the file.
	if err := s.State.Commit(finishedTrials(50, 51, sweeps.TrialPending)); err != nil {
		t.Fatal(err)
	}
	if n := kept(s); n != 9 {
		t.Errorf("%d batches hold after a change, want 9", n)
	}
	expect(s, "map[failed:1 finished:98 pending:1]")
	closed(s)

	if err := os.WriteFile(filepath.Join(dir, columnsName), []byte("garbage"), 0o644); err != nil {
		t.Fatal(err)
	}
	s = open(readOnly)
	expect(s, "map[failed:1 finished:98 pending:1]")
	closed(s)
}

// After a crash the columns are those of the records, whatever is left of their file, and most of them need not be read again.
func TestColumnsAfterCrash(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	dir := t.TempDir()
	small := Options{NoSync: true, batchRows: 10}
	s := openHome(t, dir, small)
	if err := s.State.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "s", Name: "s", DispatchedTrials: 1000}}}); err != nil {
		t.Fatal(err)
	}
	believed := 0
	for next, round := int64(0), 0; round < 40; round++ {
		c := finishedTrials(next, next+r.Int64N(60), sweeps.TrialFinished)
		next += int64(len(c.Trials))
		if r.IntN(3) == 0 && next > 0 { // one that had ended runs, or has run, again
			at := r.Int64N(next)
			again := finishedTrials(at, at+1, []sweeps.TrialState{sweeps.TrialPending, sweeps.TrialFailed}[r.IntN(2)])
			c.Trials = append(c.Trials, again.Trials...)
		}
		if err := s.State.Commit(c); err != nil {
			t.Fatal(err)
		}
		if r.IntN(4) == 0 {
			statesOf(t, s)
		}
		crashed := t.TempDir()
		for _, name := range []string{columnsName, stateLayout.name, metricsLayout.name} {
			b, err := os.ReadFile(filepath.Join(dir, name))
			if errors.Is(err, os.ErrNotExist) {
				continue
			}
			if name == columnsName && r.IntN(2) == 0 {
				if at := r.IntN(len(b)); r.IntN(2) == 0 {
					b = b[:at]
				} else {
					b[at] ^= 1 << r.IntN(8)
				}
			}
			if err = errors.Join(err, os.WriteFile(filepath.Join(crashed, name), b, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		small.ReadOnly = r.IntN(2) == 0
		after, err := Open(crashed, small)
		if err != nil {
			t.Fatal(err)
		}
		believed += len(after.columns.batchesOfSweep(1))
		want := map[int64]string{}
		err = after.State.Trials("s", 0, func(tr *sweeps.Trial) bool { want[tr.Index] = string(tr.State); return true })
		if got := stateByIndex(t, after); err != nil || !maps.Equal(got, want) {
			t.Errorf("round %d: the columns say %v, the records %v, error %v", round, got, want, err)
		}
		if err := after.Close(); err != nil {
			t.Error(err)
		}
	}
	if believed == 0 {
		t.Error("no batch was found again after any crash")
	}
}

// stateByIndex reads the states of the trials of the sweep s from its columns.
func stateByIndex(t *testing.T, s *Stores) map[int64]string {
	t.Helper()
	batches, err := s.State.Columns("s", s.Metrics.Summaries)
	if err != nil {
		t.Fatal(err)
	}
	states := map[int64]string{}
	for _, b := range batches {
		c, err := b.Column(columns.Key{Name: columns.State}, nil)
		if err != nil {
			t.Fatal(err)
		}
		first, _ := b.Range()
		for i := range b.Rows() {
			states[first+int64(i)], _ = c.Value(i).(string)
		}
	}
	return states
}

// Trials that have ended become batches without anybody asking.
func TestColumnsAreMadeBesideCommits(t *testing.T) {
	dir := t.TempDir()
	s := openHome(t, dir, Options{NoSync: true, batchRows: 10})
	c := finishedTrials(0, 45, sweeps.TrialFinished)
	c.Trials[12].State = sweeps.TrialRunning
	c.Sweeps = []*sweeps.Sweep{{ID: "s", Name: "s", DispatchedTrials: 45}}
	if err := s.State.Commit(c); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); len(s.columns.batchesOfSweep(1)) < 3; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d batches were made, want 3", len(s.columns.batchesOfSweep(1)))
		}
	}
	if i := s.columns.findBatch(rowID{1, 12}); i >= 0 {
		t.Error("a batch has a trial that runs")
	}
}

// What a question read is not read again by who was about to.
func TestColumnsAreMadeOnce(t *testing.T) {
	s := openHome(t, t.TempDir(), Options{NoSync: true, batchRows: 10})
	s.cacheBuilder.stop()
	c := finishedTrials(0, 45, sweeps.TrialFinished)
	c.Sweeps = []*sweeps.Sweep{{ID: "s", Name: "s", DispatchedTrials: 45}}
	if err := s.State.Commit(c); err != nil {
		t.Fatal(err)
	}
	state := s.State.(*stateStore)
	parts, err := state.splitIntoRanges("s")
	if err != nil || len(parts) < 4 {
		t.Fatalf("%d parts, error %v", len(parts), err)
	}
	statesOf(t, s)
	end := s.columns.end
	for i := range parts {
		(&batchScanner{store: state, sweep: "s", summaries: s.Metrics.Summaries}).cacheIfEnded(&parts[i])
	}
	if s.columns.end != end {
		t.Errorf("the file grew from %d to %d bytes", end, s.columns.end)
	}
}

func TestAFailedScanLeavesNoRowsForTheNextRange(t *testing.T) {
	dir := t.TempDir()
	seed(t, dir) // trial 0 is running, and there is no other
	scan := &batchScanner{store: openHome(t, dir, quick).State.(*stateStore), sweep: "s1"}
	scan.summaries = func(sweeps.AttemptRef) (map[string]sweeps.Summary, error) { return nil, sweeps.ErrStorage }
	if _, err := scan.readBatches(&trialRange{sweepNumber: 1, to: 1}); !errors.Is(err, sweeps.ErrStorage) {
		t.Fatalf("the scan ended with %v, want %v", err, sweeps.ErrStorage)
	}
	batches, err := scan.readBatches(&trialRange{sweepNumber: 1, from: 1, to: 2})
	if err != nil || len(batches) != 0 {
		t.Errorf("an empty range has %d batches and the error %v, want neither", len(batches), err)
	}
}
