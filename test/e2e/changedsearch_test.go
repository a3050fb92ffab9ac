//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const newSearchScript = `import argparse, math, os, time
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=1e-3)
p.add_argument("--epochs", type=int, default=1)
p.add_argument("--data", default="data")
a = p.parse_args()
os.listdir(a.data)
while a.lr == 7 and os.path.exists(os.environ["GATE"]):
    time.sleep(0.05)
assert a.lr != 9, "too fast"
print(a.lr, file=open(os.environ["TRAINED"], "a"))
for epoch in range(1, a.epochs + 1):
    print(f"epoch={epoch} val_loss={abs(math.log10(a.lr / 3e-3)) + 1 / epoch} agreement={-abs(math.log10(a.lr / 3e-5))}")
`

// newSearchProject returns a shell whose script appends its rate to $TRAINED. The rate 9 fails, and 7 waits while $GATE exists.
func newSearchProject(t *testing.T) *shell {
	t.Helper()
	sh, outside := newShell(t), t.TempDir()
	sh.env = append(sh.env, "TRAINED="+filepath.Join(outside, "trained"), "GATE="+filepath.Join(outside, "gate"), "OUTSIDE="+outside)
	sh.write("train.py", newSearchScript)
	sh.write("plot.py", "print('a figure')\n")
	sh.run(`mkdir data "$OUTSIDE/data" && echo 1 >data/rows.csv && echo 1 >"$OUTSIDE/data/rows.csv"`).Want(t, 0)
	return sh
}

func searchLine(flags string) string { return "swath run --slots 1 " + flags + " -- python3 train.py" }

func wantTrainedOnce(t *testing.T, sh *shell, count string) {
	t.Helper()
	if out := sh.run(`sort "$TRAINED" | uniq -d; wc -l <"$TRAINED"`).Out; strings.TrimSpace(out) != count {
		t.Errorf("want %s trainings and no repeat, but the repeats and the count are %q", count, out)
	}
}

func TestTheLimitsOfAContinuedSearchCountFromItsChange(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.run(searchLine("--run-cap 4 --vary lr=1e-3..1e-2")).Want(t, 0)
	const wider = " --vary lr=1e-6..1"
	sh.run(searchLine("--run-cap 3"+wider)).Want(t, 0).WantStderr(t, "train continues after its 4 trials", "--name").WantStdout(t, "train: 7 trials")
	sh.run(searchLine("--run-cap 4"+wider)).Want(t, 0).WantStdout(t, "train: 8 trials")
	sh.run("swath edit train train-2.yaml --run-cap 4").Want(t, 0).WantStdout(t, "nothing to change")
	wantTrainedOnce(t, sh, "8")
	sh.run(searchLine("--run-cap 4"+wider)).Want(t, 0).WantStderr(t, "starting a new sweep, train-2, because train has all trials")
}

func TestAContinuedGridRunsOnlyWhatItLacks(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.run(searchLine("--vary lr=0.1,9")).Want(t, 1)
	// The failed configuration is gone, so it neither runs again nor fails the command.
	sh.run(searchLine("--vary lr=0.1,0.2")).Want(t, 0).WantStderr(t, "train continues")

	sh.run(`touch "$GATE"; `+searchLine("--time-limit 1s --vary lr=0.1,7,0.3")).WantStderr(t, "train continues")
	sh.run(`rm "$GATE"; `+searchLine("--time-limit 1h --vary lr=0.1,7,0.3,0.01")).WantStderr(t, "train continues").WantStdout(t, "5 finished")
	wantTrainedOnce(t, sh, "5")
}

func TestAChangedSearchMayNeedANewSweep(t *testing.T) {
	t.Parallel()
	const first, wider = "--vary lr=0.001,0.1", "--vary lr=0.001,0.1,0.2"
	for name, c := range map[string]struct{ option, change, flags, reason string }{
		"the script":                  {change: "echo >>train.py '# edited'", flags: wider, reason: "ran another version of the program"},
		"another script":              {change: "echo >>prepare.sh '# edited'", flags: wider, reason: "prepare.sh changed"},
		"data":                        {change: "echo 2 >>data/rows.csv", flags: wider, reason: "data changed"},
		"data that is moved":          {change: `mv data old && mv "$OUTSIDE/data" data`, flags: wider, reason: "data changed"},
		"data elsewhere":              {option: ` --data "$OUTSIDE/data"`, change: `echo 2 >>"$OUTSIDE/data/rows.csv"`, flags: wider, reason: "data changed"},
		"data before extend":          {change: "echo 2 >>data/rows.csv; sleep 0.2; swath extend train/best epochs=2 --fresh", flags: wider, reason: "data changed"},
		"a setting of the first file": {change: "sed -i.old '1s/.*/timeout: 1h/' train.yaml; swath run train.yaml", flags: wider, reason: "differs from train.yaml in timeout too"},
		"a constant":                  {flags: wider + " --set epochs=2", reason: "differs from the sweep file of train"},
		"the winner":                  {flags: "--vary lr=0.1,0.2", reason: "its winner, trial 0, is outside the new search space"},
		"another winner":              {flags: "--vary lr=0.001,0.2 --maximize agreement", reason: "its trial 1 could win"},
		"no reuse":                    {flags: wider + " --no-reuse", reason: "differs from the sweep file of train"},
		"a call":                      {flags: wider + " --call=", reason: "differs from the sweep file of train"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := newSearchProject(t)
			sh.run("echo >prepare.sh\n"+searchLine(first)+c.option).Want(t, 0)
			sh.run(c.change+"\n"+searchLine(c.flags)+c.option).Want(t, 0).WantStderr(t, "starting a new sweep, train-2, because", c.reason)
		})
	}
}

func TestTheObjectiveOfTheFlags(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	read := func(file string) string {
		text, _ := os.ReadFile(filepath.Join(sh.dir, file))
		return string(text)
	}
	const mine = "command: python3 train.py\nmethod: grid\nmetric: {name: val_loss, goal: minimize}\nparameters: {lr: {values: [3e-5, 3e-3]}}\n"
	sh.write("mine.yaml", mine)
	sh.run("swath run mine.yaml --maximize agreement").Want(t, 0).WantStdout(t, "best trial: 0 (agreement")
	if read("mine.yaml") != mine {
		t.Errorf("the user's file has changed:\n%s", read("mine.yaml"))
	}

	// A line inherits the objective, even if its code is new, and saves another one.
	const values = " --vary lr=3e-5,3e-3"
	sh.run("echo >>train.py '# edited'; "+searchLine(values)).Want(t, 0).WantStderr(t, "the objective is to maximize agreement, as in mine")
	sh.run(searchLine("--minimize val_loss --maximize agreement"+values)).Want(t, 0).WantStdout(t, "the Pareto front of val_loss, agreement")
	sh.run(searchLine("--minimize val_loss"+values)).Want(t, 0).WantStdout(t, "best trial: 1 (val_loss")
	if saved := read("train.yaml"); !strings.Contains(saved, "metric: {name: val_loss, goal: minimize}") || strings.Contains(saved, "maximize") {
		t.Errorf("the saved file has another objective:\n%s", saved)
	}
	sh.run(searchLine("--maximize a --minimize a"+values)).Want(t, 2).WantStderr(t, "named twice")
	sh.run(searchLine("--maximize"+values)).Want(t, 2).WantStderr(t, "needs the name of a metric")
}

func TestSubmitContinuesOrNamesItsSweep(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.serve("swath coordinator")
	sh.serve("swath worker --slots 1")
	submit := func(arguments string) string { return `name=$(swath submit ` + arguments + `) && swath watch "$name"` }
	sh.write("s.yaml", "command: python3 train.py\nmethod: grid\nmetric: {name: val_loss}\nparameters: {lr: {values: [0.1, 0.2]}, epochs: {value: 1}}\n")
	sh.run(submit("s.yaml")).Want(t, 0)
	sh.run("sed -i.old 's/0.2/0.2, 0.3/' s.yaml && "+submit("s.yaml")).Want(t, 0).WantStderr(t, "s continues after its 2 trials").WantStdout(t, "3 finished")
	wantTrainedOnce(t, sh, "3")

	// The test run has no configuration of the real one, so only a new name is proposed.
	if o := sh.run("swath submit s.yaml --set epochs=30").Want(t, 2).WantStderr(t, "--name s-2"); strings.Contains(o.Err, "swath edit") {
		t.Errorf("an edit is proposed:\n%s", o.Err)
	}
	sh.run(submit("--vary lr=0.1,0.2 -- python3 train.py")).Want(t, 0).WantStdout(t, "train: 2 trials")
	sh.run(submit("--vary lr=0.1,0.2 -- python3 train.py --epochs 2")).Want(t, 0).WantStdout(t, "train-2: 2 trials")
	sh.run(submit("--vary lr=0.1,0.2 -- python3 train.py --epochs 2")).Want(t, 0).WantStdout(t, "train-3: 2 trials")
}

func TestAnotherObjectiveKeepsWhatTheUserHas(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.write("train.py", newSearchScript+`open(os.environ["SWATH_CHECKPOINT_DIR"] + "/model", "w").write(str(a.lr))`)
	sh.write("s.yaml", `command: python3 train.py
