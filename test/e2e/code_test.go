//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// Two workers with no shared directory run a two-file Python program that neither has, including its uncommitted changes. What ran is
// recorded as for a local run.
func TestTheProgramsDirectoryIsUploaded(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("no python3 here")
	}
	p := harness.NewProject(t, "")
	p.SetCommand("[python3, train.py]")
	p.Write("exp/train.py", `
import os, pathlib, time
from model import loss
meet = pathlib.Path(`+fmt.Sprintf("%q", p.Meet)+`)
(meet / os.environ["SWATH_INDEX"]).write_text(os.getcwd())
while len({f.read_text() for f in meet.iterdir()}) < 2:  # until both workers run one
    time.sleep(0.02)
assert not os.path.exists("../data")
print("step=1 loss=%g" % loss())
`)
	p.Write("exp/model.py", "def loss():\n    return float(open('../lib/new.txt').read())\n")
	p.Git("add", ".")
	p.Git("commit", "-q", "-m", "in Python")
	p.Write("lib/new.txt", "0.25") // is not committed
	commit := p.Git("rev-parse", "HEAD")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr)
	harness.StartWorker(t, addr, "--slots", "1", "--workdir", t.TempDir(), "--name", "one")
	harness.StartWorker(t, addr, "--slots", "1", "--workdir", t.TempDir(), "--name", "two")
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	o := harness.RunInProcess(t, "results", "travels", "--coordinator", addr, "--format", "csv", "--columns", "worker,code,loss").Want(t, 0)
	workers, codes := map[string]bool{}, map[string]bool{}
	for _, line := range strings.Split(strings.TrimSpace(o.Out), "\n")[1:] {
		fields := strings.Split(line, ",")
		workers[fields[0]], codes[fields[1]] = true, true
		if fields[2] != "0.25" {
			t.Errorf("a trial ended with %v", fields)
		}
	}
	if len(workers) != 2 || len(codes) != 1 || codes[""] {
		t.Errorf("trials ran on %v, and their code is %v", workers, codes)
	}
	harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).WantStdout(t, commit[:7])
}

// Sweeps that are submitted concurrently from one directory upload a single copy of it.
func TestDirectoriesAreUploadedConcurrently(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "")
	p.Write("exp/table.bin", strings.Repeat("0123456789abcdef", 1<<18)) // takes a while
	home := t.TempDir()
	_, addr := harness.StartCoordinator(t, home)
	var all []*harness.Process
	for i := range 4 {
		all = append(all, harness.Start(t, "submit", p.File, "--name", fmt.Sprint("n", i), "--coordinator", addr))
	}
	for _, one := range all {
		one.Wait().Want(t, 0)
	}
	size := int64(0)
	copies, _ := filepath.Glob(filepath.Join(home, "checkpoints", "*")) // the only error is a malformed pattern
	for _, file := range copies {
		if st, err := os.Stat(file); err == nil {
			size += st.Size()
		}
	}
	if size < 4<<20 || size > 5<<20 {
		t.Errorf("of 4 MiB the coordinator has %d bytes, in %q", size, copies)
	}
}

// A directory that is too large is not copied. A worker that does not have it reports that, and no trial uses up a retry.
func TestDirectoryTooLarge(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "")
	large := filepath.Join(p.Dir, "exp", "faces.bin")
	p.Write("exp/faces.bin", "")
	if err := os.Truncate(large, 300<<20); err != nil { // takes no space
		t.Fatal(err)
	}
	p.Git("add", "-N", ".")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr).WantStderr(t, "exp/faces.bin (300 MiB)")
	harness.StartWorker(t, addr, "--slots", "1", "--name", "bare", "--workdir", t.TempDir())
	testutil.WaitUntil(t, "the reason", func() bool {
		return strings.Contains(harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).Out, "worker bare does not have the directory")
	})
}

