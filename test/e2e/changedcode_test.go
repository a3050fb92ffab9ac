//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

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
	return harness.Swath(p.t, append(args, "--home", p.home)...).Want(p.t, 0)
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
	p.swath("rerun", "s/0").Stderr(t, "warning: faces changed after trials 0-2")
	p.swath("best", "s").Stderr(t, "warning: the results mix versions of the data: faces changed after trials 1-2", "`swath rerun s/1-2 --home")
	p.swath("discard", "s/1-2", "--yes")
	p.hasNoChange("s")
}

func TestReusedResultsOfOtherFiles(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "", "reuse: true\n")
	p.swath("run", p.file)
	p.swath("run", p.file, "--name", "same")
	p.hasNoChange("same")
	p.edit("models/mlp.sh", "base=22")
	p.swath("run", p.file, "--name", "other").Stderr(t, "note: models/mlp.sh changed after trials 0-2")
	p.swath("rerun", "other/0-2")
	p.hasNoChange("other")
	p.swath("compare", "s", "other").Stdout(t, "models/mlp.sh differ, but git does not track them")
}

func TestARerunLosesNothing(t *testing.T) {
	t.Parallel()
	p, out := newEditedProject(t, "echo $base >$SWATH_CHECKPOINT_DIR/model; echo $base >$SWATH_ARTIFACT_DIR/plot", ""), t.TempDir()
	p.swath("run", p.file)
	p.edit("models/mlp.sh", "base=22 # SECOND_TEXT \xe9\n")
	p.swath("rerun", "s/best").Stderr(t, "note: models/mlp.sh changed after trials 0-2", "replaced/1/")
	p.swath("explain", "s/0").Stdout(t, "replaced the result of attempt 1, loss 11;", ` "${HOME?}"`)
	p.swath("artifacts", "get", "s/0", "--out", out)
	for name, want := range map[string]string{"replaced/1/checkpoint/model": "1\n", "replaced/1/plot": "1\n", "plot": "22\n"} {
		if got, _ := os.ReadFile(filepath.Join(out, name)); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
	p.edit("models/mlp.sh", "base=333")
	for attempt, want := range map[string]string{"1": "loss=11\n", "2": "loss=221\n"} {
		line := p.swath("explain", "s/0", "--code", t.TempDir(), "--attempt", attempt).Stderr(t, "not stored: table.json").Out
		if got, _ := exec.Command("sh", "-c", line).CombinedOutput(); string(got) != want {
			t.Errorf("%s printed %q, want %q", line, got, want)
		}
	}
	p.swath("clean", "s", "--checkpoints", "--yes")
	if o := p.swath("artifacts", "s/0").Stdout(t, "replaced/1/plot"); strings.Contains(o.Out, "model") {
		t.Errorf("clean has left %s", o.Out)
	}
	p.swath("rm", "s", "--yes")
	if left, _ := exec.Command("grep", "-rlE", "FIRST_TEXT|SECOND_TEXT", p.home).Output(); len(left) > 0 {
		t.Errorf("rm has left source text in %s", left)
	}
	p.swath("run", p.file).Stdout(t, "3331")
}
