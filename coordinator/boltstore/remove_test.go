package boltstore

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// What a removed sweep takes is freed after a crash between the two steps, down to the last
// key; and a sweep that is not removed is never purged.
func TestPurgeAfterACrash(t *testing.T) {
	dir := t.TempDir()
	seed(t, dir)
	s := openHome(t, dir, quick)
	if err := errors.Join(s.State.Purge("s1"), s.State.Commit(dispatch.Changes{RemovedSweeps: []sweeps.SweepID{"s1"}}), s.Close()); err != nil {
		t.Fatal(err)
	}
	purgedAfterACrash(t, dir)
}

// So is what a sweep takes that was coming back from a backup.
func TestCrashWhileASweepComesBack(t *testing.T) {
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "backup.tar")
	seed(t, dir)
	s := openHome(t, dir, quick)
	archive, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = archive.Close() }() // or closed already
	out := tar.NewWriter(archive)
	err = s.Snapshot(func(name string, f fs.File) error {
		info, err := f.Stat()
		if err == nil {
			err = out.WriteHeader(&tar.Header{Name: filepath.ToSlash(name), Size: info.Size()})
		}
		_, e := io.Copy(out, f)
		return errors.Join(err, e)
	})
	err = errors.Join(err, out.Close(), s.State.Commit(dispatch.Changes{RemovedSweeps: []sweeps.SweepID{"s1"}}), s.State.Purge("s1"), s.Metrics.Remove("s1"), s.Logs.Remove("s1"))
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.OpenArchivedSweep(archive, "s1")
	if err != nil {
		t.Fatal(err)
	}
	trials := 0
	err = v.RestoreTrials(func(*sweeps.Trial) { trials++ })
	if v.Close(); err != nil || trials == 0 {
		t.Fatalf("%d trials came back, error %v", trials, err)
	}
	if _, err := s.State.Sweep("s1"); !errors.Is(err, sweeps.ErrNotFound) {
		t.Errorf("half of a sweep is there: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	purgedAfterACrash(t, dir)
}

// purgedAfterACrash finishes the removal of the sweep s1, and fails the test if anything is left.
func purgedAfterACrash(t *testing.T, dir string) {
	t.Helper()
	s := openHome(t, dir, quick)
	left, err := s.State.RemovedSweeps()
	if err != nil || len(left) != 1 || left[0] != "s1" {
		t.Fatalf("to be purged: %v, error %v", left, err)
	}
	if err := errors.Join(s.State.Purge("s1"), s.Metrics.Remove("s1"), s.Logs.Remove("s1"), s.Close()); err != nil {
		t.Fatal(err)
	}
	for _, l := range []layout{stateLayout, metricsLayout} {
		db, err := bbolt.Open(filepath.Join(dir, l.name), 0o644, &bbolt.Options{ReadOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		err = db.View(func(tx *bbolt.Tx) error {
			for _, name := range l.buckets {
				if k, _ := tx.Bucket(name).Cursor().First(); k != nil {
					t.Errorf("%s: bucket %s still has %q", l.name, name, k)
				}
			}
			return nil
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "logs", "s1")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the logs' folder: %v", err)
	}
}

// An id never leads out of the logs' directory.
func TestRemoveNamesADirectory(t *testing.T) {
	s := openHome(t, t.TempDir(), quick)
	for _, id := range []sweeps.SweepID{"", ".", "..", "a/b"} {
		if err := s.Logs.Remove(id); !errors.Is(err, sweeps.ErrInvalid) {
			t.Errorf("%q: %v", id, err)
		}
	}
}

func TestRemovingASweepEndsItsReader(t *testing.T) {
	s := openHome(t, t.TempDir(), quick)
	ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}
	batch := curves.Batch{Ref: ref, Points: []sweeps.Point{{Metric: "acc"}, {Metric: "loss"}}}
	if _, err := s.Metrics.Append([]curves.Batch{batch}); err != nil {
		t.Fatal(err)
	}
	err := s.Metrics.Read(ref, "", func(sweeps.Point) bool {
		if err := s.Metrics.Remove("s"); err != nil {
			t.Fatal(err)
		}
		return true
	})
	if !errors.Is(err, sweeps.ErrNotFound) {
		t.Errorf("the read ended with %v, want %v", err, sweeps.ErrNotFound)
	}
}