// A pinned program stays as it was submitted while its directory is edited; without that, a worker that has
// the directory runs what is in it.
func TestSnapshotPinsTheProgram(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		more string
		want []any
	}{{"code: snapshot\n", []any{0.5, 0.5, 0.5, 0.5}}, {"", []any{0.5, 0.7, 0.7, 0.7}}} {
		p := harness.NewProject(t, tc.more)
		p.Write("exp/trial.sh", ". ../lib/say.sh; say 0.5; touch '"+p.Meet+"/began'; while [ ! -e '"+p.Meet+"/go' ]; do sleep 0.02; done\n")
		run := harness.Start(t, "run", p.File, "--home", t.TempDir(), "--slots", "1")
		testutil.WaitUntil(t, "the first trial", func() bool { _, err := os.Stat(p.Meet + "/began"); return err == nil })
		p.Write("lib/say.sh", `say() { echo "step=1 loss=0.7"; }`)
		if err := os.WriteFile(p.Meet+"/go", nil, 0o644); err != nil {
			t.Fatal(err)
		}
		run.Wait().Want(t, 0)
		var got []any
		for _, r := range harness.ParseRows(t, harness.RunInProcess(t, "results", "travels", "--home", run.Args[3], "--format", "jsonl", "--sort", "index").Want(t, 0)) {
			got = append(got, r.Metrics["loss"])
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("with %q the losses are %v, want %v", tc.more, got, tc.want)
		}
	}
}

// installer makes the environment that the machine's python comes from, as uv would, and counts how
// often it did.
const installer = `setup:
  - mkdir -p "$UV_PROJECT_ENVIRONMENT/bin"
  - printf '#!/bin/sh\nexec sh "$@"\n' > "$UV_PROJECT_ENVIRONMENT/bin/python"
  - chmod +x "$UV_PROJECT_ENVIRONMENT/bin/python"
  - echo once >> "$COUNT"
env: {COUNT: %s}
`

// A setup runs once on each worker before the first trial. All trials use its environment, and those
// that waited have its output in their logs.
func TestSetupRunsOnceForEachWorker(t *testing.T) {
	t.Parallel()
	count := filepath.Join(t.TempDir(), "count")
	p := harness.NewProject(t, "code: snapshot\n")
	p.SetCommand("[python, \"${program}\"]\n" + fmt.Sprintf(installer, count))
	p.Write("exp/trial.sh", fmt.Sprintf(`. ../lib/say.sh
touch '%[1]s'/$(pwd | cksum | tr -d ' ')
while [ $(ls '%[1]s' | wc -l) -lt 2 ]; do sleep 0.02; done # until both workers run one
[ -x "$VIRTUAL_ENV/bin/python" ] && say 0.5
`, p.Meet))
	_, addr := harness.StartCoordinator(t, t.TempDir())
	installed := func() int {
		b, err := os.ReadFile(count)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(b), "once")
	}
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0)
	harness.StartWorker(t, addr, "--slots", "2", "--workdir", t.TempDir())
	harness.StartWorker(t, addr, "--slots", "2", "--workdir", t.TempDir())
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	if n := installed(); n != 2 {
		t.Errorf("two workers were set up %d times", n)
	}
	var said string
	for i := range 4 {
		said += harness.RunInProcess(t, "logs", fmt.Sprintf("travels/%d", i), "--coordinator", addr).Err
	}
	if !strings.Contains(said, "+ echo once") {
		t.Errorf("the logs of all trials say\n%s", said)
	}
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "again").Want(t, 0)
	harness.RunInProcess(t, "watch", "again", "--coordinator", addr).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	if n := installed(); n != 2 {
		t.Errorf("after a second sweep of the same program two workers were set up %d times", n)
	}
}

// A setup that fails is told in a sentence, with its output in the log, and no trial is charged.
func TestSetupFails(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "setup: echo \"no package of this name\" >&2; false\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr)
	harness.StartWorker(t, addr, "--slots", "1", "--name", "bare")
	testutil.WaitUntil(t, "the failure", func() bool {
		return strings.Contains(harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).Out, "the setup of worker")
	})
	harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).WantStdout(t, "the setup of worker bare failed")
	testutil.WaitUntil(t, "what the setup printed", func() bool { // another attempt may have just begun
		return strings.Contains(harness.RunInProcess(t, "logs", "travels/0", "--coordinator", addr).Want(t, 0).Err, "no package of this name")
	})
}
