package boltstore

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"swath/coordinator/backup"
	"swath/sweeps"
)

// archiveOfHome backs up a home with one trial in its first attempt, and with further files.
func archiveOfHome(t *testing.T, files ...string) []byte {
	t.Helper()
	dir := t.TempDir()
	seed(t, dir)
	s := openHome(t, dir, quick)
	for _, name := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(name), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	var archive bytes.Buffer
	if err := backup.WriteArchive(&archive, s.Snapshot); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

func TestBackupHasOnlyCompleteFilesOfRecordedAttempts(t *testing.T) {
	checkpoint := "checkpoints/" + strings.Repeat("a", 64)
	want := []string{checkpoint, "logs/s1/0/1/stdout", "gathered/s1/a.png", "access/authority.pem", "access/members.json", "up/gpu1.host"}
	omitted := []string{checkpoint + partSuffix, "logs/s1/0/2/stdout", "logs/removed/0/1/stdout", "gathered/s1/b.part", "gathered/s1/c.link", "access/lock", "up/gpu1.log"}
	var got []string
	for in := tar.NewReader(bytes.NewReader(archiveOfHome(t, slices.Concat(want, omitted)...))); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, h.Name)
	}
	if want = append(want, "metrics.db", "state.db"); !slices.Equal(got, want) {
		t.Errorf("the backup has %q, want %q", got, want)
	}
}

func TestInterruptedRestoreCanBeRepeated(t *testing.T) {
	archive, dir := archiveOfHome(t, "access/members.json"), filepath.Join(t.TempDir(), "home")
	for _, size := range []int{0, 100, 1024, len(archive) - 2048} {
		if _, err := Restore(dir, bytes.NewReader(archive[:size]), "me"); !errors.Is(err, sweeps.ErrInvalid) || Exists(dir) {
			t.Fatalf("the first %d bytes: %v; the home exists: %v", size, err, Exists(dir))
		}
	}
	if asOf, err := Restore(dir, bytes.NewReader(archive), "me"); err != nil || asOf.IsZero() {
		t.Fatalf("restored the members as of %v, %v", asOf, err)
	}
	if st, err := os.Stat(filepath.Join(dir, "access", "members.json")); err != nil || runtime.GOOS != "windows" && st.Mode().Perm() != 0o600 {
		t.Errorf("the members are not private: %v, %v", st, err)
	}
	if _, err := Restore(dir, bytes.NewReader(archive), "me"); !errors.Is(err, sweeps.ErrConflict) {
		t.Errorf("restoring over a home: %v", err)
	}
	if _, err := openHome(t, dir, quick).State.Sweep("first"); err != nil {
		t.Error(err)
	}
}

func TestRestoreRejectsForeignFiles(t *testing.T) {
	for _, h := range []tar.Header{{Name: "notes.txt"}, {Name: "logs/../../outside"}, {Name: "logs/link", Typeflag: tar.TypeSymlink, Linkname: "other"}} {
		var archive bytes.Buffer
		out := tar.NewWriter(&archive)
		if err := errors.Join(out.WriteHeader(&h), out.Close()); err != nil {
			t.Fatal(err)
		}
		parent := t.TempDir()
		_, err := Restore(filepath.Join(parent, "home"), &archive, "me")
		if left, _ := os.ReadDir(parent); !errors.Is(err, sweeps.ErrInvalid) || len(left) > 0 {
			t.Errorf("%s: %v; wrote %v", h.Name, err, left)
		}
	}
}

// A snapshot excludes commits while it begins. So if it starts during a commit, it waits for that commit and contains it.
func TestSnapshotDoesNotBeginDuringACommit(t *testing.T) {
	s := openHome(t, t.TempDir(), quick)
	state, metrics := s.files[0], s.files[1]
	commit, err := state.db.Begin(true)
	if err != nil {
		t.Fatal(err)
	}
	want, seen := commit.ID(), make(chan int, 1)
	go func() {
		defer close(seen)
		if err := withSnapshot(state, metrics, func(tx, _ *bbolt.Tx) error { seen <- tx.ID(); return nil }); err != nil {
			t.Error(err)
		}
	}()
	for range 1000 { // synctest cannot wait for a goroutine that is blocked on a mutex
		runtime.Gosched()
	}
	if err := commit.Commit(); err != nil {
		t.Error(err)
	}
	for got := range seen {
		if got != want {
			t.Errorf("the snapshot has transaction %d, want %d", got, want)
		}
	}
}

// A checkpoint may have been evicted before the backup. The error must say so, because the sweep is then restored without it.
func TestCheckpointThatABackupLacksIsNotFound(t *testing.T) {
	archive := struct {
		io.ReadSeeker
		io.Closer
	}{bytes.NewReader(archiveOfHome(t)), io.NopCloser(nil)}
	from, err := openHome(t, t.TempDir(), quick).OpenArchivedSweep(archive, "first")
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	if _, err := from.RestoreBlob(strings.Repeat("a", 64)); !errors.Is(err, sweeps.ErrNotFound) {
		t.Errorf("got %v, want %v", err, sweeps.ErrNotFound)
	}
}
