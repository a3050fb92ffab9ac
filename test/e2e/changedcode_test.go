//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// editedProject is a project whose script sources its model by a computed name, so that the model is outside the code version.
type editedProject struct {
	t          *testing.T
	file, home string
}

func newEditedProject(t *testing.T, script, keys string) editedProject {
	return editedProject{t, sweepIn(t, map[string]string{
		"s.yaml": "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\ncommand: [sh, t.sh, '${x}', '${envvar:HOME}']\n" + keys,
		"t.sh":   "m=mlp; . ./models/$m.sh\n" + script + "\necho loss=$base$1\n", "models/mlp.sh": "base=1 # FIRST_TEXT\n", "faces/a.csv": "1", "table.json": "",
	}), t.TempDir()}
}

func (p editedProject) swath(args ...string) harness.Outcome {
	p.t.Helper()
	return harness.RunInProcess(p.t, append(args, "--home", p.home)...).Want(p.t, 0)
}

func (p editedProject) edit(name, text string) {
	os.WriteFile(filepath.Join(filepath.Dir(p.file), name), []byte(text), 0o644)
}

func (p editedProject) hasNoChange(sweep string) {
	p.t.Helper()
	if o := p.swath("results", sweep); strings.Contains(o.Err, "changed") {
		p.t.Errorf("the results say: %s", o.Err)
	}
}

func TestWhatTrialsWriteIsNoChange(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "echo $1 >>table.json; test -e faces/cache$1.csv || echo >faces/cache$1.csv", "data: faces\n")
	p.swath("run", p.file, "--slots", "1")
	if o := p.swath("rerun", "s/0"); strings.Contains(o.Err, "changed") {
		t.Error(o.Err)
	}
	p.hasNoChange("s")
	p.edit("faces/b.csv", "2")
	p.swath("rerun", "s/0").WantStderr(t, "warning: faces changed after trials 0-2")
	p.swath("best", "s").WantStderr(t, "warning: the results mix versions of the data: faces changed after trials 1-2", "`swath rerun s/1-2 --home")
	p.swath("discard", "s/1-2", "--yes")
	p.hasNoChange("s")
}

func TestACacheUnderDataStartsNoNewSweep(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "test -e faces/cache || echo >faces/cache; test $1 != 3 -o -e fixed || exit 1", "data: faces\n")
	harness.RunInProcess(t, "run", p.file, "--slots", "1", "--home", p.home).Want(t, 1)
	p.edit("fixed", "")
	p.swath("run", p.file).WantStderr(t, "s continues with 1 failed trial")
	p.hasNoChange("s")
	p.edit("faces/b.csv", "2")
	p.swath("run", p.file).WantStderr(t, "starting a new sweep", "had other data in faces")
}

func TestACrashChangesNoData(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "echo $1 >>faces/a.csv; test $1 != 2 || { sleep 1; touch reached; until test -e go; do sleep 0.1; done; }", "data: faces\n")
	first := harness.Start(t, "run", p.file, "--slots", "1", "--home", p.home)
	testutil.WaitUntil(t, "the second trial", func() bool {
		_, err := os.Stat(filepath.Join(filepath.Dir(p.file), "reached"))
		return err == nil
	})
	first.Signal(os.Kill)
	p.edit("go", "")
	first.Wait()
	p.swath("run", p.file, "--slots", "1").WantStderr(t, "resuming it")
	p.hasNoChange("s")
}

func TestMixedResultsAreNotReusedByName(t *testing.T) {
	t.Parallel()
	for _, edited := range []string{"faces/a.csv", "t.sh"} {
		p := newEditedProject(t, "", "data: faces\n")
		named := newEditedProject(t, "# another script", "reuse: s\n").file
		p.swath("run", p.file)
		p.edit(edited, "echo loss=5$1\n")
		p.swath("rerun", "s/0")
		p.swath("run", named, "--name", "named")
		p.swath("results", "named", "--sort", "x", "--columns", "loss,reused_from", "--format", "csv").WantStdout(t, "11,\n12,\n13,\n")
		p.swath("rerun", "s/1-2")
		p.swath("plan", named).WantStderr(t, "3 of the 3 trials would reuse")
	}
}

