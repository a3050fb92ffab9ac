package fileio

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ErrMounted says that a file system is mounted on a path.
var ErrMounted = errors.New("a file system is mounted there")

// RemoveTree removes a path and everything below it, like [os.RemoveAll]. Use it for every directory that a user's script could
// write to: it never enters a mount point, and it removes read-only subdirectories too. It removes as much as it can. The error
// wraps [ErrMounted] if a mount point remains.
func RemoveTree(path string) error {
	err := os.Remove(path)
	if !isNotEmpty(err) {
		return wrapRemoveError(path, err)
	}
	parent, err := os.OpenRoot(filepath.Dir(filepath.Clean(path)))
	if err != nil {
		return wrapRemoveError(path, err)
	}
	defer func() { _ = parent.Close() }() // nothing is buffered
	return RemoveTreeIn(parent, filepath.Base(path))
}

// RemoveTreeIn is [RemoveTree] for a name in a root.
//
// It enters a directory only after the system has refused to remove it because it is not empty. For a mount point, the system
// answers EBUSY instead. Unlike a comparison of device numbers, this also recognizes bind mounts.
func RemoveTreeIn(parent *os.Root, name string) error {
	path := filepath.Join(parent.Name(), name)
	err := parent.Remove(name)
	if !isNotEmpty(err) {
		return wrapRemoveError(path, err)
	}
	_ = parent.Chmod(name, 0o700) // caches often make their directories read-only; the removal reports what remains
	dir, err := parent.OpenRoot(name)
	if err != nil {
		return wrapRemoveError(path, err)
	}
	if err := errors.Join(removeEntries(dir), dir.Close()); err != nil {
		return err
	}
	return wrapRemoveError(path, parent.Remove(name))
}

// removeEntries empties a directory, and returns the first error.
func removeEntries(dir *os.Root) error {
	f, err := dir.Open(".")
	if err != nil {
		return wrapRemoveError(dir.Name(), err)
	}
	names, first := f.Readdirnames(-1)
	_ = f.Close() // opened for reading
	for _, name := range names {
		if err := RemoveTreeIn(dir, name); first == nil {
			first = err
		}
	}
	return first
}

// isNotEmpty reports whether a directory could not be removed because it has entries. Go maps ENOTEMPTY to [fs.ErrExist].
func isNotEmpty(err error) bool { return errors.Is(err, fs.ErrExist) }

func wrapRemoveError(path string, err error) error {
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, syscall.EBUSY):
		return fmt.Errorf("remove %s: %w, or the file is in use", path, ErrMounted)
	}
	if inner := errors.Unwrap(err); inner != nil {
		err = inner
	}
	return &fs.PathError{Op: "remove", Path: path, Err: err}
}
