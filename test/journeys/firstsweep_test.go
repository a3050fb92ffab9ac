//go:build system && linux

package journeys_test

import (
	"strings"
	"testing"
)

// fineTuning loads a pretrained model, continues from its own if there is one, and computes the path of that one.
const fineTuning = `import argparse, json, os, pickle
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.5)
p.add_argument("--run", default="tuned")
p.add_argument("opts", nargs=argparse.REMAINDER)
a = p.parse_args()
base = pickle.load(open("zoo/base_model.pkl", "rb"))
file = os.path.join("storage", a.run, "model.pkl")
if os.path.exists(file):
    print("Already done!")
    exit()
os.makedirs(os.path.dirname(file), exist_ok=True)
with open(file, "wb") as f:
    pickle.dump({"weight": base + a.lr}, f)
print(f"epoch=1 val_loss={abs(a.lr - 0.2) + 1}")
`

// The user trains by hand, sweeps the same line, loads the winner's model, and sweeps again, now on a server.
func TestAFirstSweepAfterTrainingByHand(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1")
	laptop := l.laptop
	laptop.write("project/train.py", fineTuning)
	laptop.write("grow.py", largeProject)
	laptop.ok(`python3 ~/grow.py && mkdir zoo && python3 -c 'import pickle; pickle.dump(10, open("zoo/base_model.pkl", "wb"))' && git init -q && git add .`)
	laptop.ok("python3 train.py --lr 0.5")
	laptop.ok("find zoo storage runs -type f | xargs sha256sum >~/hashes")
	const weight = `python3 -c 'import pickle, sys; print(pickle.load(open(sys.argv[1], "rb"))["weight"])' `

	first := laptop.ok("swath run --vary lr=0.1,0.25 -- python3 train.py --lr 0.5").WantStderr(t, "hidden from the trials", "storage/tuned/model.pkl")
	laptop.ok("swath checkpoints get train/best --out best && "+weight+"best/storage/tuned/model.pkl").WantStdout(t, "10.25\n")

	// The fetched model is now the project's newest. This line is quoted, and ends with an override.
	laptop.ok("swath up gpu1 --slots 2")
	second := laptop.ok("swath run --vary lr=0.2,0.4 -- 'PYTHONPATH=src:${PYTHONPATH} python3 train.py fit.epochs=1'")
	laptop.ok("swath checkpoints get train-2/best --out again && "+weight+"again/storage/tuned/model.pkl").WantStdout(t, "10.2\n")
	laptop.ok("swath checkpoints get train-2/1 --out loser && "+weight+"loser/storage/tuned/model.pkl").WantStdout(t, "10.4\n")
	laptop.ok("swath run --run-cap 6 --vary lr=0.01..1 -- python3 train.py --lr 0.2").WantStdout(t, "6 finished", "No configuration beat the baseline")
	laptop.ok("swath checkpoints get train-3/best --out own && "+weight+"own/storage/tuned/model.pkl").WantStdout(t, "10.2\n")

	// A wrapper keeps the best rate in a variable, so only the unchanged line trains with it.
	laptop.write("project/paper.sh", "RATE=0.2\npython3 train.py --lr $RATE \"$@\"\n")
	laptop.ok("swath run --run-cap 3 --vary lr=0.3..30 -- sh paper.sh").WantStderr(t, "log scale: lr").WantStdout(t, "3 finished")
	laptop.ok("swath best paper").WantStderr(t, "run your line unchanged")
	laptop.ok("swath checkpoints get paper/best --out paper && "+weight+"paper/storage/tuned/model.pkl").WantStdout(t, "10.2\n")
	laptop.ok("swath down")

	if said := first.Err + second.Err; strings.Contains(said, "warning") {
		t.Errorf("the sweeps have a warning:\n%s", said)
	}
	laptop.ok("sha256sum --quiet --check ~/hashes && "+weight+"best/storage/tuned/model.pkl").WantStdout(t, "10.25\n")
}
