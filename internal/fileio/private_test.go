package fileio

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestPrivateDirectories(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("folders have no modes")
	}
	parent := t.TempDir()
	mode := func(dir string, want fs.FileMode) {
		t.Helper()
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s has the mode %v, error %v; want %v", dir, info.Mode(), err, want)
		}
	}
	chmod := func(dir string, mode fs.FileMode) {
		t.Helper()
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
	}
	closes := func(dir string, want bool) {
		t.Helper()
		if wasOpen, err := RestrictToOwner(dir); err != nil || wasOpen != want {
			t.Errorf("%s: others could read it: %v, error %v", dir, wasOpen, err)
		}
	}

	// A new one is private, and stays open once its owner has opened it.
	made := filepath.Join(parent, "new", "home")
	if err := MakePrivate(made); err != nil {
		t.Fatal(err)
	}
	mode(filepath.Dir(made), 0o755)
	mode(made, 0o700)
	chmod(made, 0o755)
	closes(made, false)
	if err := MakePrivate(made); err != nil {
		t.Fatal(err)
	}
	mode(made, 0o755)

	// An earlier one is closed once. A mode that somebody has chosen stays.
	for was, becomes := range map[fs.FileMode]fs.FileMode{0o755: 0o700, 0o750: 0o750, 0o775: 0o775, 0o700: 0o700} {
		dir := filepath.Join(parent, was.String())
		if err := os.MkdirAll(filepath.Join(dir, "logs"), 0o755); err != nil {
			t.Fatal(err)
		}
		chmod(dir, was)
		closes(dir, was == 0o755)
		mode(dir, becomes)
		chmod(dir, 0o755)
		closes(dir, false)
		mode(dir, 0o755)
	}
}
