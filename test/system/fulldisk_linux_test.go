//go:build system

package system_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// fill leaves nothing free on a disk, and returns how to empty it again.
func fill(t *testing.T, disk string) (empty func()) {
	t.Helper()
	path := filepath.Join(disk, "ballast")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1 << 20, 4096} {
		for err = nil; err == nil; {
			_, err = f.Write(make([]byte, size))
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

// A run on a disk that fills up reports that, and resumes when there is space or eventually gives up. Nothing that was recorded is lost.
func TestRunOnADiskThatFillsUp(t *testing.T) {
	t.Parallel()
	for name, reserve := range map[string]string{"refused before it is full": "8MiB", "refused when it is": "0"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := harness.WriteFakeSweep(t, "filling", "method: grid\nparameters: {x: {min: 1, max: 60}, steps: {value: 2}, step_ms: {value: 20}}")
			disk := mount(t, "size=32m")
			args := []string{"run", file, "--home", filepath.Join(disk, "home"), "--disk-reserve", reserve}
			first := harness.Start(t, append(args, "--disk-wait", "2s")...)
			testutil.WaitUntil(t, "the first trials", func() bool {
				return strings.Contains(harness.RunInProcess(t, "ls", "--home", filepath.Join(disk, "home")).Out, "/60")
			})
			empty := fill(t, disk)
			first.Wait().Want(t, 1).WantStderr(t, "waiting for free disk space: ", "giving up after 2s", "repeat the command to resume filling")

			empty()
			again := harness.Start(t, args...)
			testutil.WaitUntil(t, "the run to go on", func() bool { return strings.Contains(again.Stderr(), "resuming it") })
			empty = fill(t, disk)
			defer func() { t.Log(again.Stderr()) }() // a timeout does not say what the run did instead
			testutil.WaitUntil(t, "the run to say that it waits", func() bool { return strings.Contains(again.Stderr(), "waiting for free disk space: ") })
			// Until the worker has seen the full disk, it blames a failure on the trial.
			testutil.WaitUntil(t, "the worker to see the full disk", func() bool { return strings.Contains(again.Stderr(), "the disk is almost full") })
			empty()
			again.Wait().Want(t, 0).WantStdout(t, "60 trials: 60 finished")
		})
	}
}

// Below the reserve a coordinator takes no sweep, and a worker no trial; both say why.
func TestDiskReserve(t *testing.T) {
	t.Parallel()
	file := harness.WriteFakeSweep(t, "reserved", "method: grid\nparameters: {x: {value: 0.5}}")
	disk := mount(t, "size=32m")
	home := filepath.Join(disk, "home")
	_, addr := harness.StartCoordinator(t, home, "--disk-reserve", "20MiB")
	empty := fill(t, disk)
	tries := 0
	testutil.WaitUntil(t, "the coordinator to refuse", func() bool {
		tries++ // until it looks at its disk it takes what comes
		o := harness.RunInProcess(t, "submit", file, "--name", fmt.Sprintf("early-%d", tries), "--coordinator", addr)
		return strings.Contains(o.Err, "less than the reserve of 20 MiB")
	})
	empty()
	testutil.WaitUntil(t, "the coordinator to take it", func() bool { return harness.RunInProcess(t, "submit", file, "--coordinator", addr).Code == 0 })

	small := mount(t, "size=16m")
	w := harness.Start(t, "worker", "--home", filepath.Join(small, "w"), "--coordinator", addr, "--grace", "1s", "--disk-reserve", "90%")
	w.AwaitStdout(`worker \S+ ready`)
	ballast := filepath.Join(small, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 4<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	more := harness.WriteFakeSweep(t, "more", "method: grid\nparameters: {x: {min: 1, max: 30}, steps: {value: 1}, step_ms: {value: 100}}")
	harness.RunInProcess(t, "submit", more, "--coordinator", addr).Want(t, 0)
	testutil.WaitUntil(t, "the status to say what it waits for", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "more", "--coordinator", addr).Out, "less than the reserve of 14.4 MiB")
	})
	harness.RunInProcess(t, "workers", "--coordinator", addr).WantStdout(t, "less than the reserve of 14.4 MiB")
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "more", "--coordinator", addr).Want(t, 0).WantStdout(t, "30 finished")
}
