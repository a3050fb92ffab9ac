//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/test/harness"
)

const accOfTwo = "command: [sh, t.sh, '${i}']\nmetric: {name: acc, goal: maximize}\nparameters: {i: {values: [1, 2]}}\n"

func wantNoWarning(t *testing.T, o harness.Outcome) {
	t.Helper()
	if strings.Contains(o.Err, "warning") {
		t.Errorf("there is a warning:\n%s", o.Err)
	}
}

// awaitReading waits until a run has its home directory, so that a query cannot take it first.
func awaitReading(t *testing.T, run *harness.Process) {
	t.Helper()
	testutil.WaitUntil(t, "the first value", func() bool { return strings.Contains(run.Stderr(), "reading ") })
}

func TestAFinalValueDoesNotRank(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2 3; do echo "Epoch $e"; echo "acc: 0.$((e == 2 ? 8 - $1 : 5))$e"; done >&2; echo "acc: 0.9$1" >&2`
	run, swath := scripted(t, script, accOfTwo)
	wantNoWarning(t, run.WantStdout(t, "best trial: 0", "final_acc 0.91", "printed:    acc: 0.72").WantStderr(t, "trial 1 would win by final_acc"))
	swath("explain", "s/1").Want(t, 0).WantStdout(t, "| Epoch 2", "> acc: 0.62", "| Epoch 3")
	swath("status", "s", "--json").Want(t, 0).WantStdout(t, `"best_line":{"index":0,"line":"acc: 0.72","rule":"highest of 3 values"}`)

	for _, listed := range []string{"all", "[final_acc]"} {
		_, swath = scripted(t, script, accOfTwo+"metrics: "+listed+"\n")
		swath("series", "s/1", "--format", "csv").Want(t, 0).WantStdout(t, "final_acc,3,0.92")
	}
	run, _ = scripted(t, script, accOfTwo+"metrics: [{name: acc, last: true}]\n")
	run.WantStdout(t, "best trial: 1", "printed:    acc: 0.92")
}

func TestAnAmbiguousCurveNamesItsWinner(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2 3; do echo "epoch $e raw weights, acc: 0.$((8 - $1))$e"; echo "epoch $e averaged model gives acc: 0.$((4 + $1))$e"; done`
	run, _ := scripted(t, script, accOfTwo)
	run.WantStdout(t, "best trial: 0").WantStderr(t, "warning: other printed numbers", "SWATH_REPORT")
	offers := regexp.MustCompile(`best trial (\d), (\S+)\), add to the sweep file: (.*)`).FindAllStringSubmatch(run.Err, -1)
	if len(offers) != 2 || offers[0][1] != "0" {
		t.Fatalf("the recorded curve is not the first of two offers:\n%s", run.Err)
	}
	for _, offer := range offers {
		_, swath := scripted(t, script, accOfTwo)
		swath("best", "s").Want(t, 0).WantStdout(t, "i: 1").WantStderr(t, "warning")
		swath("reread", "s", "--metrics", harness.WriteTempFile(t, "s.yaml", "method: grid\n"+accOfTwo+offer[3])).Want(t, 0)
		wantNoWarning(t, swath("best", "s").Want(t, 0).WantStdout(t, fmt.Sprintf("s/%s: acc %s", offer[1], offer[2])))
	}
}

