//go:build system

package system_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A trial waits until the disk has room for its data, and says so.
func TestDataWaitsForRoom(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	loss := p.MeasureLoss()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr)
	home := mount(t, "size=48m")
	ballast := filepath.Join(home, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 32<<20), 0o644); err != nil {
		t.Fatal(err)
	}
	w := harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "1", "--disk-reserve", "1MiB", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	testutil.WaitUntil(t, "the reason", func() bool {
		out := harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).Out
		return strings.Contains(out, "waiting, because 20.19 MiB more are needed")
	})
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	harness.WantLossInAllTrials(t, addr, "travels", loss)
	w.Stop()
}
