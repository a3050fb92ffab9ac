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

// claimHome takes the home for this process, unless it only reads. The locks of bbolt do not reach other machines on every file system.
func claimHome(dir string, opts Options) (c *fileio.DirLease, err error) {
	if opts.ReadOnly || opts.LockTimeout < defaultLockTimeout {
		err = fileio.Held(dir)
	}
	held := (*fileio.HeldError)(nil)
	for began := time.Now(); err == nil && c == nil && !opts.ReadOnly; {
		c, err = fileio.Take(dir, opts.Waits)
		if errors.As(err, &held) && time.Since(began) < opts.LockTimeout { // a command may change the home for a moment
			time.Sleep(10 * time.Millisecond)
			err = nil
		}
	}
	if errors.As(err, &held) {
		return nil, inUse(dir, held)
	}
	if err != nil {
		return nil, storageError("take", dir, err)
	}
	if c == nil || !c.Forced {
		return c, nil
	}
	for _, name := range []string{stateLayout.name, metricsLayout.name} {
		if err := detach(filepath.Join(dir, name)); err != nil {
			c.Release()
			return nil, err
		}
	}
	_ = os.Remove(filepath.Join(dir, columnsName)) // it is made again
	return c, nil
}

// inUse says that another process works on the home.
func inUse(dir string, who error) error {
	return fmt.Errorf("%w: the home %s is in use (%w): stop that process, connect to it with --coordinator HOST:PORT, or choose another home with --home. If its machine is off, try again after %s",
		sweeps.ErrConflict, dir, who, fileio.LeaseTimeout())
}

// detach replaces a file by a copy. A process that fell silent in the middle of a commit may finish it later: it then writes into a
// file without a name. The copy begins with the pages that say which other pages count, so it has the commit either whole or not.
func detach(path string) error {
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
		return storageError("look at", path, err)
	}
	to, err := os.OpenFile(copyOf(path), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, info.Mode())
	if err != nil {
		return storageError("copy", path, err)
	}
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Sync(), to.Close()); err == nil {
		err = fileio.Rename(copyOf(path), path)
	}
	if err != nil {
		_ = os.Remove(copyOf(path)) // the first error tells more
		return storageError("copy", path, err)
	}
	return nil
}
