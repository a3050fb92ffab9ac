//go:build unix

package smoke_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps/spec"
	"swath/test/harness"
)

// mistypedSweep is a sweep file in its own home. Its script prints val_loss, which the file calls valid_error.
type mistypedSweep struct {
	t          *testing.T
	home, file string
}

// newMistypedSweep writes the file. The script evaluates at every so many epochs, of which a full training run has 27.
func newMistypedSweep(t *testing.T, method spec.Method, evaluationInterval int) mistypedSweep {
	keys := "run_cap: 16\nmetric: {name: valid_error, goal: minimize}\n"
	epochs := "{value: 27}"
	switch method {
	case spec.ASHA:
		keys += "budget: {parameter: epochs, resume: false}\n"
		epochs = "{min: 3, max: 27}"
	case spec.Hyperband:
		keys = "metric: {name: valid_error, goal: minimize}\nbudget: {parameter: epochs, resume: false}\n"
		epochs = "{min: 3, max: 27}"
	case spec.PBT:
		keys = "metric: {name: valid_error, goal: minimize}\nbudget: {parameter: epochs, population: 4}\n"
		epochs = "{values: [9, 18, 27]}"
	case spec.NSGA2:
		keys = "run_cap: 16\nmetrics: [{name: size, goal: minimize}, {name: valid_error, goal: minimize}]\n"
	}
	script := fmt.Sprintf(`BEGIN { for (e = %d; e <= n; e += %[1]d) print "epoch", e, "val_loss", (x - 0.3) ^ 2 + 1 / e; print "size=" x }`, evaluationInterval)
	text := fmt.Sprintf("name: s\nmethod: %s\n%scommand: [awk, -v, 'x=${lr}', -v, 'n=${epochs}', '%s']\nparameters: {epochs: %s, lr: {min: 0.0, max: 1.0}}\n",
		method, keys, script, epochs)
	return mistypedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", text)}
}

func (s mistypedSweep) swath(args ...string) harness.Outcome {
	s.t.Helper()
	if args[0] == "run" || args[0] == "resume" {
		args = append(args, "--slots", "1")
	}
	return harness.RunInProcess(s.t, append(args, "--home", s.home)...)
}

