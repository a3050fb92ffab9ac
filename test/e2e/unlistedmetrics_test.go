//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// scripted runs a sweep of a shell script, and returns a function that runs further commands in its home.
func scripted(t *testing.T, script, keys string) (run harness.Outcome, swath func(args ...string) harness.Outcome) {
	t.Helper()
	return scriptedWithExitCode(t, script, keys, 0)
}

func scriptedWithExitCode(t *testing.T, script, keys string, code int) (run harness.Outcome, swath func(args ...string) harness.Outcome) {
	t.Helper()
	dir, home := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{"t.sh": script, "s.yaml": "name: s\nmethod: grid\n" + keys} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "t.sh", filepath.Join(dir, "t.sh"))), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	swath = func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	return swath("run", filepath.Join(dir, "s.yaml"), "--slots", "1").Want(t, code), swath
}

func TestUnlistedMetrics(t *testing.T) {
	t.Parallel()
	const script = `echo "seed: $1"
for e in 1 2 3; do [ $e = $1 ] && v=0.9 || v=0.8; echo "Epoch $e/3 | train_loss: 0.$e | val_acc: $v"; done
[ $1 = 1 ] && echo "latency: 500ms" || echo "latency: 2s"
echo "test_acc: 0.$((6 + $1))"`
	const keys = "command: [sh, t.sh, '${seed}']\nmetric: {name: val_acc, goal: maximize}\nparameters: {seed: {values: [1, 2, 3]}}\n"
	run, swath := scripted(t, script, keys)
	run.WantStdout(t, "test:       test_acc 0.80 ± 0.25 (mean over seeds)")
	swath("status", "s").WantStdout(t, "(mean over seeds)", "test_acc 0.80 ± 0.25", "train_loss 0.20 ± 0.25")
	for _, args := range [][]string{{"results", "s", "--format", "csv"}, {"results", "s", "--format", "json"}, {"series", "s", "--format", "csv"}} {
		if out := swath(args...).Want(t, 0).Out; strings.Contains(out, "test_acc") {
			t.Errorf("%v has an unlisted metric:\n%s", args, out)
		}
	}
	swath("results", "s", "--where", "test_acc < 0.85", "--columns", "seed,latency,train_loss.at(best),test_acc.at(best),test_acc.at(2)", "--sort", "index", "--format", "csv").
		Want(t, 0).WantStdout(t, "1,500,0.1,0.7,0.7\n2,2000,0.2,0.8,0.8\n")
	swath("series", "s/0", "--metric", "train_loss", "--format", "csv").Want(t, 0).WantStdout(t, "train_loss,3,0.3")
	swath("series", "s", "--metric", "seed").Want(t, 2).WantStderr(t, "latency, test_acc, train_loss, val_acc")
	swath("plot", "s", "--metric", "train_loss").Want(t, 0).WantStdout(t, "train_loss")
	swath("importance", "s", "--metric", "test_acc").Want(t, 0)
	swath("status", "s", "--json").Want(t, 0).WantStdout(t, `"others":[{"metric":"test_acc"`)
	swath("compare", "s", "--metric", "test_ac").Want(t, 2).WantStderr(t, "use one of test_acc")
	swath("compare", "s/0", "s/1", "--metric", "test_acc").Want(t, 2).WantStderr(t, "only to sweeps")
	report := filepath.Join(t.TempDir(), "report.md")
	swath("report", "s", "-o", report).Want(t, 0)
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), "0.80 ± 0.25") {
		t.Errorf("the report lacks the test accuracy (%v):\n%s", err, text)
	}

	_, listed := scripted(t, script, keys+"metrics: [all, {name: train_loss, last: 1}]\n")
	listed("results", "s", "--agg", "mean(test_acc.at(best))", "--format", "csv").Want(t, 0).WantStdout(t, "0.8")
	listed("status", "s").Want(t, 0).WantStdout(t, "train_loss 0.3")
}

func TestUnlistedMetricsAreBounded(t *testing.T) {
	t.Parallel()
	run, swath := scripted(t, `awk 'BEGIN {
  for (i = 1; i <= 80; i++) printf "option%d: %d\n", i, i
  for (i = 1; i <= 20000; i++) printf "train_loss: %d.5 val_acc: %s\n", i, i == 12345 ? "0.9" : "0.1"
  print "test_acc: 0.75" }'`, "command: [sh, t.sh]\nmetric: {name: val_acc, goal: maximize}\nparameters: {x: {value: 1}}\n")
	run.WantStdout(t, "test_acc 0.75")
	if n := strings.Count(swath("status", "s", "--json").Out, `"of":1,"text"`); n != 50 {
		t.Errorf("the winner has %d other metrics, want 50", n)
	}
	series := swath("series", "s", "--metric", "train_loss", "--format", "csv").Want(t, 0).WantStdout(t, ",12345,12345.5,", ",20000,20000.5,")
	if n := strings.Count(series.Out, "\n") - 1; n < 900 || n > 1000 {
		t.Errorf("the curve has %d points", n)
	}
}

