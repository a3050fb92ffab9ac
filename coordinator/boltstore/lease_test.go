package boltstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// A process that has lost its home writes nothing more.
func TestLostHome(t *testing.T) {
	dir := t.TempDir()
	s := openHome(t, dir, quick)
	if err := s.State.Commit(seedChanges()); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(dir, "claim-1"), filepath.Join(dir, "claim-2")); err != nil { // as if another process had taken it
		t.Fatal(err)
	}
	told(t, s.State.Commit(seedChanges()), sweeps.ErrStorage, fileio.ErrLost.Error())
	_, err := s.Logs.Append(sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s1"}, Attempt: 1}, "stdout", 0, []byte("late"))
	told(t, err, sweeps.ErrStorage, fileio.ErrLost.Error())
	select {
	case <-s.Lost():
	case <-time.After(time.Minute):
		t.Error("nobody is told")
	}
}

// What a process still writes into files that it had open does not reach the home after detach.
func TestReplaceWithCopy(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.db")
	if err := os.WriteFile(path, []byte("records"), 0o640); err != nil {
		t.Fatal(err)
	}
	late, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := replaceWithCopy(path); err != nil {
		t.Fatal(err)
	}
	_, err = late.WriteString("damage!")
	if err := errors.Join(err, late.Close()); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(path); string(text) != "records" || err != nil {
		t.Errorf("the file has %q, error %v", text, err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the file has the mode %v, error %v", info.Mode(), err)
	}
}
