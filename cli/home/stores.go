package home

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"swath/cli/projectbackup"
	"swath/coordinator"
	"swath/coordinator/backup"
	"swath/coordinator/boltstore"
	"swath/coordinator/files"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/builtin"
)

// Only this file knows the store of a home: another store would be chosen here.

// stores are the stores of a home.
type stores = boltstore.Stores

// openOptions says how to open a home's stores.
type openOptions struct {
	readOnly    bool
	lockTimeout time.Duration // how long to wait until another process closes them; 0 for the store's default
	log         *slog.Logger  // logs the space that is given back to the disk; with nil, none is given back
}

func openStores(dir string, o openOptions) (*stores, error) {
	opts := boltstore.Options{ReadOnly: o.readOnly, LockTimeout: o.lockTimeout}
	if o.log != nil {
		opts.OnWait = func(h fileio.Holder) {
			o.log.Warn("the previous swath process did not shut down cleanly; waiting for its lock to expire", "machine", h.Machine, "for", fileio.LeaseTimeout())
		}
		opts.Reclaim = func(c boltstore.Compaction, err error) {
			if err != nil {
				o.log.Warn("cannot compact a database file", "file", c.File, "err", err)
				return
			}
			o.log.Info("compacted a database file", "file", c.File,
				"before", bytesize.Format(c.SizeBefore), "after", bytesize.Format(c.SizeAfter))
		}
	}
	return boltstore.Open(dir, opts)
}

// newCoordinator returns a coordinator of the stores of the home dir. backups is the directory of its regular backups; empty for none.
func newCoordinator(s *stores, dir, backups string, cfg coordinator.Config) *coordinator.Coordinator {
	cfg.ProjectBackups = projectbackup.Open(dir)
	cfg.Blobs = s.Blobs
	cfg.Artifacts = s.Artifacts
	cfg.EpochMetrics = map[string]sweeps.EpochMetrics{}
	for _, name := range builtin.Names() {
		t, _ := builtin.Lookup(name)
		cfg.EpochMetrics[name] = t.EpochMetrics()
	}
	cfg.TrainerContinues = func(name, param string, params sweeps.Params) bool {
		t, _ := builtin.Lookup(name)
		return t.Continues != nil && t.Continues(param, params) == nil
	}
	cfg.References, cfg.WriteError = s.References, s.WriteError
	cfg.Backup = func(w io.Writer) error { return backup.WriteArchive(w, s.Snapshot) }
	cfg.FindInBackup = func(from, sweep string) (files.SweepBackup, error) {
		return findSweepInBackup(s, cmp.Or(from, backups), sweep)
	}
	return coordinator.New(s.State, s.Metrics, s.Logs, cfg)
}

// findSweepInBackup finds a removed sweep in a backup. In a directory, it takes the latest backup that has the sweep.
func findSweepInBackup(s *stores, from, sweep string) (files.SweepBackup, error) {
	if from == "" {
		return nil, fmt.Errorf("%w: this coordinator has no scheduled backups\nhint: specify the backup that contains the sweep", sweeps.ErrInvalid)
	}
	list, err := backup.ListNewestFirst(from)
	if err != nil {
		return nil, withMachineAndUser(err)
	}
	var existsErr error // the sweep was not removed
	for _, path := range list {
		archive, err := backup.Open(path)
		if err != nil {
			return nil, withMachineAndUser(err)
		}
		found, err := s.OpenArchivedSweep(archive, sweep)
		switch {
		case err == nil:
			return found, nil
		case errors.Is(err, sweeps.ErrExists):
			existsErr = cmp.Or(existsErr, err)
		case !errors.Is(err, sweeps.ErrNotFound):
			return nil, fmt.Errorf("restore sweep %q from the backup %s: %w", sweep, path, err)
		}
	}
	if existsErr != nil {
		return nil, existsErr
	}
	return nil, fmt.Errorf("%w: the backup %s has no sweep %q", sweeps.ErrNotFound, from, sweep)
}

// withMachineAndUser adds the host name and the account to an error about a backup, because its path may come from a user on another machine.
func withMachineAndUser(err error) error {
	return fmt.Errorf("%w (on the machine %s, as the user %s)", err, fileio.MachineName(), UserName())
}

// Exists reports whether anything was ever kept in the home.
func Exists(dir string) bool { return boltstore.Exists(dir) }

// Restore makes a home of a backup: an archive, or a directory of regular backups.
func Restore(dir, from string) (asOf time.Time, err error) {
	r, err := backup.Open(from)
	if err != nil {
		return asOf, err
	}
	defer func() { _ = r.Close() }() // it was only read
	return boltstore.Restore(dir, r, UserName())
}

// CountSharedCheckpoints returns how many checkpoints on shared storage a backup refers to; 0 if it cannot be read.
func CountSharedCheckpoints(path string) int {
	r, err := backup.Open(path)
	if err != nil {
		return 0
	}
	defer func() { _ = r.Close() }() // it was only read
	return boltstore.CountSharedCheckpoints(r)
}

// Compact rewrites the home's files without their free space.
func Compact(dir string) ([]boltstore.Compaction, error) { return boltstore.Compact(dir) }

// noLockWait is a lock timeout that does not wait.
const noLockWait = time.Millisecond

// InUse reports whether another process holds the home's files: a coordinator, most likely.
func InUse(dir string) bool {
	if !Exists(dir) {
		return false
	}
	stores, err := openStores(dir, openOptions{readOnly: true, lockTimeout: noLockWait})
	if err == nil {
		_ = stores.Close() // it was only read
	}
	return errors.Is(err, sweeps.ErrConflict)
}

// InUseError is the error if a coordinator already runs on the home. It says what the user can do.
func InUseError(dir string) error {
	where, downHint := "", ""
	if addr := Address(dir); addr != "" {
		where = " at " + addr
	}
	if held := (*fileio.HeldError)(nil); errors.As(fileio.CheckNotHeld(dir), &held) && !held.IsLocal() && held.Machine != fileio.MachineName() {
		where += " on the machine " + held.Machine
		downHint = fmt.Sprintf("\nhint: if that machine is down, try again after %s", fileio.LeaseTimeout())
	}
	return fmt.Errorf("%w: the home %s is in use by another swath process%s\nhint: submit sweeps to it with `swath submit FILE`, stop it, or choose another home with --home DIR%s",
		sweeps.ErrConflict, dir, where, downHint)
}
