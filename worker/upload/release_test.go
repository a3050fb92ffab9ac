package upload

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

func TestReleaseDeletesOnlyAcknowledgedOrUnwantedCheckpoints(t *testing.T) {
	for _, c := range []struct {
		name                     string
		class                    sweeps.Class
		prepare                  func(*fixture)
		uploaded, unsent, cached int
	}{
		{"an uploaded model is deleted", sweeps.ClassOK, func(*fixture) {}, 1, 0, 0},
		{"a model that another trial continues is cached", sweeps.ClassOK, func(f *fixture) { f.task.ContinuesTrials = true }, 1, 0, 1},
		{"an uploaded resume point is cached", sweeps.ClassExit, func(*fixture) {}, 1, 0, 1},
		{"a cancelled trial is uploaded and not cached", sweeps.ClassCancelled, func(*fixture) {}, 1, 0, 0},
		{"a refused model stays", sweeps.ClassOK, func(f *fixture) { f.refusal = "no room" }, 0, 1, 0},
		{"a model stays if uploads fail", sweeps.ClassOK, func(f *fixture) { f.uploadErr = sweeps.ErrStorage }, 0, 1, 0},
		{"a model stays if the coordinator is away", sweeps.ClassOK, func(f *fixture) { f.uploadErr = sweeps.ErrUnavailable }, 0, 1, 0},
		{"a sweep may keep no models", sweeps.ClassOK, func(f *fixture) { f.task.CheckpointRetention = sweeps.Retention{} }, 0, 0, 0},
		{"a sweep without models keeps resume points", sweeps.ClassExit, func(f *fixture) { f.task.CheckpointRetention = sweeps.Retention{} }, 1, 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			c.prepare(f)
			at := f.run(0, 1, 3, c.class)
			f.wantEmpty(f.up.packedDir())
			f.wantEmpty(filepath.Join(at.Dir, "checkpoints"))
			f.startAgent("a")
			if len(f.checkpoints) != c.uploaded || len(f.up.unsentDirs) != c.unsent || len(f.up.cachedDirs) != c.cached {
				t.Errorf("%d uploaded, %d unsent, %d cached; want %d, %d, %d", len(f.checkpoints), len(f.up.unsentDirs), len(f.up.cachedDirs), c.uploaded, c.unsent, c.cached)
			}
			for _, d := range slices.Concat(f.up.unsentDirs, f.up.cachedDirs) {
				f.wantFile(d.path, "model", "weights 3")
			}
			if c.uploaded > 0 && f.lastCheckpoint().Final != c.class.FinishesTrial() {
				t.Errorf("uploaded %+v", f.lastCheckpoint())
			}
		})
	}
}

func TestEndWaitsForTheLastCheckpoint(t *testing.T) {
	for _, c := range []struct {
		name    string
		refusal string
		err     error
		tries   int // 0 if the end still waits
	}{
		{"accepted", "", nil, 1},
		{"refused", "no room", nil, 1},
		{"failing", "", errors.New("broken disk"), MaxTries},
		{"coordinator away", "", sweeps.ErrUnavailable, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			f.refusal, f.uploadErr = c.refusal, c.err
			at := f.attempt(0, 1)
			f.save(at, 3, 0.5)
			at.End(sweeps.Outcome{Class: sweeps.ClassOK}, true, false)
			if len(f.up.checkpointDue) == 0 {
				t.Error("the end did not wake the uploader")
			}
			for i := 0; i < 2*MaxTries && !at.IsDone(); i++ {
				at.uploadCheckpointIfDue(t.Context())
			}
			if at.IsDone() != (c.tries > 0) || at.IsDone() && f.uploads != c.tries {
				t.Errorf("done is %v after %d uploads, want %d", at.IsDone(), f.uploads, c.tries)
			}
			if at.IsDone() && len(f.checkpoints) == 0 {
				if len(f.reports) != 1 || len(f.reports[0].UnsentCheckpoints) != 1 || f.reports[0].UnsentCheckpoints[0].Reason == "" {
					t.Errorf("the unsent model was not reported before the end: %+v", f.reports)
				}
			}
			f.must(at.Release())
		})
	}
}

func TestAttemptThatSavedNothingEndsAtOnce(t *testing.T) {
	f := newFixture(t)
	at := f.attempt(0, 1)
	at.Begin()
	at.End(sweeps.Outcome{Class: sweeps.ClassOK}, true, false)
	if !at.IsDone() || len(f.up.activeAttempts()) != 0 {
		t.Error("the end waits for the uploader")
	}
	f.must(os.Mkdir(filepath.Join(at.CheckpointDir, "empty"), 0o755))
	f.must(at.Release())
	f.wantEmpty(f.up.unsentDir())
}

