package smoke_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// scoredSweep returns a function that runs swath in the home of a grid over x, whose trials run a shell script. keys are added to its file.
func scoredSweep(t *testing.T, script, metric, keys string) func(words string) harness.Outcome {
	t.Helper()
	write, swath := inProject(t)
	write("t.sh", script)
	write("s.yaml", "name: s\nmethod: grid\nmetric: "+metric+"\ncommand: [sh, DIR/t.sh, '${x}', '${args}']\nparameters: {x: {values: [1, 2]}}\n"+keys)
	return swath
}

func TestAnEvaluationBeforeTrainingIsNoResult(t *testing.T) {
	t.Parallel()
	const script = `echo "Test at the start: (MRR:0.02)"
for e in 1 2 3; do echo "Epoch $e loss=0.$((9 - e)) dev=(MRR:0.$1$e)"; done
echo "Test at the end: (MRR:0.$((6 - $1)))"
`
	for _, options := range []string{"", "echo ' option | value'; echo ' epoch  | 3'\n"} {
		swath := scoredSweep(t, options+script, "{name: MRR, goal: maximize}", "")
		swath("run FILE --http off").Want(t, 0).WantStdout(t, "best trial: 1 (MRR 0.23")
		swath("results s --columns x,test_MRR --format csv").Want(t, 0).WantStdout(t, "2,0.4\n", "1,0.5\n")
	}
}

func TestTwoReadingsThatDisagreeNeedAChoice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ script, metric string }{
		"side by side": {`for e in 1 2 3; do echo "Epoch $e  auc: 0.$((6 + $1))$e(0.$((8 - $1))$e)"; done`, "{name: auc, goal: maximize}"},
		"rounds of folds": {
			`for base in $((13 - 4 * $1)) $((5 + $1)); do for f in 1 2 3; do echo "Fold $f"; echo "auc: 0.$base$f"; done; done`,
			"{name: auc, goal: maximize, mean: true}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			write, swath := inProject(t)
			file := "name: s\nmethod: grid\nmetric: " + c.metric + "\ncommand: [sh, DIR/t.sh, '${x}']\nparameters: {x: {values: [1, 2]}}\n"
			write("t.sh", c.script)
			write("s.yaml", file)
			out := swath("run FILE --http off").WantStdout(t, "best trial: in doubt").Out
			winners := map[string]bool{}
			for i, entry := range strings.Split(out, "add to the sweep file: ")[1:] {
				entry, _, _ = strings.Cut(entry, "\n")
				write("s.yaml", file+entry+"\n")
				swath(fmt.Sprintf("run FILE --http off --name choice%d", i)).Want(t, 0)
				winners[swath(fmt.Sprintf("best choice%d", i)).Want(t, 0).Out] = true
			}
			if len(winners) != 2 {
				t.Errorf("the choices give the winners %v:\n%s", winners, out)
			}
		})
	}
}

func TestADeviationInParenthesesNeedsNoChoice(t *testing.T) {
	t.Parallel()
	swath := scoredSweep(t, `for e in 1 2 3; do echo "Epoch $e  auc: 0.$((6 + $1))$e (0.0$((8 - $1)))"; done`, "{name: auc, goal: maximize}", "")
	swath("run FILE --http off").Want(t, 0).WantStdout(t, "best trial: 1 ")
}

func TestASeedCheckStopsIfTheSeedDoesNotVary(t *testing.T) {
	t.Parallel()
	const curve = `for e in 1 2 3; do echo "epoch=$e loss=$1.$((9 - e))5"; done`
	for problem, script := range map[string]string{
		"rejects the seed": `case "$*" in *seed*) echo "no setting called seed" >&2; exit 1;; esac; ` + curve,
		"the same curve":   curve,
	} {
		swath := scoredSweep(t, script, "{name: loss}", "retries: 0\n")
		swath("run FILE --http off").Want(t, 0)
		o := swath("extend s --best 2 --seeds 8 --slots 1 --http off").WantStderr(t, problem).WantStdout(t, "cancelled")
		if strings.Contains(o.Out, "without a diverged or failed trial") {
			t.Errorf("the check has changed the ranking:\n%s", o.Out)
		}
		swath("best s").Want(t, 0).WantStdout(t, "x: 1")
	}
}