func (s mistypedSweep) replace(old, text string) {
	s.t.Helper()
	source, err := os.ReadFile(s.file)
	if err == nil {
		err = os.WriteFile(s.file, []byte(strings.Replace(string(source), old, text, 1)), 0o600)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestCorrectedObjectiveGetsAFullyTrainedWinnerOrANewSweep(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	for _, method := range spec.Methods() {
		if !method.IsAdaptive() {
			continue
		}
		recovers := method == spec.Hyperband || method == spec.PBT
		for _, c := range []struct {
			name               string
			evaluationInterval int
			resumes            bool // the user ignores the pause
			wantNewSweep       bool
		}{
			{"after the pause", 1, false, false},
			{"after the end", 1, true, !recovers},
			{"every fifth epoch", 5, false, method == spec.ASHA}, // its lowest rung has 3 epochs
		} {
			t.Run(string(method)+" "+c.name, func(t *testing.T) {
				t.Parallel()
				s := newMistypedSweep(t, method, c.evaluationInterval)
				first := s.swath("run", s.file).Want(t, 1)
				if isPaused := strings.Contains(first.Err, "paused: each of its first 3 trials finished without a value of the objective valid_error"); isPaused == recovers {
					t.Fatalf("paused is %t:\n%s", isPaused, first.Transcript())
				}
				if mentionsRung := strings.Contains(first.Err, "the lowest rung may end"); mentionsRung != (method == spec.ASHA) {
					t.Errorf("the hint about the lowest rung is %t:\n%s", mentionsRung, first.Err)
				}
				if !recovers && c.evaluationInterval == 1 {
					first.WantStdout(t, "s: 3 trials: 3 finished").WantStderr(t, "but reported val_loss")
				}
				if c.resumes && !recovers {
					s.swath("resume", "s").Want(t, 1).WantStdout(t, "s: 16 trials: 16 finished")
				}

				s.replace("valid_error", "val_loss")
				if c.wantNewSweep {
					s.swath("edit", "s", s.file, "--yes").Want(t, 2).WantStderr(t, "cannot change, because")
				}
				second := s.swath("run", s.file)
				if isNew := strings.Contains(second.Err, "starting a new sweep, s-2"); isNew != c.wantNewSweep {
					t.Fatalf("a new sweep is %t:\n%s", isNew, second.Transcript())
				}
				if c.wantNewSweep && c.evaluationInterval > 1 {
					second.Want(t, 1).WantStderr(t, "first 3 trials finished without a value of the objective val_loss", "the lowest rung may end")
					return
				}
				second.Want(t, 0)
				if status := s.swath("status", s.file).Want(t, 0); strings.Contains(status.Out, "objective valid_error") {
					t.Errorf("the old name still has a warning:\n%s", status.Out)
				}
				s.swath("best", s.file).Want(t, 0).WantStdout(t, "epochs: 27")
			})
		}
	}
}

func TestSearchThatGotItsResultsTooLateHasAWarning(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	const warning = "had no results to learn from during 16 of its 16 finished trials"
	s := newMistypedSweep(t, spec.ASHA, 1)
	s.swath("run", s.file).Want(t, 1)
	if o := s.swath("resume", "s").Want(t, 1); strings.Contains(o.Err, warning) {
		t.Errorf("a sweep without a winner warns about its winner:\n%s", o.Err)
	}
	s.replace("budget:", "metrics: [{name: valid_error, read: 'val_loss {}'}]\nbudget:")
	s.swath("reread", "s", "--metrics", s.file).Want(t, 0)
	s.swath("best", "s").Want(t, 0).WantStdout(t, "epochs: 3").WantStderr(t, warning, "raise `run_cap`")

	s.replace("run_cap: 16", "run_cap: 32")
	if o := s.swath("run", s.file).Want(t, 0); strings.Contains(s.swath("best", "s").WantStdout(t, "epochs: 27").Err, "had no results") {
		t.Errorf("the warning stays after its hint was followed:\n%s", o.Transcript())
	}
}

func TestCorrectionThatRereadingCannotFindStartsANewSweep(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	for _, method := range []string{"bayes", "random"} {
		s := mistypedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: "+method+`
run_cap: 8
metric: {name: val_acc, goal: maximize}
command: [sh, -c, 'echo "{\"eval_accuracy\": $0}" > "$1/eval_results.json"', '${lr}', '${artifacts}']
parameters: {lr: {min: 0.0, max: 1.0}}
`)}
		s.swath("run", s.file).Want(t, 1)
		s.replace("val_acc", "eval_accuracy")
		const reason = "finds no value of eval_accuracy"
		s.swath("edit", "s", s.file, "--yes").Want(t, 2).WantStderr(t, reason)
		s.swath("run", s.file, "--strict").Want(t, 0).WantStderr(t, "starting a new sweep, s-2", reason).WantStdout(t, "best trial: ")
	}
}

func TestSecondTypoDoesNotRepeatARandomSearch(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	s := newMistypedSweep(t, spec.Random, 1)
	s.swath("run", s.file).Want(t, 1)
	s.replace("valid_error", "val_los")
	s.swath("run", s.file).Want(t, 1).WantStderr(t, "none runs again")
	s.replace("name: val_los", "name: val_loss")
	s.swath("run", s.file).Want(t, 0).WantStderr(t, "none runs again")
	s.swath("best", "s").Want(t, 0).WantStdout(t, "epochs: 27")
}

func TestPauseAsksForNoCorrectionThatIsDone(t *testing.T) {
	t.Parallel()
	s := newMistypedSweep(t, spec.TPE, 1)
	s.swath("run", s.file).Want(t, 1)
	s.replace("valid_error", "val_loss")
	s.swath("edit", "s", s.file, "--yes").Want(t, 0).WantStdout(t, "stays paused")
	if o := s.swath("status", "s").Want(t, 0).WantStdout(t, "until their output was read again"); strings.Contains(o.Out, "valid_error") {
		t.Errorf("the status still has the old name:\n%s", o.Out)
	}
}

func TestEveryObjectiveAndConstrainedMetricIsChecked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ keys, problem, hint string }{
		{"metrics: [{name: accuracy, goal: maximize}, {name: inference_ms, goal: minimize}]", "the objective inference_ms, but reported latency_ms", "write one of these names"},
		{"metrics: [{name: accuracy, goal: maximize}, {name: system.cpu, goal: minimize}]", "the objective system.cpu", "a sweep file can name only system.memory.max and"},
		{"metric: {name: accuracy, goal: maximize}\nconstraints: [metrics.latency < 9]", "the constrained metric latency, but reported latency_ms", "write one of these names"},
	} {
		file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\ncommand: [echo, 'accuracy=0.${x} latency_ms=${x}']\nparameters: {x: {values: [1, 2]}}\n"+c.keys)
		s := mistypedSweep{t, t.TempDir(), file}
		// The warning names whichever trial is reported first.
		s.swath("run", file, "--strict").Want(t, 1).WantStderr(t, ": it ended without a value of "+c.problem, c.hint, "the sweep ended without any value of its")
		status := s.swath("status", "s").Want(t, 0).WantStdout(t, ": it ended without a value of "+c.problem, "(and similarly 1 other trial)")
		fields := strings.Join(strings.Fields(status.Out), " ")
		if !strings.Contains(fields, " 1 0.2000 - 2 ") || strings.Contains(fields, "The best configuration") {
			t.Errorf("want a dash for the missing metric, and no best configuration:\n%s", status.Out)
		}
		if o := s.swath("best", "s"); o.Code == 0 || !strings.Contains(o.Err, "has no winner") {
			t.Errorf("want no winner:\n%s", o.Transcript())
		}
	}
}
