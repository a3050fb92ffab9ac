//go:build system

package system_test

import (
	"errors"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"swath/test/harness"
)

// As the first process of a container, swath collects the processes that trials leave behind. The trial counts those that nobody waited for.
func TestFirstProcessLeavesNoZombies(t *testing.T) {
	t.Parallel()
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	file := harness.WriteTempFile(t, "c.yaml", `method: grid
metric: {name: left, goal: minimize}
parameters: {x: {value: 1}}
command: [sh, -c, 'ln -s `+sleep+` swathorphan; for i in 1 2 3; do (./swathorphan 0.1 &); done; sleep 0.5; echo "left=$(cat /proc/[0-9]*/stat 2>/dev/null | grep -c "(swathorphan) Z")"']
`)
	home := t.TempDir()
	args := []string{"run", file, "--home", home, "--http", "off"}
	cmd := exec.Command(harness.TestBinary(t), args...)
	cmd.Dir, cmd.SysProcAttr = t.TempDir(), &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	if err := exec.Command("unshare", "--pid", "--fork", "true").Run(); err != nil {
		t.Skipf("no namespace of processes can be made here: %v", errors.Unwrap(err))
	}
	p := harness.StartCommand(t, cmd, args)
	<-p.Done
	if o := harness.RunInProcess(t, "results", "c", "--home", home, "--columns", "state,left", "--format", "csv"); strings.TrimSpace(o.Out) != "state,left\nfinished,0" {
		t.Errorf("results:\n%s\n%s", o.Out, o.Err)
	}
}
