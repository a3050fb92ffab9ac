package exec

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"swath/sweeps"
)

// The kernel kills a trainer for want of memory, and systemd stops the worker for that: the trial is
// to blame, and not the worker's end.
func TestOutOfMemoryWhileTheWorkerIsStopped(t *testing.T) {
	events := filepath.Join(t.TempDir(), "memory.events")
	count := func(text string) {
		t.Helper()
		if err := os.WriteFile(events, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	before := oomCountFile
	oomCountFile = func() string { return events }
	t.Cleanup(func() { oomCountFile = before })
	for _, killed := range []bool{true, false} {
		count("oom_kill 0\n")
		dir := t.TempDir()
		p, err := Start(t.Context(), Spec{
			Argv:       []string{"/bin/sh", "-c", "trap '' TERM; : > began; while :; do sleep 0.01; done"},
			AttemptDir: dir, Grace: time.Minute,
		})
		if err != nil {
			t.Fatal(err)
		}
		for {
			if _, err := os.Stat(filepath.Join(dir, "began")); err == nil {
				break
			}
			time.Sleep(time.Millisecond)
		}
		if killed {
			count("oom 1\noom_kill 999999999999\n")
		}
		p.Stop(sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "the worker was shut down"})
		if err := syscall.Kill(-p.Pid(), syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		want := sweeps.ClassPreempted
		if killed {
			want = sweeps.ClassOOM
		}
		if out, _ := p.Wait(); out.Class != want {
			t.Errorf("where the kernel killed for want of memory is %t, the outcome is %+v", killed, out)
		}
	}
}
