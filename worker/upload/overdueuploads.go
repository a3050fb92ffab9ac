package upload

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"swath/sweeps"
)

// unsentWork says how long a running attempt has had saved work that the coordinator does not have. The uploader's mu guards it.
type unsentWork struct {
	since      time.Time     // zero if there is no such work
	lastSave   time.Time     // when the script was last seen to save
	activeFile string        // the file that the script wrote last, while its directory never rests
	pause      time.Duration // the planned pause after a large snapshot, which is no fault
	reason     string        // fixed when it is first reported, so that the warning does not change
}

// overdueAfter is how long saved work may stay only on the worker before users are warned.
func (u *Uploader) overdueAfter() time.Duration { return max(30*u.CheckpointInterval, 10*time.Second) }

// trackUnsentWork updates the unsent work of a running attempt. hasSaved is true if it has announced a checkpoint.
func (at *Attempt) trackUnsentWork(hasSaved bool) {
	s := &at.checkpoints
	l := s.scanner.listing
	if !s.reader.Named && l.signature != s.seenSignature {
		s.seenSignature = l.signature
		savedAgain := s.snapshot != nil && l.lastSave.After(s.snapshot.lastWrite)
		savedFirst := s.snapshot == nil && !l.lastSave.IsZero() && at.changedSinceRestore(listing{lastWrite: l.lastSave})
		if savedAgain || savedFirst {
			hasSaved = true
		}
	}
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	if work := &at.unsentWork; hasSaved {
		work.lastSave = time.Now()
		work.activeFile = l.newestFile
		work.since = cmp.Or(work.since, work.lastSave)
	}
	if s.snapshot.isPending() || s.reader.Named {
		at.unsentWork.activeFile = ""
	}
	at.unsentWork.pause = s.pause
}

// recordUpload records that the coordinator has acknowledged a snapshot.
func (at *Attempt) recordUpload(s *snapshot) {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	latest := at.unsentWork.lastSave
	at.failure = ""
	at.unsentWork = unsentWork{lastSave: latest}
	if latest.After(s.takenAt) {
		at.unsentWork.since = latest
	}
}

// recordFailure records why the latest checkpoint did not reach the coordinator.
func (at *Attempt) recordFailure(reason string) {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	at.failure = reason
}

func (at *Attempt) failureReason() string {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	return at.failure
}

// overdueUploads describes the running attempts whose saved work has not reached the coordinator for a long time.
func (u *Uploader) overdueUploads() (list []sweeps.UnsentCheckpoint) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for at := range u.attempts {
		work := &at.unsentWork
		if at.checkpointNeed != needLatest || at.Task.ResumeDisabled || work.since.IsZero() || time.Since(work.since) < u.overdueAfter()+work.pause {
			continue
		}
		switch {
		case work.reason != "": // already reported
		case work.activeFile != "":
			name, _ := filepath.Rel(at.CheckpointDir, work.activeFile) // it is in that directory
			work.reason = fmt.Sprintf("the script keeps writing to %s, so no save is known to be complete", name)
		case at.failure != "":
			work.reason = "the upload failed: " + at.failure
		default:
			work.reason = "the upload is slow, or the coordinator is hard to reach"
		}
		list = append(list, sweeps.UnsentCheckpoint{
			Ref: at.Ref, Trial: at.TrialID, Worker: u.Worker, WorkerName: u.Name, Path: at.CheckpointDir, Temporary: u.Temporary, Running: true, Reason: work.reason,
		})
	}
	return list
}
