//go:build unix

package worker

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// sleepingDepot is a coordinator on a laptop.
type sleepingDepot struct {
	*depot
	asleep atomic.Bool
}

func (d *sleepingDepot) ReportFiles(ctx context.Context, r sweeps.FileReport) (sweeps.FileOrders, error) {
	if d.asleep.Load() {
		return sweeps.FileOrders{}, sweeps.ErrUnavailable
	}
	return d.depot.ReportFiles(ctx, r)
}

func TestIdleExitWaitsForTheOnlyCopyOfACheckpoint(t *testing.T) {
	t.Parallel()
	d, c, home := &sleepingDepot{depot: &depot{refuses: "the disk is full", order: sweeps.DispositionUpload}}, newCoordinator(t), t.TempDir()
	first := run(t, newAgent(t, c, home, func(cfg *Config) { cfg.Transfer = d }))
	m := shellTrial(0, "echo weights > $SWATH_CHECKPOINT_DIR/model; echo loss=1")
	c.start(m)
	c.ended(m.Ref)
	first.stop()

	d.asleep.Store(true)
	a := newAgent(t, newCoordinator(t), home, func(cfg *Config) {
		cfg.Transfer, cfg.CheckpointEvery, cfg.IdleExit = d, 20*time.Millisecond, time.Millisecond
	})
	a.uploads.CheckpointPoll = 5 * time.Millisecond
	ended := make(chan error, 1)
	go func() { ended <- a.Run(t.Context()) }()
	for _, state := range []string{"sleeps", "refuses the checkpoint"} {
		select {
		case err := <-ended:
			t.Fatalf("the worker exited while the coordinator %s: %v", state, err)
		case <-time.After(100 * time.Millisecond):
		}
		d.asleep.Store(false)
	}
	path := d.reported()[0].Path
	d.with(func() { d.refuses = "" })
	if err := <-ended; err != nil {
		t.Error(err)
	}
	gone(t, path)
}

func TestOnlyFutileRetriesKeepTheIdleTime(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		duringOutage bool
		class        sweeps.Class // empty if the attempt is given back
		keeps        bool
	}{
		"a failed retry":      {true, sweeps.ClassExit, true},
		"a recalled retry":    {true, "", true},
		"a finished retry":    {true, sweeps.ClassOK, false},
		"a pruned retry":      {true, sweeps.ClassStopped, false},
		"an ordinary failure": {false, sweeps.ClassExit, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := &Agent{cfg: Config{IdleExit: 10 * time.Minute}, attempts: map[sweeps.AttemptRef]*attempt{}, lastAttemptChange: time.Now()}
			at := &attempt{lifecycle: newLifecycle(), start: wire.Start{DuringOutage: tt.duringOutage}}
			time.Sleep(7 * time.Minute)
			a.addAttempt(at)
			time.Sleep(time.Hour)
			if a.timeUntilIdleExit() <= 0 {
				t.Errorf("%s: the worker exits while it holds the attempt", name)
			}
			if tt.class != "" {
				at.lifecycle.finish(exec.End{Outcome: sweeps.Outcome{Class: tt.class}})
			}
			a.removeAttempt(at)
			want := 10 * time.Minute
			if tt.keeps {
				want = 3 * time.Minute
			}
			if got := a.timeUntilIdleExit(); got != want {
				t.Errorf("%s: the worker exits in %s, want %s", name, got, want)
			}
		})
	}
}

func TestInheritTakesOverTheDirectoryOfAnotherHostName(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	dir := filepath.Join(root, "worker", "0")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, machineFile), []byte("an earlier container"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := TakeOverHome(root); err != nil {
		t.Fatal(err)
	}
	if mine, err := fileio.ClaimOwnership(filepath.Join(dir, machineFile)); !mine || err != nil {
		t.Errorf("the directory still belongs to the other machine (%v)", err)
	}
}
