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

// A program that is edited after its submission runs as it was submitted, and finds the data that git ignores.
func TestTheSubmittedProgramRuns(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "")
	p.Write("data/loss", "0.25")
	p.Write("exp/trial.sh", "echo loss=$(cat ../data/loss)")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0)
	p.Write("exp/trial.sh", "echo loss=9")
	harness.StartWorker(t, addr, "--slots", "1", "--workdir", t.TempDir())
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).Want(t, 0)
	o := harness.RunInProcess(t, "results", "travels", "--coordinator", addr, "--format", "csv", "--columns", "loss").Want(t, 0)
	if want := "loss\n" + strings.Repeat("0.25\n", 4); o.Out != want {
		t.Errorf("the results are\n%swant\n%s", o.Out, want)
	}
}

// A result is of the module that its program imported.
func TestReuseAfterAModuleChanged(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("no python3 here")
	}
	home, dir := t.TempDir(), t.TempDir()
	put := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	put("train.py", "import sys, model\nprint('loss=%g' % model.loss(float(sys.argv[1][4:])))\n")
	put("model.py", "def loss(x): return x\n")
	file := put("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: train.py\nparameters: {x: {values: [1, 2]}}\n")
	put("named.yaml", "name: named\nreuse: s\nmethod: grid\nmetric: {name: loss}\nprogram: train.py\nparameters: {x: {values: [2, 3]}}\n")
	run := func(file, name string, want string) {
		t.Helper()
		harness.RunInProcess(t, "run", file, "--home", home, "--name", name, "--reuse").Want(t, 0)
		if o := harness.RunInProcess(t, "results", name, "--home", home, "--format", "csv", "--columns", "loss,reused_from", "--sort", "x").Want(t, 0); o.Out != "loss,reused_from\n"+want {
			t.Errorf("the results of %s are\n%swant\n%s", name, o.Out, want)
		}
	}
	run(file, "s", "1,\n2,\n")
	run(file, "same", "1,s/0#1\n2,s/1#1\n")
	put("model.py", "def loss(x): return x * 10 # new\n")
	run(file, "changed", "10,\n20,\n")
	script := put("script.yaml", "method: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'cd . && python3 train.py ${args} | tee -a log.txt']\nparameters: {x: {values: [1, 2]}}\n")
	run(script, "script", "10,\n20,\n")
	run(script, "same-script", "10,script/0#1\n20,script/1#1\n")
	put("model.py", "def loss(x): return x * 100\n")
	run(script, "changed-script", "100,\n200,\n")
	put("model.py", "def loss(x): return x * 10 # new\n")
	harness.RunInProcess(t, "plan", filepath.Join(dir, "named.yaml"), "--home", home).Want(t, 0).WantStderr(t, "1 of the 2 trials would reuse")
	run(filepath.Join(dir, "named.yaml"), "named", "2,s/1#1\n30,\n") // whoever names a sweep wants its results
	// Nothing tells which of two results is meant if they differ in a parameter that the file does not have.
	run(put("wide.yaml", "name: wide\nmethod: grid\nmetric: {name: loss}\nprogram: train.py\nparameters: {x: {value: 4}, y: {values: [1, 2]}}\n"), "wide", "40,\n40,\n")
	const narrow = "reuse: wide\nmethod: grid\nmetric: {name: loss}\nprogram: train.py\nparameters: {x: {value: 4}"
	run(put("narrow.yaml", narrow+"}\n"), "narrow", "40,\n")
	run(put("exact.yaml", narrow+", y: {value: 2}}\n"), "exact", "40,wide/1#1\n")
	harness.RunInProcess(t, "run", put("unknown.yaml", "reuse: [gone]\nmethod: grid\nprogram: train.py\nparameters: {x: {value: 1}}\n"), "--home", home).Want(t, 2).
		WantStderr(t, "reuse: ")
}

// A result is of the file of settings that the trial's parameters named.
func TestReuseAfterSettingsChanged(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	put := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	put("show.sh", "cat $1; [ $1 != b.yaml ] || echo $1 > $2") // a second writer would cause a warning, which prevents reuse
	put("a.yaml", "loss: 1")
	put("b.yaml", "loss: 2")
	file := func(configs string) string {
		return put("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, show.sh, \"${config}\", \"${out}\"]\nparameters: {config: {values: ["+configs+"]}, out: {value: last.json}}\n")
	}
	run := func(file, name, want string) {
		t.Helper()
		harness.RunInProcess(t, "run", file, "--home", home, "--name", name, "--reuse", "--slots", "1").Want(t, 0)
		if o := harness.RunInProcess(t, "results", name, "--home", home, "--format", "csv", "--columns", "loss,reused_from", "--sort", "config").Want(t, 0); o.Out != "loss,reused_from\n"+want {
			t.Errorf("the results of %s are\n%swant\n%s", name, o.Out, want)
		}
	}
	run(file("a.yaml, b.yaml"), "s", "1,\n2,\n")
	put("a.yaml", "loss: 10")
	put("c.yaml", "loss: 3")
	run(file("a.yaml, b.yaml, c.yaml"), "edited", "10,\n2,s/1#1\n3,\n")
	run(file("a.yaml, b.yaml, c.yaml"), "same", "10,edited/0#1\n2,s/1#1\n3,edited/2#1\n") // what the trials wrote does not count
}

