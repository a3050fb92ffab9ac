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
	const crash = `while [ ! -e child ]; do sleep 0.005; done; exit 1`
	for _, c := range []struct {
		name, script string
		stop, stays  bool
		leaseless    bool // the file system gives no leases
	}{
		{"of an attempt that is stopped", `setsid sh -c '` + child + `' >/dev/null 2>&1 & wait`, true, false, false},
		{"of one whose group takes no notice", `trap '' TERM; setsid sh -c '` + child + `' & while :; do wait; done`, true, false, false},
		{"with the output, of one that ends", `setsid sh -c '` + child + `' & sleep 0.3; echo done`, false, false, false},
		{"without, of one that ends", `setsid sh -c '` + child + `' >/dev/null 2>&1 & sleep 0.3; echo done`, false, true, false},
		{"without, of one that crashes", `setsid sh -c '` + child + `' >/dev/null 2>&1 & ` + crash, false, false, false},
		{"that ignores SIGTERM, of one that crashes", `trap '' TERM; setsid sh -c '` + child + `' >/dev/null 2>&1 & ` + crash, false, false, false},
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
			if o, _ := p.Wait(); o.OK() == (c.stop || strings.HasSuffix(c.script, crash)) {
				t.Errorf("outcome %+v", o)
			}
			if running(pid) != c.stays {
				t.Errorf("after the attempt, the child runs: %t, want %t", !c.stays, c.stays)
			}
		})
	}
}

func TestSuccessEndsOnlyTheProcessesOnItsGPU(t *testing.T) {
	const server = `setsid sh -c 'echo $$ > child.tmp; mv child.tmp child; exec sleep 1000' >/dev/null 2>&1 & while [ ! -e child ]; do sleep 0.005; done`
	for _, c := range []struct {
		name, script     string
		given            string // the attempt's device
		listed           string // the driver's line about the server, whose number is in $pid
		stays, isQueried bool
	}{
		{"on its GPU", server, "GPU-a", "GPU-a, $pid, python, 9000", false, true},
		{"on its MIG instance", server, "MIG-c", "GPU-b, $pid, python, 9000", false, true},
		{"on another GPU", server, "GPU-a", "GPU-b, $pid, python, 9000", true, true},
		{"a monitor", server, "GPU-a", "GPU-a, $pid, monitor, 20", true, true},
		{"on no GPU", server, "GPU-a", "", true, true},
		{"of an attempt without GPUs", server, "", "GPU-a, $pid, python, 9000", true, false},
		{"no process", "true", "GPU-a", "", false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			spec, tools := shell(t, c.script), t.TempDir()
			if c.given != "" {
				spec.GPUs = []sweeps.GPUShare{{GPU: c.given, Part: sweeps.WholeGPU}}
			}
			child, queried := filepath.Join(spec.AttemptDir, "child"), filepath.Join(tools, "queried")
			driver := `#!/bin/sh
: >'` + queried + `'
case $1 in
--query-gpu=index*) echo "0, GPU-a, 00000000:01:00.0, A100, 40960, 0"; echo "1, GPU-b, 00000000:02:00.0, A100, 40960, 0";;
--query-compute-apps=*) read pid <'` + child + `'; echo "` + c.listed + `";;
-L) echo "GPU 1: A100 (UUID: GPU-b)"; echo "  MIG 3g.20gb Device 0: (UUID: MIG-c)";;
esac
`
			if err := os.WriteFile(filepath.Join(tools, "nvidia-smi"), []byte(driver), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", tools+":"+os.Getenv("PATH"))
			if o, _ := start(t, spec).Wait(); !o.OK() {
				t.Errorf("outcome %+v", o)
			}
			if got := exists(queried)(); got != c.isQueried {
				t.Errorf("the driver was queried: %t, want %t", got, c.isQueried)
			}
			if c.script != server {
				return
			}
			pid, err := strconv.Atoi(strings.TrimSpace(read(t, child)))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = unix.Kill(pid, unix.SIGKILL) }() // it may be gone
			if running(pid) != c.stays {
				t.Errorf("after the attempt, the server runs: %t, want %t", !c.stays, c.stays)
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