func TestASeedCheckContinuesIfTheSeedVaries(t *testing.T) {
	t.Parallel()
	const seed = `seed=$(echo "$*" | sed -n 's/.*--seed.\([0-9]*\).*/\1/p'); `
	for _, script := range []string{
		seed + `if [ "$1$seed" = 11 ]; then echo "unstable with seed 1" >&2; exit 1; fi; echo "loss=$1.$seed"`,
		seed + `printf 'epoch=1 loss=%s\nepoch=2 loss=0.%s\nepoch=3 loss=0\n' $1 "${seed:-1}"`,
	} {
		swath := scoredSweep(t, script, "{name: loss}", "retries: 0\n")
		swath("run FILE --http off").Want(t, 0)
		if o := swath("extend s --best 2 --seeds 7 --slots 1 --http off").WantStdout(t, "14 trials"); strings.Contains(o.Out, "cancelled") {
			t.Errorf("the check has stopped:\n%s", o.Out)
		}
	}
}

func TestASeedCheckIsAdvisedOnlyIfItCanVaryTheSeed(t *testing.T) {
	t.Parallel()
	const parser = "import argparse, random\np = argparse.ArgumentParser()\np.add_argument('--x', type=int)\n"
	for script, isAdvised := range map[string]bool{
		parser + "print('loss=%d' % p.parse_args().x)":                                                      true,
		parser + "random.seed(7)\nprint('loss=%d' % p.parse_args().x)":                                      false,
		parser + "p.add_argument('--seed', default=0)\nrandom.seed(7)\nprint('loss=%d' % p.parse_args().x)": true,
	} {
		write, swath := inProject(t)
		write("t.py", script)
		write("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: DIR/t.py\nparameters: {x: {values: [1, 2]}}\n")
		if o := swath("run FILE --http off").Want(t, 0); strings.Contains(o.Out+o.Err, "--seeds") != isAdvised {
			t.Errorf("for\n%s\nthe summary is\n%s%s", script, o.Out, o.Err)
		}
	}
}

func TestALongerTrialWinsOnlyIfItIsBetter(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", `case $2 in 1) echo loss=$((20 + $1));; 3) echo loss=$((10 + $1));; 4) echo loss=99;; *) echo loss=1;; esac`)
	write("s.yaml", "name: s\nmethod: asha\nbudget: epochs\nrun_cap: 5\nmetric: {name: loss}\ncommand: [sh, DIR/t.sh, '${x}', '${epochs}']\n"+
		"parameters: {x: {min: 1, max: 8}, epochs: {min: 1, max: 3}}\n")
	swath("run FILE --http off --slots 1").Want(t, 0)
	before := swath("best s").Want(t, 0).Out
	for _, changes := range []string{"epochs=4", "x=9 epochs=4"} {
		swath("extend s --best 1 --http off "+changes).Want(t, 0)
		if after := swath("best s").Want(t, 0).Out; after != before {
			t.Errorf("after %s, the winner is\n%sand it was\n%s", changes, after, before)
		}
	}
	swath("extend s --best 1 --http off epochs=5").Want(t, 0)
	swath("best s").Want(t, 0).WantStdout(t, "epochs: 5")
}

