package upload

import (
	"os"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

func TestPackedCopySurvivesTheNextSave(t *testing.T) {
	for _, ends := range []bool{false, true} {
		f := newFixture(t)
		at := f.attempt(0, 1)
		at.Begin()
		f.save(at, 3, 0.5)
		f.uploadErr = sweeps.ErrUnavailable
		f.uploadDue(at)
		f.write(at.CheckpointDir, "model", "half")
		if ends {
			f.end(at, sweeps.ClassSignal)
			f.startAgent("a")
			f.uploadErr, f.order = nil, sweeps.DispositionUpload
			f.up.reportFilesAndApplyOrders(t.Context(), true)
		} else {
			f.uploadErr = nil
			f.uploadDue(at)
			f.uploadDue(at)
		}
		if len(f.checkpoints) != 1 {
			t.Errorf("uploaded %+v", f.checkpoints)
		}
		f.wantFile(f.download().CheckpointDir, "model", "weights 3")
		f.wantEmpty(f.up.packedDir())
		f.wantEmpty(f.up.unsentDir())
	}
}

func TestOnlyABetterCheckpointIsUploadedBeforeItIsDue(t *testing.T) {
	for best, want := range []int{0, 2} {
		f := newFixture(t)
		f.task.CheckpointRetention.Best = best
		at := f.attempt(0, 1)
		at.Begin()
		for step, loss := range []float64{0.5, 0.75, 0.25} {
			f.save(at, step+1, loss)
			at.checkpoints.earliestUpload = time.Time{}
			at.uploadCheckpointIfDue(t.Context())
		}
		if len(f.checkpoints) != want || want > 0 && f.lastCheckpoint().Value != 0.25 {
			t.Errorf("keep_best %d: uploaded %+v", best, f.checkpoints)
		}
	}
}

func TestNextAttemptInheritsTheMetricsOfItsCheckpoint(t *testing.T) {
	for _, overwritten := range []bool{false, true} {
		f := newFixture(t)
		at := f.attempt(0, 1)
		f.save(at, 3, 0.5)
		f.report(at, `{"step":4,"loss":0.125}`)
		f.report(at, `{"error":"interrupted"}`)
		if overwritten {
			f.setAge(f.write(at.CheckpointDir, "model", "weights 4"), -time.Hour)
		}
		f.end(at, sweeps.ClassPreempted)
		lines, err := os.ReadFile(exec.ReportFile(f.download().Dir))
		f.must(err)
		report := string(lines)
		if !strings.Contains(report, "0.5") || strings.Contains(report, "0.125") != overwritten || strings.Contains(report, "interrupted") {
			t.Errorf("overwritten %v: inherited %s", overwritten, report)
		}
		if f.lastCheckpoint().Tentative != overwritten {
			t.Errorf("overwritten %v: uploaded %+v", overwritten, f.lastCheckpoint())
		}
	}
}

func TestOutputIncludesFilesBesideTheLastCheckpoint(t *testing.T) {
	for _, c := range []struct {
		checkpoint, other string
		class             sweeps.Class
		want              string
	}{
		{"ckpt-2", "final.pt", sweeps.ClassOK, "other"},
		{"run/ckpt-2", "run/best.pt", sweeps.ClassOK, "other"},
		{"ckpt-2", "ckpt-1", sweeps.ClassOK, ""},
		{"ckpt-2", ".lock", sweeps.ClassOK, ""},
		{"ckpt-2", "final.pt", sweeps.ClassExit, ""},
	} {
		f := newFixture(t)
		at := f.attempt(0, 1)
		f.write(at.CheckpointDir, c.other, "other")
		f.write(at.CheckpointDir, c.checkpoint, "weights")
		f.report(at, `{"checkpoint":"`+c.checkpoint+`","step":2}`)
		f.end(at, c.class)
		dir := f.download().CheckpointDir
		f.wantFile(dir, c.checkpoint, "weights")
		f.wantFile(dir, c.other, c.want)
	}
}

func TestUnannouncedDirectoryIsUploadedOnlyWhenASaveIsComplete(t *testing.T) {
	for _, c := range []struct {
		name              string
		age               time.Duration // the upload interval is one hour
		reports, uploaded bool
	}{
		{"the script is writing", 0, true, false},
		{"the script may pause between two files", 30 * time.Minute, true, false},
		{"the script has trained since", 2 * time.Hour, true, true},
		{"the script has been silent since", 2 * time.Hour, false, false},
		{"the script has been silent for long", 4 * time.Hour, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			at := f.attempt(0, 1)
			at.Begin()
			f.setAge(f.write(at.CheckpointDir, "model", "weights"), c.age)
			f.uploadDue(at)
			if c.reports {
				f.report(at, `{"step":4,"loss":0.5}`)
			}
			f.uploadDue(at)
			f.uploadDue(at)
			if (f.uploads == 1) != c.uploaded || f.uploads > 1 {
				t.Fatalf("%d uploads", f.uploads)
			}
			if c.uploaded {
				if f.lastCheckpoint().Tentative == c.reports {
					t.Errorf("uploaded %+v", f.lastCheckpoint())
				}
				f.write(at.CheckpointDir, "train.log", "done")
				f.end(at, sweeps.ClassOK)
				f.wantFile(f.download().CheckpointDir, "train.log", "done")
			}
		})
	}
}

func TestSaveAfterSIGTERMCountsUnlessItWasCutShort(t *testing.T) {
	signaled := time.Unix(1e9, 0)
	for _, c := range []struct {
		name           string
		written, ended time.Duration // after the signal; the grace period is one minute
		exitCode       int
		want           bool
	}{
		{"saved long before", -2 * time.Hour, 0, 143, true},
		{"died during a save", 0, 0, 143, false},
		{"saved and exited with 0", -time.Second, time.Second, 0, true},
		{"saved and exited with 1", time.Millisecond, time.Second, 1, true},
		{"saved after its shell had died", 5 * time.Second, 6 * time.Second, 143, true},
		{"killed at the end of the grace period", 59 * time.Second, time.Minute, -1, false},
	} {
		at := newFixture(t).attempt(0, 1)
		at.RecordSignal(signaled)
		at.RecordSignal(signaled.Add(24 * time.Hour))
		at.End(sweeps.Outcome{Class: sweeps.ClassPreempted, ExitCode: c.exitCode}, true, false)
		at.endTime = signaled.Add(c.ended)
		if got := at.checkSaveEndedBeforeExit(signaled.Add(c.written)); got != c.want {
			t.Errorf("%s: complete is %v", c.name, got)
		}
	}
}