// A sweep gets another name, and everything finds it under that name.
func TestNameOfASweep(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for _, name := range []string{"first", "second"} {
		harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, name, "method: grid\nparameters: {steps: {value: 1}}"), "--home", home).Want(t, 0)
	}
	harness.RunInProcess(t, "results", "--home", home).Want(t, 0).WantStderr(t, "second, the latest sweep of this directory")
	harness.RunInProcess(t, "edit", "first", "--name", "second", "--home", home).Want(t, 2).WantStderr(t, "choose another name")
	harness.RunInProcess(t, "edit", "first", "--name", "lr study", "--home", home).Want(t, 2)
	harness.RunInProcess(t, "edit", "first", "--name", "study", "--home", home).Want(t, 0).WantStdout(t, "first is renamed to study")
	harness.RunInProcess(t, "results", "study", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "results", "first", "--home", home).Want(t, 2)
	harness.RunInProcess(t, "log", "study", "--home", home).Want(t, 0).WantStdout(t, "name: study")
	harness.RunInProcess(t, "rm", "--home", home, "--yes").Want(t, 2)
}

// A trial in the slots of another run sees the environment of the run that submitted it.
func TestEnvironmentOfARunBesideAnother(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "first", 1, "")
	first := harness.Start(t, "run", g.File, "--home", home, "--slots", "2")
	g.AwaitAttempts(1)
	file := harness.WriteTempFile(t, "s.yaml", "name: second\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'echo loss=$SCALE']\nparameters: {x: {value: 1}}\n")
	second := exec.Command(harness.TestBinary(t), "run", file, "--home", home)
	second.Env = append(os.Environ(), harness.AsProgram+"=1", "SCALE=7")
	if out, err := second.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	if o := harness.RunInProcess(t, "results", "second", "--home", home, "--format", "csv", "--columns", "loss").Want(t, 0); o.Out != "loss\n7\n" {
		t.Errorf("the results are %q", o.Out)
	}
	if left, _ := filepath.Glob(filepath.Join(home, "code", "environ-*")); len(left) > 0 {
		t.Errorf("left are %q", left)
	}
	g.ReleaseTrials()
	first.Wait().Want(t, 0)
}

// Both copies of artifacts are gone with their sweep, and another sweep's stay.
func TestRmRemovesArtifacts(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\ncommand: [sh, -c, 'echo $0 > $SWATH_ARTIFACT_DIR/model.pt']\nparameters: {x: {values: [1, 2]}}\n")
	for _, name := range []string{"one", "two"} {
		harness.RunInProcess(t, "run", file, "--home", home, "--name", name).Want(t, 0)
	}
	harness.RunInProcess(t, "ls", "--home", home).Want(t, 0).WantStdout(t, "6 bytes")
	harness.RunInProcess(t, "rm", "one", "--yes", "--home", home).Want(t, 0)
	var left []string
	err := filepath.WalkDir(home, func(path string, _ os.DirEntry, err error) error {
		if strings.HasSuffix(path, "model.pt") {
			left = append(left, path)
		}
		return err
	})
	if err != nil || len(left) < 2 || strings.Contains(strings.Join(left, " "), "/one/") {
		t.Errorf("left are %q, %v", left, err)
	}
}

// The best step of a trial is not its last one, and its weights are kept.
func TestBestCheckpointOfATrial(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "model")
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss}
checkpoints: {keep_last: 1, keep_best: 1}
parameters: {x: {value: 1}}
command:
  - sh
  - -c
  - |
    for e in 1 2 3 4; do
      echo $e > "$SWATH_CHECKPOINT_DIR/$e.pt"
      printf '{"step": %d, "loss": %d}\n{"checkpoint": "%d.pt", "step": %d}\n' $e $((e == 2 ? 0 : e)) $e $e >> "$SWATH_REPORT"
      sleep 1
    done
`)
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "checkpoints", "get", "s/0", "--best", "--out", out, "--home", home).Want(t, 0).WantStderr(t, "checkpoint of step 2")
	if b, err := os.ReadFile(filepath.Join(out, "2.pt")); err != nil || string(b) != "2\n" {
		t.Errorf("the weights are %q, %v", b, err)
	}
}