func TestReusedResultsOfOtherFiles(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "", "reuse: true\n")
	p.swath("run", p.file)
	p.swath("run", p.file, "--name", "same")
	p.hasNoChange("same")
	p.edit("models/mlp.sh", "base=22")
	p.swath("run", p.file, "--name", "other").WantStderr(t, "note: models/mlp.sh changed after trials 0-2")
	p.swath("rerun", "other/0-2")
	p.hasNoChange("other")
	p.swath("compare", "s", "other").WantStdout(t, "models/mlp.sh differ, but git does not track them")
}

func TestARerunLosesNothing(t *testing.T) {
	t.Parallel()
	p, out := newEditedProject(t, "echo $base >$SWATH_CHECKPOINT_DIR/model; echo $base >$SWATH_ARTIFACT_DIR/plot", ""), t.TempDir()
	p.swath("run", p.file)
	p.edit("models/mlp.sh", "base=22 # SECOND_TEXT \xe9\n")
	p.swath("rerun", "s/best").WantStderr(t, "note: models/mlp.sh changed after trials 0-2", "replaced/1/")
	p.swath("explain", "s/0").WantStdout(t, "replaced the result of attempt 1, loss 11;", ` "${HOME?}"`)
	p.swath("artifacts", "get", "s/0", "--out", out)
	for name, want := range map[string]string{"replaced/1/checkpoint/model": "1\n", "replaced/1/plot": "1\n", "plot": "22\n"} {
		if got, _ := os.ReadFile(filepath.Join(out, name)); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
	p.edit("models/mlp.sh", "base=333")
	for attempt, want := range map[string]string{"1": "loss=11\n", "2": "loss=221\n"} {
		line := p.swath("explain", "s/0", "--code", t.TempDir(), "--attempt", attempt).WantStderr(t, "not stored: table.json").Out
		if got, _ := exec.Command("sh", "-c", line).CombinedOutput(); string(got) != want {
			t.Errorf("%s printed %q, want %q", line, got, want)
		}
	}
	p.swath("clean", "s", "--checkpoints", "--yes")
	if o := p.swath("artifacts", "s/0").WantStdout(t, "replaced/1/plot"); strings.Contains(o.Out, "model") {
		t.Errorf("clean has left %s", o.Out)
	}
	p.swath("rm", "s", "--yes")
	if left, _ := exec.Command("grep", "-rlE", "FIRST_TEXT|SECOND_TEXT", p.home).Output(); len(left) > 0 {
		t.Errorf("rm has left source text in %s", left)
	}
	p.swath("run", p.file).WantStdout(t, "3331")
}

func TestAddedTrialsWithoutAResultKeepTheirModels(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, `echo $1 >$SWATH_CHECKPOINT_DIR/model; [ $1 -le 3 ] || exit 0`, "")
	p.swath("run", p.file)
	for _, change := range []string{"x=4", "x=5"} {
		harness.RunInProcess(t, "extend", "s/best", change, "--fresh", "--home", p.home).Want(t, 1)
	}
	p.swath("rerun", "s/3")
	for trial, want := range map[string]string{"s/best": "1\n", "s/3": "4\n", "s/4": "5\n"} {
		out := t.TempDir()
		p.swath("checkpoints", "get", trial, "--out", out)
		if got, _ := os.ReadFile(filepath.Join(out, "model")); string(got) != want {
			t.Errorf("the model of %s is %q, want %q", trial, got, want)
		}
	}
}

func TestRunSaysWhatItCannotDecide(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "test $1 != 3 || exit 1; echo $1 >>faces/a.csv", "data: faces\n")
	run := func(flags ...string) harness.Outcome {
		return harness.RunInProcess(t, append([]string{"run", p.file, "--slots", "1", "--home", p.home}, flags...)...).Want(t, 1)
	}
	run()
	p.edit("faces/a.csv", "2")
	run().WantStderr(t, "cannot tell whether you have edited that data", "start a new sweep with --name")
	run("--name", "newer")
	run().WantStderr(t, "means the newer sweep newer", "use the name s ")
}