func TestCompareUsesOwnConstraintsAndLatestConstants(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", `echo acc=$(($1 + $2)) latency=$1`)
	file := func(epochs, limit int) string {
		return fmt.Sprintf("method: grid\nmetric: {name: acc, goal: maximize}\nmetric_constraints: [latency <= %d]\ncommand: [sh, DIR/t.sh, '${x}', '${epochs}']\n"+
			"parameters: {x: {values: [1, 3, 5]}, epochs: {value: %d}}\n", limit, epochs)
	}
	write("s.yaml", file(10, 3))
	swath("run FILE --name a --http off").Want(t, 0)
	write("s.yaml", file(50, 3))
	swath("edit a FILE --yes").Want(t, 0)
	swath("resume a --http off").Want(t, 0)
	write("s.yaml", file(50, 5))
	swath("run FILE --name b --http off").Want(t, 0)
	o := swath("compare a b").Want(t, 0).WantStderr(t, "only the trials with epochs=50")
	if table := strings.Join(strings.Fields(o.Out), " "); !strings.Contains(table, "max(best.acc) 53 55") || !strings.Contains(table, "mean(best.acc) 52 53") {
		t.Errorf("the comparison is\n%s", o.Out)
	}
}

func TestAStringOptionGetsAVersionAsWritten(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.py", "import argparse\np = argparse.ArgumentParser()\np.add_argument('--v')\np.add_argument('--f')\na = p.parse_args()\nprint('got', a.v, float(a.f), 'loss=1')\n")
	write("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: DIR/t.py\nparameters: {v: {values: [3.9, 3.10, 3.11]}, f: {value: 1.50}}\n")
	swath("run FILE --http off").Want(t, 0)
	swath("logs s/1").Want(t, 0).WantStdout(t, "got 3.10 1.5 ")
	swath("results s --format jsonl").Want(t, 0).WantStdout(t, `"f":1.5,"v":"3.10"`)
	write("s.yaml", "name: s\nmethod: grid\nprogram: DIR/t.py\nparameters: {v: {values: [1.05, 1.10]}, f: {expr: v * 2}}\n")
	swath("plan FILE").Want(t, 0).WantStdout(t, "2.2")
}

func TestARunThatAsksForItsObjectiveFails(t *testing.T) {
	t.Parallel()
	scoredSweep(t, "echo loss=$1 val_pesq=$1", "", "")("run FILE --http off").Want(t, 1).WantStderr(t, "cannot tell the objective")
	scoredSweep(t, "echo done", "", "")("run FILE --http off").Want(t, 0)
}

func TestAnUnnamedSettingCausesNoWarning(t *testing.T) {
	t.Parallel()
	const script = `printf '{\n "a": {\n  "decay": 0.05\n },\n "b": {\n  "decay": 0.0\n }\n}\n'; for e in 1 2; do echo "epoch=$e decay: 0.05"; echo "epoch=$e loss=$1"; done`
	if o := scoredSweep(t, script, "{name: loss}", "metrics: all\n")("run FILE --http off").Want(t, 0); strings.Contains(o.Err, "decay") {
		t.Errorf("the run warns:\n%s", o.Err)
	}
}

func TestTheTimeOfATrialThatResumedOnItsOwnCountsAllAttempts(t *testing.T) {
	t.Parallel()
	mark := filepath.Join(t.TempDir(), "crashed")
	swath := scoredSweep(t, fmt.Sprintf(`if [ $1 = 2 ] && mkdir %s; then sleep 1; exit 1; fi; echo done`, mark), "{name: duration_s, goal: minimize}", "retries: 1\nretry_delay: 0.01\n")
	swath("run FILE --http off --slots 1").Want(t, 0).WantStderr(t, "only an estimate")
	if _, err := os.Stat(mark); err != nil {
		t.Fatal(err)
	}
	swath("results s --where metrics.duration_s>=1 --columns x --format csv").Want(t, 0).WantStdout(t, "\n2\n")
}

func TestATestScoreWithoutAStepBelongsToTheValidationBeforeIt(t *testing.T) {
	t.Parallel()
	const script = `e=0; for v in 5 9 7 6 4; do e=$((e + 1)); printf 'Validation:\nMRR: 0.%s\n' $1$v; [ $((e % 2)) = 1 ] || printf 'Test:\nMRR: 0.%s\n' ${1}0$e; done`
	for _, keys := range []string{"", "metrics: all\n", "metrics: [test_MRR]\n"} {
		swath := scoredSweep(t, script, "{name: MRR, goal: maximize}", keys)
		swath("run FILE --http off").Want(t, 0).WantStdout(t, "MRR 0.29", "test_MRR 0.202\n")
	}
	swath := scoredSweep(t, strings.Replace(script, "5 9 7", "5 7 9", 1), "{name: MRR, goal: maximize}", "metrics: all\n")
	swath("run FILE --http off").Want(t, 0).WantStdout(t, "test_MRR 0.202 (possibly from an earlier step)")
	swath("results s").Want(t, 0).WantStdout(t, "test_MRR.last")
}

