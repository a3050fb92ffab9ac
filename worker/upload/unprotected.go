package upload

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"swath/sweeps"
)

// exposure says how long a running attempt has had saved work that the coordinator does not have. The uploader's mu guards it.
type exposure struct {
	since   time.Time     // zero if there is no such work
	latest  time.Time     // when the script was last seen to save
	writing string        // the file that the script wrote last, while its directory never rests
	pause   time.Duration // the planned pause after a large snapshot, which is no fault
	reason  string        // fixed when it is first reported, so that the warning does not change
}

// staleAfter is how long saved work may stay only on the worker before users are warned.
func (u *Uploader) staleAfter() time.Duration { return max(30*u.Every, 10*time.Second) }

// noteProgress updates the exposure of a running attempt. `news` is true if it has announced a checkpoint.
func (at *Attempt) noteProgress(news bool) {
	s := &at.saving
	l := s.scanner.last
	if !s.reader.Named && l.signature != s.noted {
		s.noted = l.signature
		savedAgain := s.last != nil && l.saved.After(s.last.written)
		savedFirst := s.last == nil && !l.saved.IsZero() && at.changedSinceRestore(listing{written: l.saved})
		if savedAgain || savedFirst {
			news = true
		}
	}
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if e := &at.exposure; news {
		e.latest, e.writing = time.Now(), l.newest
		e.since = cmp.Or(e.since, e.latest)
	}
	if s.last.isPending() || s.reader.Named {
		at.exposure.writing = ""
	}
	at.exposure.pause = s.pause
}

// noteUploaded records that the coordinator has acknowledged a snapshot.
func (at *Attempt) noteUploaded(s *snapshot) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	latest := at.exposure.latest
	at.lost, at.exposure = "", exposure{latest: latest}
	if latest.After(s.taken) {
		at.exposure.since = latest
	}
}

// noteFailure records why the latest checkpoint did not reach the coordinator.
func (at *Attempt) noteFailure(reason string) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	at.lost = reason
}

func (at *Attempt) failure() string {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	return at.lost
}

// unprotected describes the running attempts whose saved work has not reached the coordinator for a long time.
func (u *Uploader) unprotected() (list []sweeps.Unsent) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for at := range u.attempts {
		e := &at.exposure
		if at.checkpoint != latest || at.Task.StartsOver || e.since.IsZero() || time.Since(e.since) < u.staleAfter()+e.pause {
			continue
		}
		switch {
		case e.reason != "":
		case e.writing != "":
			name, _ := filepath.Rel(at.CheckpointDir, e.writing) // it is in that directory
			e.reason = fmt.Sprintf("the script keeps writing to %s, so no save is known to be complete", name)
		case at.lost != "":
			e.reason = "the upload failed: " + at.lost
		default:
			e.reason = "the upload is slow, or the coordinator is hard to reach"
		}
		list = append(list, sweeps.Unsent{
			Ref: at.Ref, Trial: at.TrialID, Worker: u.Worker, WorkerName: u.Name, Path: at.CheckpointDir, Temporary: u.Temporary, Running: true, Reason: e.reason,
		})
	}
	return list
}
