//go:build e2e && linux

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// trainsOn loads the model at $model, if there is one, and gains from the epochs in it. Alone, the trial x has the loss 100 + x.
const trainsOn = `epochs=0
test ! -f "$model" || read -r epochs _ <"$model"
for i in 1 2; do sleep 0.2; epochs=$((epochs + 1)); echo "$epochs $1" >"$model"; done
echo "loss=$((200 / epochs + $1))"
`

func newSharingProject(t *testing.T, script, keys string) editedProject {
	return editedProject{t, sweepIn(t, map[string]string{
		"s.yaml": "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [3, 2, 4, 1, 5, 6]}}\ncommand: [sh, t.sh, '${x}']\n" + keys,
		"t.sh":   script,
	}), t.TempDir()}
}

func (p editedProject) hasPlainLosses() {
	p.t.Helper()
	p.swath("results", "s", "--columns", "params.x,metrics.loss", "--format", "csv").WantStdout(p.t, "1,101\n2,102\n3,103\n4,104\n5,105\n6,106\n")
}

func (p editedProject) hasModel(trial, name, want string) {
	p.t.Helper()
	out := filepath.Join(p.t.TempDir(), "model")
	p.swath("checkpoints", "get", trial, "--out", out)
	if text, err := os.ReadFile(filepath.Join(out, name)); string(text) != want {
		p.t.Errorf("the model of %s is %q, want %q; error %v", trial, text, want, err)
	}
}

func TestASharedModelBecomesPrivate(t *testing.T) {
	t.Parallel()
	for _, slots := range []string{"1", "3"} {
		p := newSharingProject(t, "model=last.pt\n"+trainsOn, "")
		o := p.swath("run", p.file, "--slots", slots)
		if strings.Count(o.Err, "swath has added that") != 1 || strings.Contains(o.Err, "warning") {
			t.Errorf("with %s slots, the run says:\n%s", slots, o.Err)
		}
		p.hasPlainLosses()
		p.hasModel("s/best", "last.pt", "2 1\n")
		p.swath("log", "s").WantStdout(t, "added outputs")

		// The user's file lacks the entry, which must neither undo it nor count as a change.
		text, _ := os.ReadFile(p.file)
		p.edit("s.yaml", strings.Replace(string(text), "6]", "6, 7]", 1))
		p.swath("edit", "s", p.file, "--yes")
		p.swath("run", p.file)
		p.hasPlainLosses()
		p.hasModel("s/12", "last.pt", "2 7\n")
	}
}

func TestAModelThatTrialsOnlyOverwriteIsStored(t *testing.T) {
	t.Parallel()
	p := newSharingProject(t, `mkdir -p out; echo "$1" >out/last.pt; echo "width $1" >out/config.json; echo "loss=$((100 + ($1 + 3) % 6))"`, "")
	if o := p.swath("run", p.file, "--slots", "1").WantStdout(t, "best trial: 0"); strings.Contains(o.Err, "warning") || strings.Contains(o.Err, "outputs") {
		t.Error(o.Err)
	}
	p.swath("results", "s", "--columns", "attempts", "--format", "csv").WantStdout(t, "1\n1\n1\n1\n1\n1\n")
	p.hasModel("s/best", "out/last.pt", "3\n")
	p.hasModel("s/2", "out/config.json", "width 4\n")
	if text, err := os.ReadFile(filepath.Join(filepath.Dir(p.file), "out", "last.pt")); string(text) != "6\n" {
		t.Errorf("the project has %q; error %v", text, err)
	}
}

func TestNothingIsRepeatedWithoutARead(t *testing.T) {
	t.Parallel()
	p := newSharingProject(t, `for i in 1 2 3; do sleep 0.2; echo "$1 $i" >last.pt; done; echo "loss=$((100 + ($1 + 3) % 6))"`, "")
	p.swath("run", p.file, "--slots", "2").WantStdout(t, "best trial: 0", "swath rerun s/best")
	p.swath("results", "s", "--columns", "attempts", "--format", "csv").WantStdout(t, "1\n1\n1\n1\n1\n1\n")
	harness.RunInProcess(t, "checkpoints", "get", "s/best", "--out", t.TempDir(), "--home", p.home).Want(t, 2).WantStderr(t, "swath rerun s/0")
	p.swath("results", "s").WantStderr(t, "its model is not stored")
	p.swath("rerun", "s/0")
	p.hasModel("s/best", "last.pt", "3 3\n")
	if o := p.swath("results", "s"); strings.Contains(o.Err, "warning") {
		t.Error(o.Err)
	}
}

