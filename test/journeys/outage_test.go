//go:build system && linux

package journeys_test

import (
	"strconv"
	"strings"
	"testing"
)

// refuseConnections makes train.py crash before it trains, from the trial with the index in ~/outage-at on.
const refuseConnections = `if index >= int((home / "outage-at").read_text() or 0):
    raise ConnectionRefusedError(111, "Connection refused")
`

// The data server fails twice during a search with a pruner. The user interrupts the first wait, and the coordinator is killed in the second.
func TestASearchOutlastsOutages(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	laptop := l.laptop
	const firstCheck = "if args.lr <= 0:"
	laptop.write("project/train.py", strings.Replace(laptop.read("project/train.py"), firstCheck, refuseConnections+firstCheck, 1))
	failFrom := func(index int) { laptop.write("outage-at", strconv.Itoa(index)) }
	const announcement = "so the sweep waits until one finishes"
	const isWaiting = `swath status lr-search --json | grep -q '"next_try"'`

	failFrom(4)
	run := laptop.start("swath run sweep.yaml --slots 1")
	awaitMessage(t, run, announcement)
	laptop.pressCtrlC(run).Want(t, 130).WantStdout(t, "4 finished", "best trial: ").WantStderr(t, "Connection refused", "repeat the command")

	failFrom(8)
	run = laptop.start("echo $$ >~/run.pid; exec swath run sweep.yaml --slots 1")
	laptop.await("swath status lr-search | grep -q ' 8 finished' && " + isWaiting)
	laptop.ok("kill -KILL $(cat ~/run.pid)")
	run.Wait()

	laptop.start("swath coordinator").AwaitStdout("coordinator ready")
	laptop.ok(isWaiting)
	failFrom(allTrials)
	laptop.start("swath worker --slots 1")
	summary := laptop.ok("swath watch lr-search --exit-on-pause").WantStdout(t, "20 finished")
	if strings.Contains(summary.Out, "warning") {
		t.Errorf("the summary has a false warning:\n%s", summary.Out)
	}
	l.checkResults("lr-search")
}

// failInTwoWays makes train.py skip a run whose directory exists, and crash in it in trial 1. Trial 2 always fills the shared memory.
const failInTwoWays = `if index == 2:
    raise RuntimeError("unable to write to file </torch_1_4>: No space left on device (28)")
if (home / "runs" / str(index)).exists():
    raise SystemExit(0)
(home / "runs" / str(index)).mkdir(parents=True)
if index == 1:
    raise KeyError("test")
`

// Neither a retry that does nothing nor an error that looks transient hides a failure, and the search runs all its other trials.
func TestASearchKeepsItsRealFailures(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	laptop := l.laptop
	const firstCheck = "if args.lr <= 0:"
	laptop.write("project/train.py", strings.Replace(laptop.read("project/train.py"), firstCheck, failInTwoWays+firstCheck, 1))
	laptop.write("project/sweep.yaml", strings.Replace(laptop.read("project/sweep.yaml"), "method: bayes", "method: random", 1))

	laptop.start("swath run sweep.yaml --slots 1").Wait().WantStdout(t, "18 finished", "2 failed", "best trial: ")
	laptop.ok("swath results lr-search --columns index,state,error --format csv").
		WantStdout(t, "\n1,failed,exit code 1: KeyError: 'test' (in attempt 1", "\n2,failed,", "this error recurs")
}

// resumingScript loads its weights, and then trains all epochs. x=3 crashes once, after it has saved, and x=2 once before that.
const resumingScript = `import os, sys
x = int(sys.argv[1])
def crash_once():
    marker = os.path.expanduser(f"~/crashed{x}")
    if not os.path.exists(marker):
        open(marker, "w").close()
        sys.exit(["", "", "KeyError: early", "ValueError: late"][x])
if x == 2:
    crash_once()
os.makedirs(f"runs/x{x}", exist_ok=True)
model = f"runs/x{x}/last.pt"
epochs = int(open(model).read()) if os.path.exists(model) else 0
for epoch in range(1, 4):
    epochs += 1
    with open(model, "w") as f:
        print(epochs, file=f)
    print(f"epoch={epoch} loss={10 - epochs + x / 10}", flush=True)
    if (x, epoch) == (3, 2):
        crash_once()
`

func TestASecondChanceEqualsAPlainRun(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	const sweep = "command: [python3, resuming.py, '${x}']\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\n"
	laptop.write("project/resuming.py", resumingScript)
	laptop.write("project/s.yaml", sweep)
	laptop.run("swath run s.yaml --slots 1").Want(t, 0).WantStdout(t, "3 finished", "best trial: 0").WantStderr(t, "swath has added that to `outputs`")
	laptop.ok("swath results s --columns loss --format csv").WantStdout(t, "7.1\n7.2\n7.3\n")

	laptop.write("project/resuming.py", strings.ReplaceAll(resumingScript, "runs/x{x}", "{sys.argv[3]}"))
	laptop.write("project/s.yaml", strings.Replace(sweep, "]", ", --output_dir, '../scratch/${sweep}-${index}']", 1))
	laptop.run("rm ~/crashed? && swath run s.yaml --slots 1").WantStdout(t, "best trial: in doubt").WantStderr(t, "trial 2 may have read", "outside the project")

	laptop.write("project/resuming.py", resumingScript)
	laptop.write("project/s.yaml", sweep+"outputs: [runs]\n")
	laptop.ok("rm ~/crashed? && swath run s.yaml --slots 1").WantStdout(t, "3 finished", "best trial: 0")
}