// A new process, with a new worker, runs the last trial. Its first line would prune it, and it waits until that line is recorded.
func TestTheSweepRemembersWhichLinesCount(t *testing.T) {
	t.Parallel()
	for name, better := range map[string]string{
		"validation": `echo "Validation cost: 0.$((9 - $1))$((9 - e))"`,
		"report":     `echo "{\"cost\": 0.$((9 - $1))$((9 - e))}" >>"$SWATH_REPORT"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home, gate := t.TempDir(), filepath.Join(t.TempDir(), "gate")
			script := fmt.Sprintf(`for e in 1 2 3 4; do echo "epoch: $e, batch: 0, cost: 7.5"; until [ $1 != 4 ] || [ -e %s ]; do sleep 0.02; done; echo "epoch: $e, batch: 1, cost: 7.4"; %s; done`, gate, better)
			file := harness.WriteTempFile(t, "s.yaml", fmt.Sprintf("name: s\nmethod: grid\nmetric: {name: cost, goal: minimize}\nearly_terminate: {type: asha}\n"+
				"command: [sh, %q, '${i}']\nparameters: {i: {values: [1, 2, 3, 4]}}\n", harness.WriteTempFile(t, "t.sh", script)))
			harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1", "--run-cap", "3").Want(t, 0)
			run := harness.Start(t, "run", file, "--home", home, "--slots", "1", "--run-cap", "4")
			awaitReading(t, run)
			testutil.WaitUntil(t, "the batch to be recorded", func() bool {
				return strings.Contains(harness.RunInProcess(t, "series", "s/3", "--format", "csv", "--home", home).Out, ",7.5")
			})
			if err := os.WriteFile(gate, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			wantNoWarning(t, run.Wait().Want(t, 0).WantStdout(t, "best trial: 3", "cost 0.55"))
		})
	}
}

func TestAReportSettlesTheReading(t *testing.T) {
	t.Parallel()
	const script = `echo "acc=0.9$1"; [ $1 = 2 ] || echo '{"acc": 0.5}' >>"$SWATH_REPORT"`
	run, swath := scripted(t, script, accOfTwo+"max_concurrent_trials: 1\n") // a prefetched trial may end before the first one's report counts
	run.WantStdout(t, "best trial: 0", "acc 0.5").WantStderr(t, "trial 1: it only printed the objective", "swath rerun s/1")
	swath("reread", "s").Want(t, 0)
	swath("best", "s").Want(t, 0).WantStdout(t, "s/0: acc 0.5")

	run, _ = scripted(t, strings.Replace(script, "= 2", "= 1", 1), accOfTwo)
	run.WantStderr(t, "trial 0: it only printed the objective")
}

func TestAShortenedLogChangesNoResult(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2 3 4 5 6 7 8 9; do
yes "$(printf '|%0998d' 0 | tr 0 '#')" | head -n 9000 | tr '\n' END; echo
echo "epoch $e acc 0.$((e == 5 ? 9 : 5))$e test_acc 0.4$e"; done`
	keys := strings.Replace(accOfTwo, "[1, 2]", "[1]", 1)
	for end, isComplete := range map[string]bool{`'\r'`: true, `'\n'`: false} {
		run, swath := scripted(t, strings.Replace(script, "END", end, 1), keys)
		wantNoWarning(t, run.WantStdout(t, "(acc 0.95", "test:       test_acc 0.45", "printed:    epoch 5 acc 0.95"))
		wantNoWarning(t, swath("reread", "s").Want(t, 0))
		swath("reread", "s", "--metrics", `acc=test_acc (\S+)`).Want(t, 0)
		if best := swath("best", "s").Want(t, 0); isComplete {
			wantNoWarning(t, best.WantStdout(t, "acc 0.49"))
		} else {
			best.WantStdout(t, "acc 0.95").WantStderr(t, "its log was shortened")
		}
	}
}

func TestACheckpointsScoreIsStatedAsObserved(t *testing.T) {
	t.Parallel()
	const save = `; echo weights >"$SWATH_CHECKPOINT_DIR/model"`
	_, swath := scripted(t, `echo "acc=0.$1 held=0.7"`+save, accOfTwo)
	get := func() harness.Outcome { return swath("checkpoints", "get", "s/1", "--out", t.TempDir()).Want(t, 0) }
	get().WantStderr(t, "after acc 0.2 was printed")
	swath("reread", "s", "--metrics", `acc=held=(\S+)`).Want(t, 0)
	if o := get(); strings.Contains(o.Err, "acc 0.2") {
		t.Errorf("the misread score remains: %s", o.Err)
	}
	_, swath = scripted(t, `true`+save+`; printf '{"step": 1, "acc": 0.%s}\n{"step": 1, "checkpoint": "model"}\n' $1 >>"$SWATH_REPORT"`, accOfTwo)
	get().WantStderr(t, "with acc 0.2")
}

// outdatedSweep runs a script, and makes its sweep one of the first releases: a pattern records final values as points of their curves, and
// the record has no source of the objective.
func outdatedSweep(t *testing.T, script, keys, patterns string) (swath func(args ...string) harness.Outcome) {
	t.Helper()
	home := t.TempDir()
	source := "name: s\nmethod: grid\n" + strings.Replace(accOfTwo, "t.sh", harness.WriteTempFile(t, "t.sh", script), 1)
	swath = func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	swath("run", harness.WriteTempFile(t, "s.yaml", source+patterns))
	editRecord(t, home, func(sw *sweeps.Sweep) {
		sw.Source, sw.MetricSource, sw.Reading = []byte(source+keys), sweeps.MetricSource{}, sweeps.ReadingOutdated
	})
	return swath
}

const (
	curvesWithFinalValues = `for e in 1 2 3; do echo "epoch=$e acc=0.$((8 - $1))$e f1=0.$e"; done; echo "acc=0.9$1 f1=0.7"`
	patternsOfCurves      = `metrics: [{name: acc, pattern: 'acc=(\S+)'}, {name: f1, pattern: 'f1=(\S+)'}]`
)

func TestASweepWithAnOutdatedReadingWarnsUntilItIsReread(t *testing.T) {
	t.Parallel()
	swath := outdatedSweep(t, curvesWithFinalValues, "metrics: [f1]", patternsOfCurves)
	const warning = "read all trials by the same rules with `swath reread s "
	if best := swath("best", "s").WantStdout(t, "s/1: acc 0.92"); strings.Contains(best.Err, warning) {
		t.Errorf("there is no new trial yet, but a warning:\n%s", best.Err)
	}
	swath("rerun", "s/0")
	swath("best", "s").WantStdout(t, "s/1: acc 0.92").WantStderr(t, warning)
	swath("reread", "s", "--metrics", "acc")
	swath("best", "s").WantStderr(t, warning) // f1 is still outdated
	swath("reread", "s")
	wantNoWarning(t, swath("best", "s").WantStdout(t, "s/0: acc 0.73"))
	swath("results", "s", "--columns", "index,acc,f1", "--format", "csv").WantStdout(t, "0,0.73,0.3\n1,0.63,0.3\n")
	wantNoWarning(t, swath("rerun", "s/1").WantStdout(t, "best trial: 0", "final_acc 0.91"))
}

func TestAnOutdatedReadingEndsForDiscardedTrialsToo(t *testing.T) {
	t.Parallel()
	swath := outdatedSweep(t, curvesWithFinalValues, "", patternsOfCurves)
	swath("discard", "s/1")
	swath("reread", "s")
	swath("discard", "s/1", "--undo")
	swath("best", "s").WantStdout(t, "s/0: acc 0.73")
}

func TestRereadKeepsTheReportedSeriesOfAnOutdatedSweep(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2 3 4; do echo "{\"acc\": 0.$1$e}" >>$SWATH_REPORT; [ $e = 4 ] || echo "epoch=$e acc=0.9$e"; done; echo "acc=0.${1}4"`
	swath := outdatedSweep(t, script, "", "")
	swath("reread", "s")
	swath("best", "s").WantStdout(t, "s/1: acc 0.24")
}

func TestAContinuedTrialInheritsNoFinalValueOfAnOutdatedSweep(t *testing.T) {
	t.Parallel()
	const script = `n=$(cat $SWATH_CHECKPOINT_DIR/n || echo 0)
for e in 1 2 3; do n=$((n + 1)); echo "step=${n}00 acc=0.$n f1=0.0$n"; done; echo $n >$SWATH_CHECKPOINT_DIR/n
echo acc=0.97 f1=0.96; echo acc=0.99 f1=0.98`
	const keep = "checkpoints: {keep_last: 1}\n"
	swath := outdatedSweep(t, script, keep+"metrics: [f1]", keep+patternsOfCurves)
	swath("extend", "s/0", "i=3", "--resume")
	swath("reread", "s")
	swath("extend", "s/1", "i=4", "--resume")
	swath("results", "s", "--columns", "index,acc.max,f1.max", "--sort", "index", "--format", "csv").
		WantStdout(t, "0,0.3,0.03\n1,0.3,0.03\n2,0.6,0.06\n3,0.6,0.06\n")
}

func TestATrialThatIsStoppedBeforeItsValidationHasNoResult(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2; do echo "epoch: $e, batch: 0, acc: 0.99"; [ $1 = 1 ] || sleep 500; echo "Validation acc: 0.$e"; done`
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\n"+strings.Replace(accOfTwo, "t.sh", harness.WriteTempFile(t, "t.sh", script), 1))
	run := harness.Start(t, "run", file, "--home", home, "--slots", "1")
	awaitReading(t, run)
	testutil.WaitUntil(t, "the batch to be recorded", func() bool {
		return strings.Contains(harness.RunInProcess(t, "series", "s/1", "--format", "csv", "--home", home).Out, ",0.99")
	})
	harness.RunInProcess(t, "stop", "s/1", "--home", home).Want(t, 0)
	wantNoWarning(t, run.Wait().Want(t, 0).WantStdout(t, "best trial: 0"))
	harness.RunInProcess(t, "reread", "s", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "best", "s", "--home", home).Want(t, 0).WantStdout(t, "s/0: acc 0.2")
}

func TestAFinalValueThatJoinsItsCurveHasAWarning(t *testing.T) {
	t.Parallel()
	for _, epoch := range []string{`echo "Epoch $e" >&2; echo acc=0.$((8 - $1))$e`, `echo acc=0.$((8 - $1))$e; echo "epoch $e done"`} {
		script := "for e in 1 2 3; do " + epoch + "; done"
		run, _ := scripted(t, script, accOfTwo)
		wantNoWarning(t, run)
		run, _ = scripted(t, script+"; echo acc=0.9$1", accOfTwo)
		run.WantStderr(t, "warning: acc has one value more than there are epochs")
		run, _ = scripted(t, script+"; echo acc=0.9$1", accOfTwo+"metrics: [{name: acc, last: false}]\n")
		wantNoWarning(t, run)
	}
}

func TestATrialThatResumesAfterItsLastEpoch(t *testing.T) {
	t.Parallel()
	const script = `if [ $SWATH_ATTEMPT = 1 ]; then
  for e in 1 2 3; do echo "epoch=$e acc=0.$((8 - $1))$e"; done
  echo weights >"$SWATH_CHECKPOINT_DIR/model"; echo '{"step": 3, "checkpoint": "model"}' >>"$SWATH_REPORT"; exit 1
fi
echo "epoch=3 acc=0.9$1"`
	run, swath := scripted(t, script, accOfTwo+"retries: 1\n")
	run.WantStdout(t, "best trial: 0", "final_acc 0.91", "printed:    epoch=3 acc=0.73")
	swath("reread", "s").Want(t, 0)
	swath("best", "s").Want(t, 0).WantStdout(t, "s/0: acc 0.73")
}
