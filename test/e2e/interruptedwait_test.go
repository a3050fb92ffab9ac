//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

func TestInterruptingAWaitPrintsTheResults(t *testing.T) {
	t.Parallel()
	home, repaired := t.TempDir(), filepath.Join(t.TempDir(), "repaired")
	script := "test $SWATH_INDEX -lt 2 -o -e " + repaired + " || { echo ConnectionRefusedError: Connection refused >&2; exit 1; }; echo loss=$SWATH_INDEX"
	file := harness.WriteTempFile(t, "s.yaml", "method: random\nrun_cap: 20\nmetric: {name: loss}\nparameters: {x: {min: 0.0, max: 1.0}}\ncommand: [sh, -c, '"+script+"']\n")
	command := []string{"run", file, "--home", home, "--slots", "1", "--http", "off"}
	run := harness.Start(t, command...)
	testutil.WaitUntil(t, "the wait", func() bool { return strings.Contains(run.Stderr(), "trials have crashed repeatedly") })
	harness.RunInProcess(t, "status", "s", "--json", "--home", home).Want(t, 0).WantStdout(t, `"outage":{`, `"waiting":["trials have crashed repeatedly`)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130).WantStdout(t, "Connection refused", "best trial: 0").WantStderr(t, "repeat the command")

	if err := os.WriteFile(repaired, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, command...).Want(t, 0).WantStdout(t, "20 finished")
}
