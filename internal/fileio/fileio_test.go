package fileio

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestReplace(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a")
	for name, replace := range map[string]func(string, []byte) error{"at once": Replace, "durably": ReplaceDurably} {
		for _, content := range []string{"the first, which is longer", "second"} {
			if err := replace(path, []byte(content)); err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile(path); string(got) != content || err != nil {
				t.Errorf("%s: the file has %q, error %v", name, got, err)
			}
		}
		if err := replace(filepath.Join(dir, "missing", "a"), nil); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: in a folder that is not there: %v", name, err)
		}
	}
	// A directory in the way is an error, and nothing else stays behind.
	if err := os.MkdirAll(filepath.Join(dir, "full", "x"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Replace(filepath.Join(dir, "full"), nil); err == nil {
		t.Error("a folder was replaced")
	}
	if list, err := os.ReadDir(dir); len(list) != 2 || err != nil {
		t.Errorf("the folder has %v, error %v", list, err)
	}
}

func TestLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	var both [2]*os.File
	for i := range both {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Close() }() // closed twice, or with nothing written
		both[i] = f
	}
	if err := TryLock(both[0]); err != nil {
		t.Fatal(err)
	}
	if err := TryLock(both[1]); !errors.Is(err, ErrLocked) {
		t.Errorf("a file that is locked: %v", err)
	}
	if err := both[0].Close(); err != nil {
		t.Fatal(err)
	}
	if err := Lock(both[1]); err != nil {
		t.Errorf("a file that was freed: %v", err)
	}
	reader, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reader.Close() }() // it was read
	if err := TryLock(reader); err == nil || errors.Is(err, ErrLocked) {
		t.Errorf("a file that is open for reading, which NFS refuses to lock: %v", err)
	}
}
