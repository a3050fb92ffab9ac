package home

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"time"

	"swath/coordinator/backup"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/proto/wire"
	"swath/sweeps"
)

// DefaultBackupEvery is the time between two regular backups.
const DefaultBackupEvery = 10 * time.Minute

// backUpPeriodically regularly adds a backup of the home to a directory, until ctx is done.
func (s *Server) backUpPeriodically(ctx context.Context, dir string, every time.Duration, log *slog.Logger) {
	snapshot := func(add func(name string, f fs.File) error) error {
		return s.stores.Snapshot(func(name string, f fs.File) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return add(name, f)
		})
	}
	if every == 0 {
		every = DefaultBackupEvery
	}
	for {
		began := time.Now()
		written, err := backup.WriteIncremental(dir, s.writer, snapshot, began)
		replaced := (*backup.ReplacedError)(nil)
		switch {
		case ctx.Err() != nil:
			return
		case errors.As(err, &replaced):
			s.takeoverErr <- replaced
			return
		case err != nil:
			failures := s.Coordinator.RecordBackupResult(ctx, dir, err)
			if failures == 2 && s.notifier != nil { // the first may fail by chance
				s.notifier.Broadcast("backup", fmt.Sprintf("the coordinator on %s cannot write its backups: %v", fileio.MachineName(), err))
			}
			log.Error("cannot write the scheduled backup; will retry", "directory", dir, "in", every, "err", err)
		default:
			earlierFailures := s.Coordinator.RecordBackupResult(ctx, dir, nil)
			if earlierFailures > 1 && s.notifier != nil {
				s.notifier.Broadcast("backup", fmt.Sprintf("the coordinator on %s is writing backups again", fileio.MachineName()))
			}
			log.Info("backup written", "directory", dir, "home", bytesize.Format(written.TotalBytes), "new", bytesize.Format(written.StoredBytes), "took", time.Since(began).Round(time.Millisecond))
		}
		if !retry.Wait(ctx, every) {
			return
		}
	}
}

// TakeOverFromBackup is Restore for a coordinator that replaces another one, using its backup. It does nothing if the other one still responds.
func TakeOverFromBackup(dir, from string) (asOf time.Time, err error) {
	old := backup.WriterOf(from)
	if addr, err := addressFromThisMachine(old.Address, old.Machine); err == nil && addr != "" {
		if c, err := net.DialTimeout("tcp", addr, 2*time.Second); err == nil {
			_ = c.Close() // nothing was said
			return asOf, fmt.Errorf("%w: the coordinator that wrote this backup is still running at %s\nhint: stop it first; to inspect the backup, restore it into another --home", sweeps.ErrConflict, addr)
		}
	}
	return Restore(dir, from)
}

// generationOf returns what workers are told about this coordinator.
func generationOf(w backup.Writer) sweeps.Generation {
	host, port, _ := net.SplitHostPort(w.Address) // it comes from a listener
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		return sweeps.Generation{Term: w.RestoredAt, Address: net.JoinHostPort(w.Machine, port)}
	}
	return sweeps.Generation{Term: w.RestoredAt, Address: w.Address}
}

// stepDownIfReplaced ends this coordinator if a worker knows a later one with the same records, and that one answers. Its certificate shows that it
// has the same members.
func (s *Server) stepDownIfReplaced(by sweeps.Generation) {
	own, _, err := loadIdentity(s.dir, Address(s.dir), sweeps.RoleResearcher)
	if err != nil || own == nil || s.Authority == nil || by.Address == generationOf(s.writer).Address || wire.FindIdentityFor(by.Address, []*wire.Identity{own}) < 0 {
		return // the worker is refused in any case
	}
	host, _, _ := net.SplitHostPort(by.Address) // it answered
	select {
	case s.takeoverErr <- &backup.ReplacedError{By: backup.Writer{Machine: host, Address: by.Address}}:
	default: // it is ending already
	}
}

// claimBackupDirs records this coordinator in the backup directories. An error means that another coordinator has replaced it.
func (s *Server) claimBackupDirs(o Options) error {
	for _, dir := range []string{o.BackupTo, o.RestoreSource} {
		err := s.writer.Claim(dir)
		if replaced := (*backup.ReplacedError)(nil); errors.As(err, &replaced) {
			return replaced
		}
		if err != nil {
			o.Log.Warn("cannot record this coordinator in the backup directory; the previous coordinator will not notice that it was replaced", "directory", dir, "err", err)
		}
	}
	return nil
}
