package boltstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// acquireLease takes the home's lease, unless the home is opened read-only. bbolt's locks are not enough, because some file
// systems do not share locks between machines.
func acquireLease(dir string, opts Options) (lease *fileio.DirLease, err error) {
	if opts.ReadOnly || opts.LockTimeout < defaultLockTimeout {
		err = fileio.CheckNotHeld(dir)
	}
	var held *fileio.HeldError
	for began := time.Now(); err == nil && lease == nil && !opts.ReadOnly; {
		lease, err = fileio.AcquireLease(dir, opts.OnWait)
		if errors.As(err, &held) && time.Since(began) < opts.LockTimeout { // a command may change the home for a moment
			time.Sleep(10 * time.Millisecond)
			err = nil
		}
	}
	if errors.As(err, &held) {
		return nil, homeInUseError(dir, held)
	}
	if err != nil {
		return nil, storageError("take", dir, err)
	}
	if lease == nil || !lease.Forced {
		return lease, nil
	}

	// The lease was taken from a process that may still have the files open.
	for _, name := range []string{stateLayout.name, metricsLayout.name} {
		if err := replaceWithCopy(filepath.Join(dir, name)); err != nil {
			lease.Release()
			return nil, err
		}
	}
	_ = os.Remove(filepath.Join(dir, columnsName)) // it is made again
	return lease, nil
}

// homeInUseError returns the error for a home that another process holds.
func homeInUseError(dir string, holder error) error {
	return fmt.Errorf("%w: the home directory %s is in use (%w); "+
		"hint: stop that process, connect to it with --coordinator HOST:PORT, or choose another --home. If its machine is off, try again after %s",
		sweeps.ErrConflict, dir, holder, fileio.LeaseTimeout())
}

// replaceWithCopy replaces a file with a copy. A process whose lease expired in the middle of a commit may still finish the commit, and
// then writes to the unlinked file. The meta pages are copied first, so the copy contains either the whole commit or none of it.
func replaceWithCopy(path string) error {
	from, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return storageError("open", path, err)
	}
	defer func() { _ = from.Close() }() // it was read
	info, err := from.Stat()
	if err != nil {
		return storageError("inspect", path, err)
	}
	to, err := os.OpenFile(compactCopyPath(path), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, info.Mode())
	if err != nil {
		return storageError("copy", path, err)
	}
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Sync(), to.Close(), from.Close()); err == nil { // Windows cannot replace an open file
		err = fileio.RenameDurably(compactCopyPath(path), path)
	}
	if err != nil {
		_ = os.Remove(compactCopyPath(path)) // the first error tells more
		return storageError("copy", path, err)
	}
	return nil
}