// A trial that continues another one has the whole curve, and only its own test score, even if the script prints no steps.
func TestUnlistedMetricsOfAContinuedTrial(t *testing.T) {
	t.Parallel()
	_, swath := scripted(t, `e=$(cat "$2/epoch" 2>/dev/null || echo 0)
while [ $e -lt $1 ]; do e=$((e + 1)); [ $e = 2 ] && v=0.9 || v=0.8; echo "train_loss: 0.$e val_acc: $v"; echo $e > "$2/epoch"; done
echo "test_acc: 0.$1"`, "command: [sh, t.sh, '${epochs}', '${checkpoints}']\nmetric: {name: val_acc, goal: maximize}\nparameters: {epochs: {value: 3}}\n")
	swath("extend", "s/0", "epochs=6").Want(t, 0)
	swath("results", "s", "--where", "epochs == 6", "--columns", "train_loss.points,train_loss.last_step,train_loss.at(best),test_acc.points,test_acc", "--format", "csv").
		Want(t, 0).WantStdout(t, "6,6,0.2,1,0.6")
}

// The line with the epoch has steps from 0, and the other line counts its values from 1.
func TestOtherMetricsOfEpochsFromZero(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{`echo "epoch=$e test_acc=0.${e}5"; echo "val_acc=$v"`, `echo "epoch=$e val_acc=$v"; echo "test_acc=0.${e}5"`} {
		run, swath := scripted(t, `e=0; for v in 0.5 0.9 0.7; do `+lines+`; e=$((e + 1)); done`,
			"command: [sh, t.sh]\nmetric: {name: val_acc, goal: maximize}\nparameters: {x: {value: 1}}\n")
		run.WantStdout(t, "test_acc 0.15")
		swath("results", "s", "--columns", "test_acc.at(best)", "--format", "csv").Want(t, 0).WantStdout(t, "\n0.15")
	}
}

func TestRulesUnderMetric(t *testing.T) {
	t.Parallel()
	for metric, want := range map[string]string{
		"{name: loss, goal: minimize, last: 2}":                       "2.5",
		"{name: cost, goal: minimize, expr: 'loss * 10'}":             "10",
		"{name: cost, goal: minimize, expr: 'loss * 10', last: true}": "30",
	} {
		run, _ := scripted(t, "for v in 1 2 3; do echo loss=$v; done", "command: [sh, t.sh]\nparameters: {x: {value: 1}}\nmetric: "+metric+"\n")
		run.WantStdout(t, metric[len("{name: "):][:4]+" "+want)
	}
}

