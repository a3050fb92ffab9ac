package exec_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/worker/exec"
)

// Launchers of several processes give each a session of its own.
func TestProcessesThatLeftTheGroupAreEnded(t *testing.T) {
	const child = `echo $$ > child.tmp; mv child.tmp child; exec sleep 1000`
	for _, c := range []struct {
		name, script string
		stop, stays  bool
		leaseless    bool // the file system gives no leases
	}{
		{"of an attempt that is stopped", `setsid sh -c '` + child + `' >/dev/null 2>&1 & wait`, true, false, false},
		{"of one whose group takes no notice", `trap '' TERM; setsid sh -c '` + child + `' & while :; do wait; done`, true, false, false},
		{"with the output, of one that ends", `setsid sh -c '` + child + `' & sleep 0.3; echo done`, false, false, false},
		{"without, of one that ends", `setsid sh -c '` + child + `' >/dev/null 2>&1 & sleep 0.3; echo done`, false, true, false},
		{"with the output, where nobody can tell", `setsid sh -c '` + child + `' & sleep 0.3; echo done`, false, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			spec := shell(t, c.script)
			spec.Grace = 200 * time.Millisecond
			p := start(t, spec)
			if c.leaseless { // no lease is given of what somebody writes to
				f, err := os.OpenFile(exec.ParamsFile(spec.AttemptDir), os.O_WRONLY, 0)
				if err != nil {
					t.Fatal(err)
				}
				defer func() { _ = f.Close() }() // nothing was written
			}
			file := filepath.Join(spec.AttemptDir, "child")
			testutil.WaitUntil(t, "the child", exists(file))
			pid, err := strconv.Atoi(strings.TrimSpace(read(t, file)))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = unix.Kill(pid, unix.SIGKILL) }() // mostly it is gone
			if c.stop {
				p.Stop(sweeps.Outcome{Class: sweeps.ClassCancelled, Message: "x"})
			}
			if o, _ := p.Wait(); o.OK() == c.stop {
				t.Errorf("outcome %+v", o)
			}
			if !c.stays { // that it is dead is seen a moment later
				testutil.WaitUntil(t, "the child's end", func() bool { return !running(pid) })
			} else if !running(pid) {
				t.Error("the child was ended, though it had done with the attempt")
			}
		})
	}
}

// An inherited descriptor shares its open file description with the worker's, and a lease on that description ignores it.
func TestAttemptIsNotSilentWhileALeftoverProcessCanWrite(t *testing.T) {
	spec := shell(t, `setsid sh -c 'echo $$ > child.tmp; mv child.tmp child; exec sleep 1000' & while [ ! -e child ]; do sleep 0.005; done`)
	silent := start(t, spec).WasSilent()
	pid, err := strconv.Atoi(strings.TrimSpace(read(t, filepath.Join(spec.AttemptDir, "child"))))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Kill(pid, unix.SIGKILL) }() // on a busy machine the worker has terminated it
	if silent {
		t.Error("the attempt counts as silent")
	}
	// A lease that outlives the check would block readers for 45 seconds.
	f, err := os.OpenFile(filepath.Join(spec.AttemptDir, string(exec.Stdout)), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = f.Close() // opened for reading
}
