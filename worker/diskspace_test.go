//go:build unix

package worker

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"swath/sweeps"
)

// A trial that fails is not to blame if the disk was full while it ran, also where there is
// room again by the time that it ends.
func TestFailureWhileTheDiskWasFull(t *testing.T) {
	t.Parallel()
	c := newCoordinator(t)
	var full atomic.Bool
	seen := make(chan struct{}, 1)
	run(t, newAgent(t, c, t.TempDir(), func(cfg *Config) {
		cfg.DiskFull = func() bool {
			is := full.Load()
			if is {
				wake(seen)
			}
			return is
		}
	}))
	dir := t.TempDir()
	failing := func(index int64, before string) sweeps.Outcome {
		full.Store(before == "full")
		began, end := filepath.Join(dir, before+".began"), filepath.Join(dir, before+".end")
		m := shellTrial(index, "echo > "+began+"; while [ ! -e "+end+" ]; do sleep 0.01; done; exit 3")
		c.start(m)
		awaitFile(t, began)
		if before == "full" {
			<-seen
			full.Store(false)
		}
		if err := os.WriteFile(end, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return c.ended(m.Ref)
	}
	if out := failing(0, "room"); out.Class != sweeps.ClassExit {
		t.Errorf("with room the outcome is %+v", out)
	}
	if out := failing(1, "full"); out.Class != sweeps.ClassLost || !strings.Contains(out.Message, "was full: exit code 3") {
		t.Errorf("on a disk that was full the outcome is %+v", out)
	}
}

// A trial that failed on a full disk is the last one that begins there, however long ago the agent looked at the disk. So is a trial
// that could not even start. Otherwise one trial after the other would fail, and the worker would seem to be broken.
func TestNothingBeginsOnAFullDisk(t *testing.T) {
	t.Parallel()
	for _, starts := range []bool{true, false} {
		c := newCoordinator(t)
		var full atomic.Bool
		home := t.TempDir()
		a := newAgent(t, c, home, func(cfg *Config) {
			cfg.DiskFull = full.Load
			cfg.LowDisk = func() string {
				if full.Load() {
					return "no room"
				}
				return ""
			}
		})
		a.timeouts.disk = time.Hour
		r := run(t, a)
		dir := t.TempDir()
		began, end := filepath.Join(dir, "began"), filepath.Join(dir, "end")
		m := shellTrial(0, "echo > "+began+"; while [ ! -e "+end+" ]; do sleep 0.01; done; exit 3")
		if !starts { // its directory cannot be made
			before := shellTrial(1, "true")
			c.start(before)
			c.ended(before.Ref) // the agent has looked at the directory that is removed below
			full.Store(true)
			attempts := filepath.Join(home, "worker", "0", "attempts")
			if err := errors.Join(os.RemoveAll(attempts), os.WriteFile(attempts, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		c.start(m)
		if starts {
			awaitFile(t, began)
			full.Store(true)
			if err := os.WriteFile(end, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if out := c.ended(m.Ref); out.Class != sweeps.ClassLost {
			t.Errorf("the outcome is %+v", out)
		}
		if why := r.refusalReason(); why != "no room" {
			t.Errorf("after that trials are refused for %q", why)
		}
	}
}
