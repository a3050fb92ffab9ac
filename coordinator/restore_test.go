package coordinator_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/internal/sharedstore"
	"swath/sweeps"
)

// savedSweep is a sweep in a backup. Copy changes its trials in place, and stores nothing.
type savedSweep struct {
	w       *world
	sweep   *sweeps.Sweep
	trials  []*sweeps.Trial
	blob    []byte
	epochs  []sweeps.KeptCheckpoint
	copyErr error
	shared  sharedstore.Copy
}

func (s *savedSweep) Reference(digest string) (sharedstore.Copy, error) {
	if digest != s.shared.Digest {
		return s.shared, sweeps.ErrNotFound
	}
	return s.shared, nil
}

func (s *savedSweep) Sweep() *sweeps.Sweep { return s.sweep }
func (s *savedSweep) CreatedAt() time.Time { return s.sweep.Created }
func (s *savedSweep) Close()               {}

func (s *savedSweep) BestEpochs() ([]sweeps.KeptCheckpoint, error) { return s.epochs, nil }

func (s *savedSweep) RestoreTrials(change func(*sweeps.Trial)) error {
	for _, t := range s.trials {
		change(t)
	}
	return s.copyErr
}

func (s *savedSweep) RestoreBlob(digest string) (int64, error) {
	if digest != storetest.Digest(s.blob) {
		return 0, sweeps.ErrNotFound
	}
	return int64(len(s.blob)), errors.Join(s.w.files.Append(digest, 0, s.blob), s.w.files.Complete(digest))
}

// backUpRunningSweep gives the coordinator a backup in which sweep s has one finished and one running trial.
func (w *world) backUpRunningSweep(diskFull *string) *savedSweep {
	s := &savedSweep{w: w, blob: content("resume point", 100)}
	s.sweep = &sweeps.Sweep{
		ID: "s", Name: "name-s", File: "s.yaml", Source: submission("s", 2, "").Source, State: sweeps.SweepRunning, Created: time.Now(),
		Next: 2, DispatchedTrials: 2, Counts: sweeps.Counts{Finished: 1, Running: 1},
	}
	s.trials = []*sweeps.Trial{
		{TrialKey: at("s", 0, 1).TrialKey, Attempt: 1, State: sweeps.TrialFinished, Checkpoints: []sweeps.Checkpoint{{Digest: storetest.Digest([]byte("evicted"))}}},
		{TrialKey: at("s", 1, 1).TrialKey, Attempt: 1, State: sweeps.TrialRunning, Checkpoints: []sweeps.Checkpoint{{Digest: storetest.Digest(s.blob)}}},
	}
	w.restartWith(func(cfg *coordinator.Config) {
		cfg.FindInBackup = func(_, _ string) (files.SweepBackup, error) { return s, nil }
		cfg.DiskFullReason = func() string { return *diskFull }
		cfg.References = &w.shared
	})
	return s
}

func TestRunningSweepIsRestoredAsCancelledWithItsResumePoints(t *testing.T) {
	bubble(t, func(w *world) {
		saved := w.backUpRunningSweep(new(""))
		st, _, err := w.Restore(w.Context(), "", "s", "renamed")
		must(w.T, err)
		if st.Name != "renamed" || st.State != sweeps.SweepCancelled || st.Counts != (sweeps.Counts{Finished: 1, Cancelled: 1}) {
			w.Errorf("restored %+v", st.Sweep)
		}
		if a, b := saved.trials[0], saved.trials[1]; a.State != sweeps.TrialFinished || b.State != sweeps.TrialCancelled || !b.Outcome.Class.Resumable() {
			w.Errorf("the trials are %+v and %+v", a, b)
		}
		w.wantFiles(1)
	})
}

func TestFailedSweepRestoreLeavesNothing(t *testing.T) {
	for _, c := range []struct {
		name, diskFull string
		copyErr, want  error
	}{
		{"name-other", "", nil, sweeps.ErrExists},
		{"a/b", "", nil, sweeps.ErrInvalid},
		{"full", "no space", nil, sweeps.ErrStorage},
		{"unreadable", "", sweeps.ErrStorage, sweeps.ErrStorage},
	} {
		bubble(t, func(w *world) {
			w.submit("other", 1, "")
			w.backUpRunningSweep(&c.diskFull).copyErr = c.copyErr
			if _, _, err := w.Restore(w.Context(), "", "s", c.name); !errors.Is(err, c.want) {
				w.Errorf("%s: got %v, want %v", c.name, err, c.want)
			}
			if _, err := w.Sweep("s"); !errors.Is(err, sweeps.ErrNotFound) {
				w.Errorf("%s: looking up the sweep gives %v", c.name, err)
			}
			w.wantFiles(0)
		})
	}
}

func TestOnlyChangesOfTheBackupStatusAreAudited(t *testing.T) {
	bubble(t, func(w *world) {
		broken := errors.New("no disk")
		for i, c := range []struct {
			err      error
			failures int
		}{{nil, 0}, {broken, 1}, {broken, 2}, {nil, 2}, {nil, 0}} {
			failures := w.RecordBackupResult(w.Context(), "/backups", c.err)
			if last, failing := w.LastBackup(); failures != c.failures || failing != (c.err != nil) || last.IsZero() {
				w.Errorf("backup %d: %d failures, failing %v, last at %v", i, failures, failing, last)
			}
		}
		entries, err := w.store.AuditLog(func(e sweeps.AuditEntry) bool { return e.Command == "backup" }, 0)
		if err != nil || len(entries) != 2 || !strings.Contains(entries[1].Detail, "no disk") {
			w.Errorf("the audit log has %+v, %v", entries, err)
		}
	})
}
