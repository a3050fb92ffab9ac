package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

var firstBackup = time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)

// smallBackup returns a home with one file, and a directory with its backup.
func smallBackup(t *testing.T, by Writer) (home, string) {
	t.Helper()
	h, dir := home{t, t.TempDir()}, t.TempDir()
	h.write("state.db", []byte("records"))
	if _, err := WriteIncremental(dir, by, h.snapshot, firstBackup); err != nil {
		t.Fatal(err)
	}
	return h, dir
}

func TestArchiveAndDirectoryHaveTheSameContent(t *testing.T) {
	h, dir := smallBackup(t, Writer{})
	var archive bytes.Buffer
	if err := WriteArchive(&archive, h.snapshot); err != nil {
		t.Fatal(err)
	}
	out := home{t, t.TempDir()}
	out.write("home.tar", archive.Bytes())
	h.same(filepath.Join(out.dir, "home.tar"))

	r, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if size, err := r.Seek(0, io.SeekEnd); err != nil || size != int64(archive.Len()) {
		t.Errorf("the size is %d (%v), want %d", size, err, archive.Len())
	}
	if _, err := r.Seek(-1, io.SeekStart); err == nil {
		t.Error("a negative offset was accepted")
	}
	_, err = r.Seek(500-int64(archive.Len()), io.SeekCurrent)
	if rest, readErr := io.ReadAll(r); err != nil || readErr != nil || !bytes.Equal(rest, archive.Bytes()[500:]) {
		t.Errorf("the content after a seek differs: %v, %v", err, readErr)
	}
}

func TestDamagedBackupIsNotRestored(t *testing.T) {
	for name, damage := range map[string]func(list, chunk string) error{
		"changed chunk": func(_, chunk string) error { return os.WriteFile(chunk, []byte("other"), 0o600) },
		"missing chunk": func(_, chunk string) error { return os.Remove(chunk) },
		"missing list":  func(list, _ string) error { return os.Remove(list) },
		"newer format":  func(list, _ string) error { return os.WriteFile(list, nil, 0o600) },
		"cut list":      func(list, _ string) error { return os.WriteFile(list, []byte(manifestHeader+"a"), 0o600) },
		"bad file line": func(list, _ string) error { return os.WriteFile(list, []byte(manifestHeader+"file x\n"), 0o600) },
	} {
		_, dir := smallBackup(t, Writer{})
		chunks, _ := filepath.Glob(filepath.Join(dir, "chunks", "*", "*"))
		if err := damage(filepath.Join(dir, firstBackup.Format(manifestNameLayout)), chunks[0]); err != nil {
			t.Fatal(err)
		}
		r, err := Open(dir)
		if err == nil {
			_, err = io.ReadAll(r)
		}
		if err == nil || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: got %v, want an error that names the backup", name, err)
		}
	}
}

func TestFailedBackupLeavesTheLastOneIntact(t *testing.T) {
	h, dir := smallBackup(t, Writer{})
	failing := func(func(string, fs.File) error) error { return io.ErrUnexpectedEOF }
	if _, err := WriteIncremental(dir, Writer{}, failing, firstBackup.Add(time.Hour)); !errors.Is(err, sweeps.ErrStorage) {
		t.Errorf("got %v, want a storage error", err)
	}
	h.same(dir)
}

func TestOnlyOneBackupIsWrittenAtATime(t *testing.T) {
	h, dir := smallBackup(t, Writer{})
	_, err := WriteIncremental(dir, Writer{}, func(add func(string, fs.File) error) error {
		if _, err := WriteIncremental(dir, Writer{}, h.snapshot, firstBackup.Add(2*time.Hour)); err == nil {
			t.Error("a concurrent backup was written")
		}
		return h.snapshot(add)
	}, firstBackup.Add(time.Hour))
	if err != nil {
		t.Error(err)
	}
}

func TestReplacedCoordinatorWritesNoBackup(t *testing.T) {
	original, restored := Writer{Home: "h", Machine: "old"}, Writer{Home: "h", RestoredAt: 1, Machine: "new"}
	h, dir := smallBackup(t, original)
	if err := restored.Claim(dir); err != nil {
		t.Fatal(err)
	}
	_, err := WriteIncremental(dir, original, h.snapshot, firstBackup.Add(time.Hour))
	if replaced := (*ReplacedError)(nil); !errors.As(err, &replaced) || replaced.By != restored {
		t.Errorf("got %v, want it to name the replacement", err)
	}
	if list, err := ListNewestFirst(dir); err != nil || len(list) != 1 || WriterOf(dir) != restored {
		t.Errorf("the backups are %v (%v), by %+v", list, err, WriterOf(dir))
	}
	if err := original.Claim(filepath.Join(dir, "not mounted yet")); err != nil {
		t.Errorf("claiming a missing directory: %v", err)
	}
}
