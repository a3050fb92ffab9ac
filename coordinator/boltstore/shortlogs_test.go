package boltstore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func attemptOf(index int64, attempt int) sweeps.AttemptRef {
	return sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s1", Index: index}, Attempt: attempt}
}

func filesIn(t *testing.T, dir string) (n int) {
	t.Helper()
	err := filepath.WalkDir(dir, func(string, fs.DirEntry, error) error { n++; return nil })
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Thousands of trials that print a line need few files, also if the machine crashed and left garbage. A trial that prints much gets a file.
func TestShortOutputSharesFiles(t *testing.T) {
	home := t.TempDir()
	s := openHome(t, home, quick)
	say := func(index int64, offset int, text string) {
		t.Helper()
		if next, err := s.Logs.Append(attemptOf(index, 1), "stdout", int64(offset), []byte(text)); err != nil || next != int64(offset+len(text)) {
			t.Fatalf("trial %d has %d bytes, %v; want %d", index, next, err, offset+len(text))
		}
	}
	const trials = 3000
	for i := range int64(trials) {
		say(i, 0, fmt.Sprintf("trial %d begins\n", i))
	}
	if n := filesIn(t, filepath.Join(home, "logs")); n > trials/trialsPerShortLogFile+3 {
		t.Errorf("the output of %d trials takes %d files and folders", trials, n)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	shared := filepath.Join(home, "logs", "s1", "short-256")
	content, err := os.ReadFile(shared)
	if err == nil {
		err = os.WriteFile(shared, append(content, make([]byte, 100)...), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	s = openHome(t, home, quick)
	long := strings.Repeat("x", 2*maxShortLogBytes)
	first := len("trial 300 begins\n")
	say(300, first, "and goes on\n")
	say(301, first, long)
	for i, want := range map[int64]string{299: "trial 299 begins\n", 300: "trial 300 begins\nand goes on\n", 301: "trial 301 begins\n" + long} {
		got, err := s.Logs.Read(attemptOf(i, 1), "stdout", 0, 1<<20)
		if err != nil || string(got) != want {
			t.Errorf("trial %d printed %.50q, %v", i, got, err)
		}
	}
	if _, err := os.Stat(filepath.Join(home, "logs", "s1", "301", "1", "stdout")); err != nil {
		t.Error(err)
	}
}

// A restored coordinator gives the numbers of later attempts again, so a backup has no output of them.
func TestBackupOfShortOutput(t *testing.T) {
	s := openHome(t, t.TempDir(), quick)
	sweep := &sweeps.Sweep{ID: "s1", Name: "s1", State: sweeps.SweepRunning}
	trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Sweep: "s1"}, ID: "a", State: sweeps.TrialRunning, Attempt: 1}
	if err := s.State.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{sweep}, Trials: []*sweeps.Trial{trial}}); err != nil {
		t.Fatal(err)
	}
	for attempt := 1; attempt <= 2; attempt++ {
		if _, err := s.Logs.Append(attemptOf(0, attempt), "stdout", 0, fmt.Appendf(nil, "attempt %d", attempt)); err != nil {
			t.Fatal(err)
		}
	}
	restored := t.TempDir()
	err := s.Snapshot(func(name string, f fs.File) error {
		var content bytes.Buffer
		_, err := io.Copy(&content, f)
		path := filepath.Join(restored, name)
		return errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content.Bytes(), 0o644))
	})
	if err != nil {
		t.Fatal(err)
	}
	s = openHome(t, restored, quick)
	for attempt, want := range []string{1: "attempt 1", 2: ""} {
		if got, err := s.Logs.Read(attemptOf(0, attempt), "stdout", 0, 100); err != nil || string(got) != want {
			t.Errorf("attempt %d printed %q, %v; want %q", attempt, got, err, want)
		}
	}
}

// Long output keeps its beginning and its end, and says what is missing.
func TestShorten(t *testing.T) {
	s := openHome(t, t.TempDir(), quick)
	long := "begins\n" + strings.Repeat("x", 1<<20) + "\nends"
	for i := range int64(2) {
		if _, err := s.Logs.Append(attemptOf(i, 1), "stdout", 0, []byte(long)); err != nil {
			t.Fatal(err)
		}
	}
	if s.Logs.IsShortened("s1") {
		t.Error("it was not shortened yet")
	}
	before, err := s.Logs.Size(t.Context())
	for _, want := range []int64{int64(len(long)) - 2*keptBytesPerEnd, 0} { // the second time there is nothing to do
		if freed, e := s.Logs.Shorten("s1", func(index int64) bool { return index == 1 }); errors.Join(err, e) != nil || freed != want {
			t.Fatalf("freed %d bytes, %v, want %d", freed, errors.Join(err, e), want)
		}
	}
	if after, err := s.Logs.Size(t.Context()); err != nil || after > before-900_000 || !s.Logs.IsShortened("s1") {
		t.Errorf("%d bytes of %d are left, %v", after, before, err)
	}
	got, err := s.Logs.Read(attemptOf(0, 1), "stdout", 0, 1<<21)
	if err != nil || !bytes.HasPrefix(got, []byte("begins\n")) || !bytes.HasSuffix(got, []byte("\nends")) || !bytes.Contains(got, []byte("--log-quota")) {
		t.Errorf("it has %d bytes, %v: %.20q … %q", len(got), err, got, got[max(0, len(got)-20):])
	}
	if got, err := s.Logs.Read(attemptOf(1, 1), "stdout", 0, 1<<21); err != nil || string(got) != long {
		t.Errorf("the spared output has %d bytes, %v", len(got), err)
	}
}