method: bayes
run_cap: 6
metric: {name: val_loss, goal: minimize}
checkpoints: {keep_last: 0}
baseline: {lr: 0.003}
parameters: {lr: {min: 1e-6, max: 0.1, distribution: log_uniform_values}}
`)
	sh.run("swath run s.yaml").Want(t, 0).WantStdout(t, "best trial: 0 ")
	sh.run("swath run s.yaml --maximize agrement").Want(t, 2).WantStderr(t, "did you mean agreement?")
	sh.run("swath run s.yaml --maximize agreement").Want(t, 0).WantStdout(t, "s: 12 trials")
	sh.run("swath checkpoints get s/0 --out first && cat first/model").Want(t, 0).WantStdout(t, "0.003")
}

func TestALineInheritsTheConstraintsOfAnotherObjective(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.run(searchLine("--minimize val_loss --vary lr=0.001,0.003")).Want(t, 0)
	sh.run("swath extend train/best epochs=2 --fresh && echo 'metric_constraints: [val_loss < 2]' >>train.yaml && swath run train.yaml").Want(t, 0)
	sh.run(searchLine("--minimize val_loss --vary lr=0.001,0.003,0.1")).Want(t, 0).WantStderr(t, "train continues") // its winner is the extended trial
	sh.run(searchLine("--maximize agreement --vary lr=0.001,0.003,0.1,3e-5")).Want(t, 0).WantStderr(t, "train continues").WantStdout(t, "best trial: 0 ")
}

func TestALineKeepsTheSettingsOfTheLastFile(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.run(searchLine("--vary lr=0.001,0.003")+" && echo 'timeout: 1h' >>train.yaml && chmod 600 train.yaml").Want(t, 0)
	sh.run(searchLine("--vary lr=0.001,0.003,0.1")+" && ls -l train-2.yaml").WantStdout(t, "-rw-------").
		WantStderr(t, "keeps the timeout of train.yaml", "train continues")
	if o := sh.run(searchLine("--vary lr=0.001,0.003")+" --epochs 2").Want(t, 0); strings.Contains(o.Err, "keeps the") {
		t.Errorf("another command inherits settings:\n%s", o.Err)
	}
	sh.run("echo 'constraints: [lr < 1]' >>train-2.yaml; "+searchLine("--vary epochs=1,2")).Want(t, 0).
		WantStderr(t, "keeps the timeout of train-2.yaml", "the constraints of train-2.yaml would be invalid")
}

func TestDataThatSetupPreparesIsNoChange(t *testing.T) {
	t.Parallel()
	sh := newSearchProject(t)
	sh.write("s.yaml", `command: python3 train.py
method: grid
metric: {name: val_loss}
setup: test -e data/x || echo 1 >data/x; sleep 1
parameters: {lr: {values: [0.1]}}
`)
	sh.run("swath run s.yaml && sed -i.old 's/0.1/0.1, 0.2/' s.yaml && swath run s.yaml").Want(t, 0).WantStderr(t, "s continues")
}
