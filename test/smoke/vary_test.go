//go:build unix

package smoke_test

import (
	"strings"
	"testing"

	"swath/internal/testutil"
)

// newTuningProject has a script that is best at the learning rate 0.01, and prints its score under a name.
func newTuningProject(t *testing.T, metric string) lineProject {
	p := lineProject{t, t.TempDir()}
	p.write("t.sh", `lr=${LR:-0.5}
awk -v x="$lr" 'BEGIN { d = log(x / 0.01); for (e = 1; e <= 2; e++) printf "[Valid] epoch %d `+metric+`: %.6f\n", e, d * d + 1 / e }'
echo "[Test] `+metric+`: 7.25"
`)
	return p
}

func TestARangeSearchesAsWithANamedObjective(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "loss")
	const line = " --run-cap 8 --slots 1 --vary lr=1e-5..1 -- LR=0.3 sh t.sh"
	p.swath("plan"+line).Want(t, 0).WantStdout(t, "0.3")
	if p.read("t.yaml") != "" {
		t.Error("plan has saved the file")
	}
	p.swath("run"+line).Want(t, 0).WantStderr(t, "bayes over lr", "the objective is to minimize loss").WantStdout(t, "8 finished", "the baseline (trial 0)")
	p.swath("run --name named"+line).Want(t, 0)
	const query = " --format csv --sort index --columns lr,loss,test_loss"
	chosen, named := p.swath("results t"+query).Want(t, 0).Out, p.swath("results named"+query).Want(t, 0).Out
	if chosen != named || strings.Count(chosen, ",7.25") != 8 {
		t.Errorf("with an open metric, the trials are\n%s\nand otherwise\n%s", chosen, named)
	}
	p.swath("plan t.yaml --json --time-limit 1h").Want(t, 2).WantStderr(t, "has no run_cap")
}

func TestASearchWithoutAnObjectivePausesAfterItsInitialTrials(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "energy")
	const line = "run --run-cap 8 --vary lr=1e-5..1 -- sh t.sh"
	p.swath(line).Want(t, 1).WantStderr(t, "cannot tell the objective: t.sh prints energy", "{name: NAME, goal: minimize}", "it has no objective yet").WantStdout(t, "4 finished")
	p.write("t.yaml", strings.Replace(p.read("t.yaml"), "\nmetric:", "\nmetric: {name: energy, goal: minimize}", 1))
	p.swath(line).Want(t, 0).WantStdout(t, "t: 8 trials: 8 finished", "best trial")
}

func TestResultsSayIfAnEquallyLikelyObjectivePrefersAnotherWinner(t *testing.T) {
	t.Parallel()
	for auc, wantsWarning := range map[string]bool{"0.$((10 - A))": true, "0.$A": false, "0.5": false} {
		p := lineProject{t, t.TempDir()}
		p.write("t.sh", `echo "epoch=1 val_acc=0.$A val_auc=`+auc+`"`)
		o := p.swath("run --vary A=2,7 -- A=2 sh t.sh").Want(t, 0).WantStdout(t, "best trial: 1").WantStderr(t, "maximize val_acc")
		if strings.Contains(o.Err, "val_auc prefers trial 0") != wantsWarning {
			t.Errorf("with val_auc=%s, want a warning: %t\n%s", auc, wantsWarning, o.Err)
		}
		if o := p.swath("results t"); strings.Contains(o.Out+o.Err, "val_auc prefers trial 0") != wantsWarning {
			t.Errorf("with val_auc=%s, want a warning with the results: %t\n%s", auc, wantsWarning, o.Transcript())
		}
	}
}

func TestAGridNamesTheUntriedValuesOfItsLine(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "loss")
	const extend = "extend t --best 1 lr=0.01"
	p.swath("run --vary lr=0.2,0.3 -- LR=0.01 sh t.sh").Want(t, 0).WantStdout(t, "2 finished", "swath "+extend)
	if o := p.swath(extend).Want(t, 0).WantStdout(t, "best trial: 2"); strings.Contains(o.Out, "untried") {
		t.Errorf("the values are still called untried:\n%s", o.Out)
	}
}

func TestErrorsNameTheirFlag(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "loss")
	for line, want := range map[string]string{
		"plan @vit-patch-size --set patch_size=2,4":  "with --set patch_size=2,4: error",
		"run @quickstart --vary lr=1,2":              "--vary needs a command, not a sweep file",
		"run --metric loss --vary lr=1,2 -- sh t.sh": "--maximize",
		"run --method tpe --vary lr=1,2 -- sh t.sh":  "`method` is a key of the sweep file",
		"run --vary lr=1, 2 -- sh t.sh":              "--vary takes its values in one word",
	} {
		p.swath(line).Want(t, 2).WantStderr(t, want)
	}
}

func TestTheObjectiveIsChosenWhenASweepContinues(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "loss")
	p.write("t.sh", "test -e ready || exit 1\n"+p.read("t.sh"))
	const line = "run --vary lr=0.5,0.01 -- sh t.sh"
	p.swath(line).Want(t, 1)
	p.write("ready", "")
	p.write("t.yaml", p.read("t.yaml")+"# The text differs from the stored one.\n")
	p.swath(line).Want(t, 0).WantStdout(t, "t: 2 trials", "best trial: 1")
}

func TestAStringArrivesAsTyped(t *testing.T) {
	t.Parallel()
	newLineProject(t).swath("plan --json --vary data=1e3,true,0_1 -- python3 train.py").Want(t, 0).WantStdout(t, `"--data=1e3"`, `"--data=true"`, `"--data=0_1"`)
}

