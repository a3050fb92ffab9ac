package boltstore

import (
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"syscall"
	"time"

	bolterrors "go.etcd.io/bbolt/errors"

	"swath/sweeps"
)

// storageError says that doing something to the file or directory at path failed,
// and what the user can do about it.
func storageError(action, path string, err error) error {
	// The system's errors repeat the path, so it is removed from them.
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) {
		err = pathErr.Err
	}
	return fmt.Errorf("%w: %s %s: %w%s", sweeps.ErrStorage, action, path, err, storageHint(err))
}

// storageHint returns the end of the message for an error of the system or of bbolt, or "" if there is nothing to add.
func storageHint(err error) string {
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return "; hint: free some space on that disk, or choose a home directory on another disk with --home DIR"
	case errors.Is(err, syscall.EDQUOT):
		return "; hint: free some of your disk quota, or choose a home directory on another disk with --home (over SSH, --remote-home)"
	case errors.Is(err, syscall.ENODEV):
		return "; hint: this file system does not support shared mmap, so choose a home directory on another one with --home (over SSH, --remote-home)"
	case errors.Is(err, syscall.EFBIG):
		return "; hint: raise the limit on file sizes (ulimit -f), or choose another home directory with --home"
	case errors.Is(err, syscall.EROFS), errors.Is(err, fs.ErrPermission):
		return "; hint: make it writable for this user, or choose another home directory with --home"
	case errors.Is(err, syscall.ENOTDIR), errors.Is(err, syscall.EISDIR):
		return "; hint: move the file or directory that is in the way, or choose another home directory with --home"
	case errors.Is(err, syscall.ENOSYS), errors.Is(err, syscall.ENOLCK), errors.Is(err, syscall.EOPNOTSUPP):
		return "; hint: mount this file system with support for flock (on Lustre, -o flock), or choose another home directory with --home (over SSH, --remote-home)"
	case errors.Is(err, bolterrors.ErrDatabaseReadOnly):
		return ": it was opened read-only"
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return ": the store was closed"
	}
	return ""
}

// newDamagedError says that a file holds what swath never writes.
func newDamagedError(path string, cause any) error { return &damagedError{path, cause} }

type damagedError struct {
	path  string
	cause any
}

func (e *damagedError) Error() string {
	return fmt.Sprintf("%v: %s is damaged (%v); hint: restore it from a backup, or move it away to start with an empty one", sweeps.ErrStorage, e.path, e.cause)
}

// Unwrap returns the class of the error.
func (e *damagedError) Unwrap() error { return sweeps.ErrStorage }

// isDomainError reports whether err is about the request, not about the disk.
func isDomainError(err error) bool {
	return errors.Is(err, sweeps.ErrNotFound) || errors.Is(err, sweeps.ErrInvalid) ||
		errors.Is(err, sweeps.ErrConflict) || errors.Is(err, sweeps.ErrStorage)
}

// lastWrite remembers in memory whether the last write to a store failed. Each store has its own, because a full quota stops a log from
// growing while a database still reuses its pages.
type lastWrite struct{ failure atomic.Pointer[failedWrite] }

type failedWrite struct {
	err error
	at  time.Time
}

// failureExpiry ends the report of a write that nobody repeats, such as the upload of a canceled trial.
const failureExpiry = 5 * time.Minute

// recordResult records the result of a write. An error about the request says nothing about the disk.
func (l *lastWrite) recordResult(err *error) {
	switch {
	case *err == nil:
		l.failure.Store(nil)
	case errors.Is(*err, sweeps.ErrStorage) && !errors.Is(*err, errUnchanged):
		l.failure.Store(&failedWrite{*err, time.Now()})
	}
}

// WriteError returns the error of a store whose last write failed, or nil if there is none.
func (s *Stores) WriteError() error {
	for _, l := range s.writes {
		if f := l.failure.Load(); f != nil && time.Since(f.at) < failureExpiry {
			return f.err
		}
	}
	return nil
}
