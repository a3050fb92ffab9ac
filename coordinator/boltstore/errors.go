package boltstore

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	bolterrors "go.etcd.io/bbolt/errors"

	"swath/sweeps"
)

// storageError says that doing something to the file or directory at path failed,
// and what the user can do about it.
func storageError(doing, path string, err error) error {
	// The system's errors repeat the path, so it is removed from them.
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) {
		err = pathErr.Err
	}
	if hint := hint(err); hint != "" {
		return fmt.Errorf("%w: %s %s: %w%s", sweeps.ErrStorage, doing, path, err, hint)
	}
	return fmt.Errorf("%w: %s %s: %w", sweeps.ErrStorage, doing, path, err)
}

// hint returns the end of the message for an error of the system or of bbolt, or "" if there is nothing to add.
func hint(err error) string {
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return "; hint: free some space on that disk, or choose a home directory on another disk with --home DIR"
	case errors.Is(err, syscall.EDQUOT):
		return "; hint: free some of your disk quota, or choose a home directory on another disk with --home"
	case errors.Is(err, syscall.EFBIG):
		return "; hint: raise the limit on file sizes (ulimit -f), or choose another home directory with --home"
	case errors.Is(err, syscall.EROFS), errors.Is(err, fs.ErrPermission):
		return "; hint: make it writable for this user, or choose another home directory with --home"
	case errors.Is(err, syscall.ENOTDIR), errors.Is(err, syscall.EISDIR):
		return "; hint: move the file or directory that is in the way, or choose another home directory with --home"
	case errors.Is(err, syscall.ENOSYS), errors.Is(err, syscall.ENOLCK), errors.Is(err, syscall.EOPNOTSUPP):
		return "; hint: mount this file system with support for flock (on Lustre, -o flock), or choose another home directory with --home"
	case errors.Is(err, bolterrors.ErrDatabaseReadOnly):
		return ": it was opened read-only"
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return ": the store was closed"
	}
	return ""
}

// damaged says that a file holds what swath never writes.
func damaged(path string, what any) error { return &damagedError{path, what} }

type damagedError struct {
	path string
	what any
}

func (e *damagedError) Error() string {
	return fmt.Sprintf("%v: %s is damaged (%v); hint: restore it from a backup, or move it away to start with an empty one", sweeps.ErrStorage, e.path, e.what)
}

// Unwrap returns the class of the error.
func (e *damagedError) Unwrap() error { return sweeps.ErrStorage }

// isDomain reports whether err is about the request, not about the disk.
func isDomain(err error) bool {
	return errors.Is(err, sweeps.ErrNotFound) || errors.Is(err, sweeps.ErrInvalid) ||
		errors.Is(err, sweeps.ErrConflict) || errors.Is(err, sweeps.ErrStorage)
}
