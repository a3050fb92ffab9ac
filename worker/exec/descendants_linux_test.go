package exec

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"swath/trainer/protocol"
)

func TestDescendantIsFoundDuringExec(t *testing.T) {
	const script = `exec /bin/sh -c "$0" "$0"`
	dir := t.TempDir()
	child := exec.Command("/bin/sh", "-c", script, script)
	child.Env = []string{"PADDING=" + strings.Repeat("x", 10000), protocol.EnvReport + "=" + ReportFile(dir)}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = child.Process.Kill(), child.Wait() }() // it never ends on its own
	for i := range 100 {
		if !slices.Contains(attemptPIDs(dir), child.Process.Pid) {
			t.Fatalf("search %d missed the process", i)
		}
	}
}
