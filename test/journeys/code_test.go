//go:build system && linux

package journeys_test

import (
	"regexp"
	"strings"
	"testing"
)

const computedImport = `import argparse, importlib, os
p = argparse.ArgumentParser()
p.add_argument("--width", type=int)
p.add_argument("--model", default="mlp")
a = p.parse_args()
score = importlib.import_module("models." + a.model).score(a.width)
print(f"val_acc={score}", flush=True)
os.makedirs("checkpoints", exist_ok=True)
open("checkpoints/model.pt", "w").write(f"weights {score}")
`

// largeProject adds what a project of some years has: 1,500 source and config files, and 3,000 files of old runs that git ignores.
const largeProject = `import pathlib
for i in range(1500):
    for name in (f"vendor/lib{i // 50}/module{i}.{'py' if i % 5 else 'yaml'}", f"runs/{i // 10}/log{i}.txt", f"runs/{i // 10}/epoch{i}.pt"):
        path = pathlib.Path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"# file {i}\n" * 40)
pathlib.Path(".gitignore").write_text("runs/\n")
`

// The project is large, and the server has an old clone. The user fixes two bugs during a sweep, moves on, and later needs the winner again.
func TestTheCodeChangesEveryDay(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1")
	laptop, gpu1 := l.laptop, l.servers[0]
	gpu1.write("clone/train.py", computedImport)
	gpu1.write("clone/models/mlp.py", "def score(w): return 0\n")
	laptop.write("project/train.py", computedImport)
	laptop.write("project/models/mlp.py", "def score(w): return w if w < 3 else typo\n")
	laptop.write("project/sweep.yaml", "name: s\nprogram: train.py\nmethod: grid\nmetric: {name: val_acc, goal: maximize}\n"+
		"parameters: {width: {values: [1, 2, 3, 4]}}\noutputs: [checkpoints]\nretries: 0\n")
	const scores = "swath results s --columns val_acc --sort width --format csv"
	followAdvice := func(said string) {
		t.Helper()
		advice := laptop.run("swath best s").WantStderr(t, said).Err
		laptop.ok(strings.Trim(regexp.MustCompile("`swath rerun.*`").FindString(advice), "`") + " && swath watch s")
		if o := laptop.ok(scores); strings.Contains(o.Err, "changed") || strings.Contains(o.Err, "warning") {
			t.Errorf("after the advice, the results say: %s", o.Err)
		}
	}
	laptop.write("grow.py", largeProject)
	laptop.ok("python3 ~/grow.py && git init -q && git add . && swath up gpu1 --slots 2 --workdir " + gpu1.home() + "/clone")
	laptop.run("swath run sweep.yaml").Want(t, 1).WantStderr(t, "the checkout on worker gpu1 differs")
	laptop.ok(scores).WantStdout(t, "1\n2\n")

	laptop.write("project/models/mlp.py", "def score(w): return 10 - w\n")
	if o := laptop.ok("swath rerun s --failed && swath watch s").WantStderr(t, "models/mlp.py changed"); strings.Contains(o.Err, "typo") {
		t.Errorf("the old error is printed again: %s", o.Err)
	}
	followAdvice("warning: the results mix versions of the inputs: models/mlp.py changed after trials 0-1")
	laptop.ok("sed -i 's/^score = /score = 2 * /' train.py && swath rerun s/3 && swath watch s")
	followAdvice("warning: the results mix versions of the code: train.py changed after trials 0-2")
	laptop.ok(scores).WantStdout(t, "18\n16\n14\n12\n")

	laptop.write("project/models/mlp.py", "def score(w): return 99\n")
	laptop.ok("swath down && swath checkpoints get s/best --out ~/best && swath explain s/best --code ~/again | sh")
	if got, want := laptop.read("again/checkpoints/model.pt"), laptop.read("best/checkpoints/model.pt"); got != want || got != "weights 18" {
		t.Errorf("the stored code gives the model %q, but the winner has %q", got, want)
	}
}