func TestATestScoreOnAnotherStreamKeepsItsOwnCount(t *testing.T) {
	t.Parallel()
	const script = `e=0; for v in 5 9 7; do e=$((e + 1)); echo val_acc: 0.$1$v; echo test_acc: 0.${1}0$e >&2; done`
	scoredSweep(t, script, "{name: val_acc, goal: maximize}", "")("run FILE --http off").Want(t, 0).WantStdout(t, "test_acc 0.202")
}

const savesInOut = "env: {OUT: '${checkpoints}'}\n"

func TestATestScoreNamesItsModel(t *testing.T) {
	t.Parallel()
	const script = `e=0; for loss in 3 1 2; do e=$((e + 1)); echo $e >$OUT/model-$e
echo "{\"step\": $e, \"metrics\": {\"loss\": $loss$1}}" >>$SWATH_REPORT; echo "{\"step\": $e, \"checkpoint\": \"model-$e\"}" >>$SWATH_REPORT; sleep 1; done
echo test_loss=7$1`
	scoredSweep(t, script, "{name: loss}", savesInOut)("run FILE --http off").Want(t, 0).WantStdout(t, "of the last model, unless")
}

func TestAModelWithoutAScoreHasThatOfItsOwnState(t *testing.T) {
	t.Parallel()
	const script = `cd $OUT; mkdir checkpoint-8; state=checkpoint-8/trainer_state.json
echo '{"global_step": 8, "log_history": [{"step": 8, "eval_loss": 0.125}]}' >$state; touch -t 202001010000 $state
echo epoch=1 eval_loss=2; echo epoch=2 eval_loss=$1`
	swath := scoredSweep(t, script, "{name: eval_loss}", savesInOut)
	swath("run FILE --http off").Want(t, 0)
	swath("checkpoints get s/best --out "+filepath.Join(t.TempDir(), "model")).Want(t, 0).WantStderr(t, "checkpoint-8 has eval_loss 0.125")
}

func TestTheTableOfAllMetricsHasTheMainOnes(t *testing.T) {
	t.Parallel()
	swath := scoredSweep(t, "echo epoch=1 train_loss=$1 val_acc=$1 test_acc=$1 test_f1=$1 grad_norm=$1 size=$1", "{name: val_acc, goal: maximize}", "metrics: [all, size]\n")
	swath("run FILE --http off").Want(t, 0)
	o := swath("results s").Want(t, 0).WantStdout(t, "train_loss", "val_acc", "test_acc", "size").WantStderr(t, "--all-metrics adds test_f1, grad_norm")
	if strings.Contains(o.Out, "grad_norm") {
		t.Errorf("the table is\n%s", o.Out)
	}
	swath("results s --sort grad_norm").Want(t, 0).WantStdout(t, "grad_norm")
	swath("results s --all-metrics").Want(t, 0).WantStdout(t, "grad_norm")
	swath("results s --format csv").Want(t, 0).WantStdout(t, "grad_norm")
}

func TestAQueryRepeatsWarningsWithoutTheirAdvice(t *testing.T) {
	t.Parallel()
	swath := scoredSweep(t, `printf '{"a": {"loss": %s}, "b": {"loss": 5}}\n' $1`, "{name: loss}", "")
	swath("run FILE --http off").Want(t, 0).WantStderr(t, "hint:")
	for _, query := range []string{"results s", "series s"} {
		if o := swath(query).Want(t, 0).WantStderr(t, "warning:", "swath status s"); strings.Count(o.Err, "hint:") != 1 {
			t.Errorf("%s prints\n%s", query, o.Err)
		}
	}
}