func TestConstantsAreNoScores(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2; do echo "epoch=$e val_acc=0.$1$e"; done; echo "test_acc: 0.$1"; echo "test_split: 160"; echo "pdrop: 0.1"`
	const keys = "command: [sh, t.sh, '${x}']\nmetric: {name: val_acc, goal: maximize}\n"
	run, swath := scripted(t, script, keys+"parameters: {x: {values: [1, 2]}}\n")
	for _, summary := range []harness.Outcome{run, swath("status", "s")} {
		summary.WantStdout(t, "test_acc 0.2\n", "same in all trials: test_split 160")
		if strings.Count(summary.Out, "test_split 160") != 1 || strings.Count(summary.Out, "pdrop 0.1") != 1 {
			t.Errorf("want each constant once:\n%s", summary.Out)
		}
	}
	swath("results", "s", "--all-metrics", "--format", "csv").WantStdout(t, "test_split")

	// Under `metrics: all`, the numbers are listed, but only one that the file names is a score in any case.
	run, _ = scripted(t, script+`; echo "before_upgrading: 1.4"; echo "test_f1: 0.5"`, keys+"metrics: [all, test_f1]\nparameters: {x: {values: [1, 2]}}\n")
	_, constants, _ := strings.Cut(run.Out, "same in all trials: ")
	constants, _, _ = strings.Cut(constants, "\n")
	if !strings.Contains(constants, "before_upgrading 1.4") || strings.Count(run.Out, "before_upgrading 1.4") != 1 || strings.Contains(constants, "test_f1") {
		t.Errorf("want before_upgrading only among the constants, and test_f1 not there:\n%s", run.Out)
	}

	// If all trials tie, the report has no winner, but it keeps the test score.
	_, swath = scripted(t, `echo "val_acc: 0.5"; echo "test_acc: 0.75"`, keys+"metrics: all\nparameters: {x: {values: [1, 2]}}\n")
	report := filepath.Join(t.TempDir(), "r.md")
	swath("report", "s", "-o", report).Want(t, 0)
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), "same in all trials: test_acc 0.75") {
		t.Errorf("the report lacks the test score (%v):\n%s", err, text)
	}

	// The trials that ran to their end agree, but one that was stopped early has another score.
	run, _ = scripted(t, `[ $1 != 1 ] || { echo "test_acc: 0.5"; echo "epoch=1 val_acc=0.1"; echo "epoch=2 val_acc=0.1"; exec sleep 60; }
for e in 1 2; do echo "epoch=$e val_acc=0.$1$e"; done; echo "test_acc: 0.75"`,
		keys+"early_terminate: {type: threshold, value: 0.2, min_iter: 1}\nparameters: {x: {values: [1, 5, 6]}}\n")
	run.WantStdout(t, "1 stopped early", "test:       test_acc 0.75")

	// The seeds of one configuration may agree in a real score.
	run, _ = scripted(t, script, keys+"parameters: {x: {value: 1}, seed: {values: [1, 2]}}\n")
	if !strings.Contains(run.Out, "test_acc 0.1") || strings.Contains(run.Out, "same in all trials") {
		t.Errorf("one configuration has constants:\n%s", run.Out)
	}
}

func TestEpochsMustAgreeWithTheSteps(t *testing.T) {
	t.Parallel()
	for body, unit := range map[string]string{
		`echo "Epoch $e: loss: 0.$e"`:                                   "epoch",
		`echo "Epoch $((e - 1))"; echo "loss: 0.$e"`:                    "epoch",
		`for b in 1 2 3; do echo "Train Epoch: $e Loss: 0.$e$b"; done`:  "epoch", // three values at each step
		`echo "Epoch $e/6"; for b in 1 2 3; do echo "loss: 0.$b"; done`: "step",
		`echo "Epoch $e/6"; [ $((e % 3)) != 0 ] || echo "loss: 0.$e"`:   "epoch",
	} {
		_, swath := scripted(t, "for e in 1 2 3 4 5 6; do "+body+"; done", "command: [sh, t.sh]\nmetric: {name: loss}\nparameters: {x: {value: 1}}\n")
		if got := swath("plot", "s", "curves", "-o", filepath.Join(t.TempDir(), "f.svg")).Want(t, 0).Err; !strings.Contains(got, "loss by "+unit) {
			t.Errorf("%s: want the unit %s, got %s", body, unit, got)
		}
	}
}

func TestPlotOfATrial(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2 3; do echo "Epoch $e"; echo "train_acc=0.$1$e val_acc=0.$1$e lr=0.$e"; done`
	_, swath := scripted(t, script, "command: [sh, t.sh, '${x}']\nmetric: {name: val_acc, goal: maximize}\nparameters: {x: {values: [1, 3, 2]}}\n")
	out := filepath.Join(t.TempDir(), "f.svg")
	swath("plot", "s/best", "-o", out).Want(t, 0).WantStderr(t, "Trial 1: The curves show val_acc and train_acc by epoch.")
	swath("plot", "s/2", "--metric", "val_acc", "-o", out).Want(t, 0).WantStderr(t, "Trial 2: The curves show val_acc by epoch.")
	swath("plot", "s/0").Want(t, 0).WantStdout(t, "Trial 0", "0.13", "train_acc")
	swath("plot", "s/7").Want(t, 2)
	swath("plot", "s/0", "heatmap").Want(t, 2).WantStderr(t, "s/0 is one trial")
}

func TestFinalModelShowsTheColumnsOfItsSearch(t *testing.T) {
	t.Parallel()
	const script = `for e in 1 2; do echo "epoch=$e train_loss=0.$e val_acc=0.$1$e adam_beta=0.9"; done; echo "test_acc: 0.$1"; echo "auc: 0.7$1"; echo "before_upgrading: 1.4"`
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric: {name: val_acc, goal: maximize}\nmetrics: [train_loss]\nparameters: {x: {values: [1, 2]}}\n"+
		"command: [sh, -c, '"+script+"', sh, '${x}']\n")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	final := harness.RunInProcess(t, "run", file, "--from", "s/best", "--home", home).Want(t, 0)
	_, table, _ := strings.Cut(final.Out, "(last values)\n")
	head, _, _ := strings.Cut(table, "\n")
	if got, want := strings.Join(strings.Fields(head), " "), "trial val_acc train_loss test_acc auc before_upgrading"; got != want {
		t.Errorf("the columns are %q, want %q:\n%s", got, want, final.Out)
	}
	report := filepath.Join(t.TempDir(), "r.md")
	harness.RunInProcess(t, "report", "s-final", "-o", report, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "status", "s-final", "--home", home).Want(t, 0).WantStdout(t, "The trial ended with val_acc 0.22, train_loss 0.2, test_acc 0.2, auc 0.72.")
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), "**The trial ended with val_acc 0.22, train_loss 0.2, test_acc 0.2, auc 0.72.**") {
		t.Errorf("the report does not begin with the scores (%v):\n%s", err, text)
	}

	drawn := harness.WriteTempFile(t, "drawn.yaml", "method: random\nrun_cap: 1\nmetrics: [auc]\nparameters: {x: {min: 1, max: 4}}\ncommand: [sh, -c, 'echo auc: 0.73']\n")
	harness.RunInProcess(t, "run", drawn, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "report", "drawn", "-o", report, "--home", home).Want(t, 0)
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), "**The trial ended with auc 0.73.**") {
		t.Errorf("the report of one drawn trial does not begin with its score (%v):\n%s", err, text)
	}
}
