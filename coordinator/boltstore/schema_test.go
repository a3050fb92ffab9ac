package boltstore

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// makeOld turns a home's state.db into what the first release wrote. Its trials must have none of the later fields.
func makeOld(t *testing.T, dir string) {
	t.Helper()
	path := filepath.Join(dir, stateLayout.name)
	db, err := bbolt.Open(path, 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	later := 6 // bytes at the end of a record: whether its worker was silent, an empty note, no reason, preemptions, what it ran, past attempts
	err = db.Update(func(tx *bbolt.Tx) error {
		trials := tx.Bucket(trialsBucket)
		rows := map[string][]byte{}
		err := trials.ForEach(func(k, v []byte) error {
			old := asVersion4(v)
			old = old[:len(old)-later]
			old[0] = 3 // the version of the records that go with the schema
			rows[string(k)] = old
			return nil
		})
		for k, v := range rows {
			err = errors.Join(err, trials.Put([]byte(k), v))
		}
		return errors.Join(err, tx.DeleteBucket(runsBucket))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	setSchema(t, path, 5)
}

// asVersion4 converts the record of a trial that has none of the later fields, each of which then takes one byte.
func asVersion4(record []byte) []byte {
	const laterFields = 12
	return slices.Concat([]byte{4}, record[1:len(record)-laterFields])
}

// What an old home holds is read, its results can be reused, and it has a place for all that
// later versions record.
func TestFirstSchema(t *testing.T) {
	dir := t.TempDir()
	s := openHome(t, dir, quick)
	c := seedChanges()
	c.Trials[0].State = sweeps.TrialFinished
	c.Trials[0].Metrics = map[string]sweeps.Summary{"loss": {Count: 1, Last: 2}}
	if err := errors.Join(s.State.Commit(c), s.Close()); err != nil {
		t.Fatal(err)
	}
	makeOld(t, dir)
	readOld(t, dir)

	s = openHome(t, dir, quick)
	found, err := s.State.FindFinishedTrials([]sweeps.TrialID{"abc"}, map[sweeps.SweepID]bool{"s1": true})
	if err != nil || len(found) != 1 || found[0] == nil {
		t.Fatalf("found %+v, error %v", found, err)
	}
	old := found[0]
	if old.Metrics["loss"].Last != 2 || old.IsReused() || old.Continued || len(old.Checkpoints) != 0 {
		t.Errorf("found %+v", old)
	}
	if reusers, err := s.State.ReusingSweeps("s1"); err != nil || len(reusers) != 0 {
		t.Errorf("reused by %v, error %v", reusers, err)
	}
	if cordoned, err := s.State.CordonedWorkers(); err != nil || len(cordoned) != 0 {
		t.Errorf("cordoned are %v, error %v", cordoned, err)
	}
	old.Checkpoints = []sweeps.Checkpoint{{Attempt: 1, Step: 5, Digest: "d"}}
	taken := *old
	taken.Index, taken.Checkpoints = old.Index+1, nil
	taken.ReusedFrom = sweeps.Origin{AttemptRef: old.LatestAttempt(), SweepName: "first"}
	if err := s.State.Commit(dispatch.Changes{Trials: []*sweeps.Trial{old, &taken}}); err != nil {
		t.Fatal(err)
	}
	n := 0
	err = s.State.TrialsWithCheckpoints(func(tr *sweeps.Trial) bool { n += len(tr.Checkpoints); return true })
	if n != 1 || err != nil {
		t.Errorf("%d checkpoints, %v", n, err)
	}
	if reusers, err := s.State.ReusingSweeps("s1"); err != nil || len(reusers) != 1 {
		t.Errorf("reused by %v, error %v", reusers, err)
	}
}

// Whether a trial was lost by its worker's silence stood in the message only, up to schema 5.
func TestOldSilence(t *testing.T) {
	const lease = "worker a was silent for longer than its lease"
	old := []struct {
		sweeps.Trial
		silent bool
	}{
		{sweeps.Trial{State: sweeps.TrialPending, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: lease}}, true},
		{sweeps.Trial{State: sweeps.TrialCancelled, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: "the sweep was cancelled while worker a was not there to stop it"}}, true},
		{sweeps.Trial{State: sweeps.TrialFailed, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: "lost with its worker 5 times in a row, last with a: " + lease}}, true},
		{sweeps.Trial{State: sweeps.TrialPending, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: "worker a came back without it"}}, false},
		{sweeps.Trial{State: sweeps.TrialPending, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, Message: lease}}, false},
		// The attempt before the one that runs.
		{sweeps.Trial{State: sweeps.TrialRunning, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: lease}}, false},
	}
	dir := t.TempDir()
	s := openHome(t, dir, quick)
	c := dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "s1", Name: "s1", State: sweeps.SweepRunning}}}
	for i := range old {
		old[i].TrialKey = sweeps.TrialKey{Sweep: "s1", Index: int64(i)}
		c.Trials = append(c.Trials, &old[i].Trial)
	}
	if err := errors.Join(s.State.Commit(c), s.Close()); err != nil {
		t.Fatal(err)
	}
	makeOld(t, dir)
	s = openHome(t, dir, quick)
	n := 0
	err := s.State.Trials("s1", 0, func(tr *sweeps.Trial) bool {
		if want := old[tr.Index]; tr.Silent != want.silent {
			t.Errorf("a %s trial that ended as %v has Silent %v", tr.State, tr.Outcome, tr.Silent)
		}
		n++
		return true
	})
	if err != nil || n != len(old) {
		t.Errorf("%d trials, error %v", n, err)
	}
}

// readOld reads an old home, beside others who do, and leaves it to the program that wrote it.
func readOld(t *testing.T, dir string) {
	t.Helper()
	path := filepath.Join(dir, stateLayout.name)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	readOnly := quick
	readOnly.ReadOnly = true
	for range 2 {
		s, err := Open(dir, readOnly)
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}()
		n := 0
		err = errors.Join(
			s.State.Trials("s1", 0, func(*sweeps.Trial) bool { n++; return true }),
			s.State.TrialsWithCheckpoints(func(*sweeps.Trial) bool { return true }))
		if err != nil || n != 1 {
			t.Errorf("%d trials, error %v", n, err)
		}
		_, err1 := s.State.ReusingSweeps("s1")
		_, err2 := s.State.RemovedSweeps()
		_, err3 := s.State.CordonedWorkers()
		_, err4 := s.State.Columns("s1", s.Metrics.Summaries)
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			t.Error(err)
		}
	}
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("reading the home changed it, error %v", err)
	}
}
