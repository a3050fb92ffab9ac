//go:build e2e && unix

package e2e_test

import (
	"os"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

const rateLimitedSearch = `name: s
method: bayes
run_cap: 4
metric: {name: loss}
command: [sh, -c, 'case $SWATH_INDEX.$SWATH_ATTEMPT in [13].1) echo "HTTP Error 429: Too Many Requests" >&2; exit 1;; esac; echo loss=$0', '${x}']
parameters: {x: {min: 0.0, max: 1.0}}
`

// The search proposes the configuration of trial 1 again, but has no room to replace trial 3.
func TestReplacedTrialDoesNotRunAgain(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	file := harness.WriteTempFile(t, "s.yaml", rateLimitedSearch+"retries: 0\n")
	first := do("run", file, "--slots", "1")
	again := do("run", file, "--slots", "1").WantStderr(t, "skipping 1 trial that failed on a transient error", "continues with 1 failed trial")
	for _, o := range []harness.Outcome{first, again} {
		if strings.Contains(o.Out, "over seeds") || strings.Contains(o.Out, "NaN") || strings.Contains(o.Out, "All seeds") {
			t.Errorf("a sweep without seeds reports some:\n%s", o.Transcript())
		}
	}
	if !strings.Contains(first.Transcript(), "swath rerun s ") || strings.Contains(again.Transcript(), "swath rerun s ") {
		t.Errorf("only the first run leaves a trial to rerun:\n%s\n%s", first.Transcript(), again.Transcript())
	}
	do("rerun", "s", "--failed").WantStderr(t, "skipping 1 trial")
	do("results", "s", "--sort", "index", "--columns", "index,state,attempts", "--format", "csv").Want(t, 0).
		WantStdout(t, "0,finished,1\n1,failed,1\n2,finished,1\n3,finished,2\n")
}

// Only the trial that the search could not replace gets a second chance.
func TestReplacedTrialGetsNoSecondChance(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", rateLimitedSearch)
	harness.RunInProcess(t, "run", file, "--slots", "1", "--home", home)
	harness.RunInProcess(t, "results", "s", "--sort", "index", "--columns", "index,state,attempts", "--format", "csv", "--home", home).
		WantStdout(t, "0,finished,1\n1,failed,1\n2,finished,1\n3,finished,2\n")
}

func TestASearchLearnsAnErrorThatOnlyLooksTransient(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: bayes
run_cap: 40
seed: 1
metric: {name: score, goal: maximize}
command: [sh, -c, 'test $0 -le 160 || { echo "RuntimeError: No space left on device" >&2; exit 1; }; echo score=$0', '${batch}', '${dropout}']
parameters: {batch: {min: 8, max: 256}, dropout: {min: 0.0, max: 0.5}}
`)
	harness.RunInProcess(t, "run", file, "--slots", "1", "--home", home)
	states := harness.RunInProcess(t, "results", "s", "--columns", "state", "--limit", "99", "--format", "csv", "--home", home).Want(t, 0).Out
	if finished, failed := strings.Count(states, "finished"), strings.Count(states, "failed"); finished+failed != 40 || finished < 25 {
		t.Errorf("%d trials finished and %d failed, want at least 25 of 40 finished", finished, failed)
	}
}

// Like pip, the installer mentions the network only before its last error.
func TestASweepOutlastsAnOutageInItsSetup(t *testing.T) {
	t.Parallel()
	installer := harness.WriteTempFile(t, "install.sh", `test -e "$0.repaired" && exit
echo "WARNING: Retrying after connection broken by NewConnectionError" >&2
echo "ERROR: No matching distribution found for torch" >&2
exit 1
`)
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nsetup: sh "+installer+
		"\ncommand: [sh, -c, 'echo loss=$0', '${x}']\nparameters: {x: {min: 1, max: 20}}\n")
	run := harness.Start(t, "run", file, "--slots", "1", "--home", t.TempDir(), "--http", "off")
	testutil.WaitUntil(t, "the wait", func() bool { return strings.Contains(run.Stderr(), "trials have crashed repeatedly") })
	if err := os.WriteFile(installer+".repaired", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	run.Wait().Want(t, 0).WantStdout(t, "20 finished")
}
