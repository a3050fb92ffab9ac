package coordinator

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"swath/sweeps"
)

// backupTracker records the results of the regular backups.
type backupTracker struct {
	mu     sync.Mutex
	status backupStatus
}

type backupStatus struct {
	lastSuccess  time.Time // of the latest backup; zero if there was none since the start
	lastError    string    // why the latest try failed; empty if it did not
	failures     int       // in a row
	failingSince time.Time // of the first of them
}

func (b *backupTracker) get() backupStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.status
}

// record takes the result of a backup, and returns the number of consecutive failures before and after it.
func (b *backupTracker) record(failed string, now time.Time) (before, after int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := &b.status
	before = s.failures
	s.lastError = failed
	if failed == "" {
		s.lastSuccess, s.failures = now, 0
		return before, 0
	}
	if before == 0 {
		s.failingSince = now
	}
	s.failures++
	return before, s.failures
}

// RecordBackupResult records how a regular backup into a directory went. It returns how many failed in a row, with this one or before it.
func (c *Coordinator) RecordBackupResult(ctx context.Context, dir string, err error) (failures int) {
	failed := ""
	if err != nil {
		failed = strings.TrimPrefix(err.Error(), sweeps.ErrStorage.Error()+": ")
	}
	before, after := c.backups.record(failed, c.cfg.Now())
	detail := ""
	switch {
	case failed != "" && before == 0:
		detail = "fails: " + failed
	case failed == "" && before > 0:
		detail = "works again"
	}
	if detail != "" {
		if err := c.RecordAuditEntry(ctx, "backup", dir, detail); err != nil {
			c.cfg.Log.Warn("cannot record how the backups go", "err", err)
		}
	}
	return max(before, after)
}

// LastBackup returns when the latest regular backup was written, and whether a later one failed. The time is zero if there was none.
func (c *Coordinator) LastBackup() (at time.Time, failing bool) {
	b := c.backups.get()
	return b.lastSuccess, b.failures > 0
}

// OperatorWarnings lists what the coordinator's operator should fix.
func (c *Coordinator) OperatorWarnings() (notes []string) {
	b := c.backups.get()
	if b.failures > 0 {
		notes = append(notes, fmt.Sprintf("the coordinator has written no backup since %s: %s", b.failingSince.Local().Format(time.DateTime), b.lastError))
	}
	return notes
}