const resumesFromLast = `import argparse, json, os, time
from net import score
p = argparse.ArgumentParser()
p.add_argument("--width", type=int)
a = p.parse_args()
epochs = json.load(open("last.pt"))["epochs"] if os.path.exists("last.pt") else 0
for epochs in range(epochs + 1, epochs + 4):
    time.sleep(0.5)
    json.dump({"epochs": epochs, "width": a.width}, open("last.pt", "w"))
while a.width > 3 and os.path.exists(os.path.expanduser("~/hold")):
    open(os.path.expanduser("~/holding"), "w").close()
    time.sleep(0.1)
print(f"val_acc={score(a.width) + 100 * epochs}")
`

// The script resumes from last.pt, the sweep file has no outputs, and the user works on the model while the sweep runs.
func TestAnUnpreparedScriptThatKeepsChanging(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	for name, text := range map[string]string{
		"project/train.py": resumesFromLast, "project/net.py": "def score(w): return 10 - abs(w - 2)\n", "grow.py": largeProject, "hold": "",
		"project/sweep.yaml": "name: s\nprogram: train.py\nmethod: grid\nmetric: {name: val_acc, goal: maximize}\nparameters: {width: {min: 1, max: 7}}\n",
	} {
		laptop.write(name, text)
	}
	laptop.ok("python3 ~/grow.py && git init -q && git add .")
	run := laptop.start("swath run sweep.yaml --slots 1")
	laptop.await("test -e ~/holding && swath results s --where 'width == 3' --format csv | grep -q finished")
	laptop.ok("echo 'def score(w): return 50' > net.py && rm ~/hold")
	run.Wait().Want(t, 0).WantStderr(t, "swath has added that to `outputs`", "net.py changed, but trials keep the earlier version")

	if o := laptop.ok("swath results s --columns val_acc --sort width --format csv").WantStdout(t, "309\n310\n309\n308\n307\n306\n305\n"); strings.Contains(o.Err, "warning") {
		t.Errorf("the results have a warning: %s", o.Err)
	}
	laptop.ok("swath checkpoints get s/best --out ~/best")
	if got, want := laptop.read("best/last.pt"), `{"epochs": 3, "width": 2}`; got != want {
		t.Errorf("the winner's model is %s, want %s", got, want)
	}
}

const scaledLoss = `import argparse, os, time
p = argparse.ArgumentParser()
p.add_argument("--batch", type=int)
a = p.parse_args()
SCALE = 0.1
assert SCALE == 1 or a.batch > 20, "out of range"
for epoch in range(1, 9):
    print(f"epoch={epoch} step={epoch * 6400 // a.batch} val_loss={SCALE * (a.batch / 10 + 1 / epoch):.4f}", flush=True)
    time.sleep(0.3)
`

// A bug makes the first losses far too low. After the fix, the README's pruner stops the best trial because of them.
func TestAFixAfterEarlyStopping(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	laptop.write("project/train.py", scaledLoss)
	laptop.write("project/sweep.yaml", "name: s\nprogram: train.py\nmethod: grid\nmetric: {name: val_loss, goal: minimize}\n"+
		"parameters: {batch: {values: [64, 16]}}\nearly_terminate: {type: asha}\nretries: 0\n")
	laptop.run("swath run sweep.yaml --slots 1").Want(t, 1)
	laptop.ok("sed -i 's/^SCALE = .*/SCALE = 1/' train.py && swath rerun s --failed")
	laptop.ok("swath explain s/1").WantStdout(t, "at its present pace", "that trial 0 had by then")
	laptop.ok("swath best s").WantStderr(t, "early stopping compared trial 1 with results from before that", "`swath rerun s/0-1`")

	laptop.ok("swath rerun s/0")
	laptop.ok("swath best s").WantStderr(t, "train.py changed, and early stopping compared trial 1", "`swath rerun s/1`")
	laptop.ok("swath rerun s/1")
	if o := laptop.ok("swath best s").WantStdout(t, "batch: 16"); strings.Contains(o.Err, "warning") {
		t.Errorf("after the advice, the results say: %s", o.Err)
	}
}