func TestForgottenAttemptKeepsItsCheckpointWithoutAnUpload(t *testing.T) {
	f := newFixture(t)
	f.task.CheckpointRetention.Best = 1
	at := f.attempt(0, 1)
	f.save(at, 3, 0.25)
	at.End(sweeps.Outcome{Class: sweeps.ClassLost}, true, false)
	at.Forget()
	at.uploadCheckpointIfDue(t.Context())
	f.must(at.Release())
	rows := f.reported()
	if f.uploads != 0 {
		t.Fatalf("the number of uploads is %v, want 0", f.uploads)
	}
	if len(rows) != 1 || rows[0].Value == nil {
		t.Fatalf("the report has %+v, want one checkpoint with a score", rows)
	}
	if !rows[0].Complete {
		t.Fatalf("the checkpoint is %+v, want it complete", rows[0])
	}
	if rows[0].Step != 3 || *rows[0].Value != 0.25 {
		t.Fatalf("the checkpoint has %v at step %d, want 0.25 at step 3", *rows[0].Value, rows[0].Step)
	}
	f.order = sweeps.DispositionUpload
	f.up.reportFilesAndApplyOrders(t.Context(), true)
	if got := f.lastCheckpoint(); got.Value != 0.25 || got.Step != 3 {
		t.Errorf("the late upload is %+v", got)
	}
}

func TestInterruptedSaveStaysButIsNoResumePoint(t *testing.T) {
	f := newFixture(t)
	at := f.attempt(0, 1)
	f.write(at.CheckpointDir, "model", "half")
	f.end(at, sweeps.ClassSignal)
	rows := f.reported()
	if f.uploads != 0 || len(rows) != 1 || rows[0].Complete || HasUnsent(rows[0]) {
		t.Fatalf("%d uploads, and the report has %+v", f.uploads, rows)
	}
	f.wantFile(rows[0].Path, "model", "half")
}

func TestRestoredCheckpointIsNotKeptAgain(t *testing.T) {
	f := newFixture(t)
	f.run(0, 1, 3, sweeps.ClassExit)
	at := f.attempt(0, 2)
	f.must(at.Restore(t.Context(), wire.Start{From: f.lastCheckpoint()}))
	f.setAge(f.write(at.CheckpointDir, "pid", "1"), -time.Minute) // a small file from the start of the script
	f.end(at, sweeps.ClassExit)
	if rows := f.reported(); f.uploads != 1 || len(rows) != 0 {
		t.Errorf("%d uploads, and the report has %+v", f.uploads, rows)
	}
}

func TestCheckpointIsSentAgainToARestoredCoordinator(t *testing.T) {
	f := newFixture(t)
	at := f.attempt(0, 1)
	f.save(at, 3, 0.5)
	at.End(sweeps.Outcome{Class: sweeps.ClassOK}, true, false)
	at.uploadCheckpointIfDue(t.Context())
	clear(f.blobs)
	if at.Resend(); at.IsDone() {
		t.Error("the end does not wait for the second upload")
	}
	if at.uploadCheckpointIfDue(t.Context()); !at.IsDone() {
		t.Error("the end still waits")
	}
	f.wantFile(f.download().CheckpointDir, "model", "weights 3")
}

func TestCacheKeepsOneDirectoryOfEachRecentTrial(t *testing.T) {
	f := newFixture(t)
	want := func(names ...string) {
		t.Helper()
		var got []string
		for _, d := range readLocalDirs(f.up.cachedDir()) {
			got = append(got, filepath.Base(d.path))
		}
		if !slices.Equal(got, names) {
			t.Errorf("cached %v, want %v", got, names)
		}
	}
	f.run(0, 1, 1, sweeps.ClassExit)
	f.run(0, 2, 2, sweeps.ClassExit)
	want("s-0-2")
	f.run(1, 1, 1, sweeps.ClassExit)
	f.run(2, 1, 1, sweeps.ClassExit)
	want("s-1-1", "s-2-1")
	f.run(1, 2, 2, sweeps.ClassOK)
	want("s-2-1")
	f.orders.Uncache = []sweeps.SweepID{"s"}
	f.up.Finish(t.Context())
	if got := f.reports[0].CachedSweeps; !slices.Equal(got, []sweeps.SweepID{"s"}) {
		t.Errorf("reported the cached sweeps %v", got)
	}
	f.wantEmpty(f.up.cachedDir())
}

// A worker runs any number of attempts, so none may leave a file descriptor behind.
func TestReleaseClosesTheReport(t *testing.T) {
	const descriptors = "/proc/self/fd"
	if !fileio.IsDir(descriptors) {
		t.Skip("this system does not list the open files of a process")
	}
	f := newFixture(t)
	at := f.attempt(0, 1)
	at.Begin()
	f.save(at, 1, 0.5)
	report, err := os.Stat(exec.ReportFile(at.Dir))
	f.must(err)
	isOpen := func() bool {
		entries, err := os.ReadDir(descriptors)
		f.must(err)
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
			st, err := os.Stat(filepath.Join(descriptors, e.Name()))
			return err == nil && os.SameFile(st, report)
		})
	}
	if f.uploadDue(at); !isOpen() {
		t.Fatal("the report of a running attempt is not open")
	}
	if f.end(at, sweeps.ClassOK); isOpen() {
		t.Error("the report of a released attempt is still open")
	}
	runtime.KeepAlive(at) // otherwise the garbage collector may close the file
}