func TestSharingAfterTheFirstTrialsIsRepaired(t *testing.T) {
	t.Parallel()
	p := newSharingProject(t, "model=net$(($1 % 12)).pt\n"+strings.Replace(trainsOn, "sleep 0.2; ", "", 1), "")
	p.edit("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {min: 1, max: 14}}\ncommand: [sh, t.sh, '${x}']\n")
	p.swath("run", p.file, "--slots", "1").WantStdout(t, "best trial: 0")
	p.swath("results", "s", "--columns", "params.x,metrics.loss,attempts", "--format", "csv").WantStdout(t, "12,112,1\n13,113,2\n14,114,1\n")
}

func TestTheUserDecidesAboutAModelFromBeforeTheSweep(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{"outputs: [last.pt]\n": "1,101\n2,102\n", "outputs: [last.pt]\ndata: [last.pt]\n": "1,21\n2,22\n"} {
		p := newSharingProject(t, "model=last.pt\n"+trainsOn, "")
		p.edit("last.pt", "8 mine\n")
		run := func() harness.Outcome {
			return harness.RunInProcess(t, "run", p.file, "--slots", "1", "--home", p.home)
		}
		run().Want(t, 1).WantStdout(t, "in doubt").WantStderr(t, `outputs: ["last.pt"]`, `data: ["last.pt"]`, "paused")
		harness.RunInProcess(t, "best", "s", "--home", p.home).Want(t, 2)

		text, _ := os.ReadFile(p.file)
		p.edit("s.yaml", string(text)+answer)
		if strings.Contains(answer, "data") { // the first trial has replaced the model
			restore := regexp.MustCompile("cp -p [^`]+").FindString(run().Want(t, 2).WantStderr(t, "restore it first").Err)
			if out, err := exec.Command("sh", "-c", restore).CombinedOutput(); err != nil {
				t.Fatalf("%s: %s", restore, out)
			}
		}
		run().Want(t, 0)
		p.swath("results", "s-2", "--columns", "params.x,metrics.loss", "--format", "csv").WantStdout(t, want)
	}
}

func TestEmptyOutputsLetTrialsShareAModel(t *testing.T) {
	t.Parallel()
	p := newSharingProject(t, "model=last.pt\n"+trainsOn, "outputs: []\n")
	p.swath("run", p.file, "--slots", "1")
	p.swath("best", "s").WantStdout(t, "x: 6")
}

func TestAModelThatCannotBePrivatePausesTheSweep(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]string{
		"outside the project":      "model=$OUT/last.pt\n",
		"an absolute path":         "model=$(cat place)/last.pt\n",
		"search":                   "model=last.pt; find . -name '*.csv' -type f >/dev/null\n",
		"with their own copy fail": "model=last.pt; test ! -L place || exit 3\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out := t.TempDir()
			p := newSharingProject(t, start+trainsOn, "env: {OUT: "+out+"}\n")
			p.edit("place", filepath.Dir(p.file))
			p.edit("a.csv", "")
			if name == "outside the project" {
				p.edit("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [3, 2, 4, 1, 5, 6]}, save_dir: {value: "+out+"}}\n"+
					"command: [sh, t.sh, '${x}', '${save_dir}']\nenv: {OUT: "+out+"}\n")
			}
			harness.RunInProcess(t, "run", p.file, "--slots", "1", "--home", p.home).Want(t, 1).WantStderr(t, name, "cannot be ranked", "SWATH_CHECKPOINT_DIR")
			p.swath("status", "s").WantStdout(t, "paused")
			harness.RunInProcess(t, "best", "s", "--home", p.home).Want(t, 2).WantStderr(t, "`swath rerun s/")

			p.edit("t.sh", "model=$SWATH_CHECKPOINT_DIR/last.pt\n"+trainsOn)
			p.swath("rerun", "s", "--where", "state == 'cancelled'", "--yes")
			p.swath("rerun", "s/0") // it ran the old code
			p.swath("resume", "s")
			p.hasPlainLosses()
			p.hasModel("s/best", "last.pt", "2 1\n")
		})
	}
}