func TestAMissingBaselineIsExplained(t *testing.T) {
	t.Parallel()
	newTuningProject(t, "loss").swath("plan --no-check --vary depth=1,2 -- sh t.sh").Want(t, 0).WantStderr(t, "cannot tell with which depth your line trains")
}

func TestTrialsBeforeAndAfterTheChoiceOfTheObjectiveAreReadAlike(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("t.sh", `sleep 0.${X:-1}; printf 'Validation:\nf1: 0.4\nTest:\nf1: 0.2\n'`)
	p.swath("run --slots 2 --vary x=1,5,2,3,4 -- sh t.sh").Want(t, 0)
	p.swath("results t --format csv --columns f1,test_f1").Want(t, 0).WantStdout(t, strings.Repeat("0.4,0.2\n", 5))
}

func TestAPrintedMetricNamedSweepPrecedesTheColumn(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("s.yaml", "command: [sh, -c, 'echo loss=$x sweep=7']\nmethod: grid\nmetric: loss\nparameters: {x: {values: [1]}}\n")
	p.swath("run s.yaml").Want(t, 0)
	p.swath("results s --format csv --columns index,sweep").Want(t, 0).WantStdout(t, "0,7\n")
}

func TestTheBaselineFollowsTheGridAndTheLine(t *testing.T) {
	t.Parallel()
	p := newTuningProject(t, "loss")
	p.swath("run --set unused=1 --no-check --vary lr=0.2,0.3 -- LR=0.3 sh t.sh").Want(t, 0)
	if o := p.swath("extend t --best 1 lr=0.01 --fresh").Want(t, 0); strings.Contains(o.Err, "your edits") {
		t.Errorf("the chosen objective counts as the user's edit:\n%s", o.Err)
	}
	p.swath("run t.yaml --name one --set lr=0.2").Want(t, 0).WantStdout(t, "1 finished", "your line has lr=0.3")
	p.write("t.yaml", strings.Replace(p.read("t.yaml"), "command: LR=0.3", "command: LR=0.2", 1))
	p.swath("plan t.yaml").Want(t, 0).WantStderr(t, "now trains with lr: 0.2")
	if o := p.swath("run t.yaml --name narrow --set lr=0.2").Want(t, 0); strings.Contains(o.Out+o.Err, "your line") {
		t.Errorf("the line's former value is named:\n%s", o.Transcript())
	}
}

func TestASearchDoesNotTakeItsObjectiveFromATrialThatGaveUp(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("t.sh", `echo loss=1
test "${LR:-0.5}" = 0.5 || { touch "ended-$SWATH_INDEX"; exit; }
until test -e ended-2; do sleep 0.05; done
echo val_acc=0.9
`)
	p.swath("run --slots 2 --run-cap 3 --vary lr=1e-5..0.1 -- LR=0.5 sh t.sh").WantStderr(t, "the objective is to maximize val_acc")
}

func TestTheUnchangedLineOfAWrapperIsTheBaseline(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("t.py", `import argparse, sys
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.9)
p.add_argument("--seed", type=int, default=0)
a = p.parse_args()
print(*sys.argv[1:], file=open("seen", "a"))
print(f"epoch=1 val_loss={a.lr}")
`)
	p.write("w.sh", "RATE=0.01\npython3 t.py --lr $RATE \"$@\"\n")
	p.swath("run --run-cap 2 --slots 1 --vary lr=0.1..10 -- sh w.sh").Want(t, 0).WantStderr(t, "log scale: lr")
	p.swath("best w --format json").Want(t, 0).WantStdout(t, "{}").WantStderr(t, "run your line unchanged")
	p.swath("extend w/0 --seeds 2").Want(t, 0)
	p.swath("run w.yaml --from w/0").Want(t, 0)
	lines := strings.Split(strings.TrimSpace(p.read("seen")), "\n")
	if len(lines) != 4 || lines[0] != "--lr 0.01" || lines[2] != "--lr 0.01 --seed=1" || lines[3] != lines[0] {
		t.Errorf("the script got %q", lines)
	}
	p.swath("plan --vary lr=0..0.1 -- sh w.sh").Want(t, 0).WantStderr(t, "for a log scale, start lr above 0")
}

func TestATieOfObjectivesLeavesTheSeedCheckAndTheRivalsModel(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("t.sh", `echo "$1" >"$SWATH_CHECKPOINT_DIR/model"; echo "epoch=1 val_acc=0.$1 val_auc=0.$((10 - $1))"`)
	p.write("t.yaml", "method: grid\nmetric:\ncheckpoints: {keep_last: 0}\ncommand: [sh, t.sh, '${a}', '${seed}']\nparameters: {a: {values: [2, 5, 7]}, seed: {value: 1}}\n")
	o := p.swath("run t.yaml --slots 1").Want(t, 0).WantStderr(t, "val_auc prefers trial 0")
	beforeNext, next, _ := strings.Cut(o.Err, "\nnext:")
	if !strings.HasSuffix(beforeNext, "change `metric` in its file") || !strings.Contains(next, "swath extend t --best") {
		t.Errorf("want the warning's hint, and then the seed check as the next step:\n%s", o.Err)
	}
	p.write("t.yaml", strings.Replace(p.read("t.yaml"), "val_acc", "val_auc", 1))
	p.swath("run t.yaml").Want(t, 0).WantStdout(t, "best trial: 0")
	p.swath("checkpoints get t/best --out best").Want(t, 0)
	if model := p.read("best/model"); model != "2\n" {
		t.Errorf("the best model is %q, want that of a=2", model)
	}
}
