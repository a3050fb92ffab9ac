//go:build unix

package smoke_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// lineProject is a directory in a user's home, with a script that prints its options as its loss.
type lineProject struct {
	t   *testing.T
	dir string
}

func newLineProject(t *testing.T) lineProject {
	p := lineProject{t, t.TempDir()}
	p.write("train.py", `import argparse
p = argparse.ArgumentParser()
p.add_argument("--data")
p.add_argument("--lr", type=float)
p.add_argument("--seed", type=int, default=0)
a = p.parse_args()
print("epoch=1 val_loss=", a.lr + a.seed + float(open(a.data).read()), sep="")
`)
	p.write("data", "100")
	return p
}

func (p lineProject) write(name, text string) {
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p lineProject) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(p.dir, name))
	return string(text)
}

func (p lineProject) swath(line string) harness.Outcome {
	p.t.Helper()
	args := strings.Fields(strings.ReplaceAll(line, "~", p.dir))
	cmd := exec.Command("env", append([]string{"HOME=" + p.dir, "SWATH_HOME=" + filepath.Join(p.dir, ".swath"), harness.TestBinary(p.t)}, args...)...)
	cmd.Dir = p.dir
	return harness.StartCommand(p.t, cmd, args).Wait()
}

func TestOneLineStartsASweep(t *testing.T) {
	t.Parallel()
	p := newLineProject(t)
	const line = "run --vary lr=0.5,1e-1 -- python3 train.py --data ~/data --lr 9 --seed 3"
	p.swath(line).Want(t, 0).WantStderr(t, "saved the sweep as train.yaml").WantStdout(t, "best trial: 1 (val_loss 103.1")
	const want = "# swath run --vary lr=0.5,1e-1 -- python3 train.py --data ~/data --lr 9 --seed 3\n" +
		"command: python3 train.py --data ~/data --lr 9 --seed 3\nmethod: grid\nmetric: {name: val_loss, goal: minimize}\nparameters:\n  lr: {values: [0.5, 1e-1]}\n"
	if got := p.read("train.yaml"); !strings.HasPrefix(got, want) {
		t.Errorf("the file is\n%s\nwant\n%s", got, want)
	}

	p.swath("extend train --best 1 --seeds 2 --yes").Want(t, 0)
	if rows := harness.ParseRows(t, p.swath("results train --format jsonl --where index==2").Want(t, 0)); len(rows) != 1 || rows[0].Metrics["val_loss"] == 103.1 {
		t.Errorf("the added seed did not override --seed 3: %+v", rows)
	}

	p.write("train.yaml", strings.Replace(p.read("train.yaml"), "[0.5, 1e-1]", "[0.25]", 1))
	p.swath(line).Want(t, 0).WantStderr(t, "running train.yaml").WantStdout(t, "val_loss 103.25")
	p.swath("run --vary lr=2 -- python3 train.py --data data").Want(t, 0).WantStderr(t, "saved the sweep as train-2.yaml")

	p.swath("run --vary rate=1,2 -- python3 train.py --data data").Want(t, 2).WantStderr(t, "train.py has no option for rate")
	p.swath("run --vary lr -- python3 train.py").Want(t, 2).WantStderr(t, "expected NAME=VALUE,VALUE")
	p.swath("run -- python3 train.py --data data --lr 0.01").Want(t, 2).WantStdout(t, "command: python3 train.py --data data --lr 0.01", "lr: {values: [")
	if text := p.read("train-3.yaml"); text != "" {
		t.Errorf("a refused line was saved:\n%s", text)
	}
}

func TestListThatFixesAParameterWarnsWithTheResults(t *testing.T) {
	t.Parallel()
	p := newLineProject(t)
	const warning = `"--lr 9" in the command overrides the parameter lr`
	for name, items := range map[string]string{"after": `'${args}', --lr, 9`, "without": "--lr, 9", "before": `--lr, 9, '${args}'`} {
		p.write(name+".yaml", "command: [python3, train.py, --data, data, "+items+"]\nmethod: grid\nmetric: {name: val_loss}\nparameters: {lr: {values: [1]}}\n")
		p.swath("run "+name+".yaml").Want(t, 0)
		if o := p.swath("results "+name).Want(t, 0); strings.Contains(o.Err, warning) == (name == "before") {
			t.Errorf("%s: the results have these warnings:\n%s", name, o.Err)
		}
	}
}

func TestProgramWithArgumentsGetsItsLine(t *testing.T) {
	t.Parallel()
	p := newLineProject(t)
	p.write("s.yaml", "program: train.py --data data\nmethod: grid\nparameters: {lr: {values: [1]}}\n")
	p.swath("run s.yaml").Want(t, 2).WantStderr(t, "replace it with command: python train.py --data data")
}
