package spec

import (
	"errors"
	"strings"
	"testing"
)

// messagesOf returns the errors or the warnings of a file, one per line.
func messagesOf(t *testing.T, source string) string {
	t.Helper()
	s, err := Parse([]byte(source), "s.yaml")
	var all FileErrors
	if errors.As(err, &all) {
		return all.Error()
	} else if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, w := range s.Warnings {
		lines = append(lines, w.Error())
	}
	for _, mistake := range s.Mistakes {
		lines = append(lines, mistake.Error())
	}
	return strings.Join(lines, "\n")
}

// Each hint must have the user's own values, and the file must be clean once the line is pasted.
func TestHintsCanBePasted(t *testing.T) {
	const (
		program    = "program: t.py\n"
		method     = "method: random\n"
		metric     = "metric: {name: loss, goal: minimize}\n"
		parameters = "parameters: {epochs: {values: [1, 3, 9]}, lr: {min: 0.1, max: 0.9}}\n"
		whole      = program + method + metric + parameters
		noMetric   = program + method + parameters
		noMethod   = program + metric + parameters
		noProgram  = method + metric + parameters
	)
	for _, c := range []struct{ rest, wrong, right string }{
		{whole, "pruner: median", "early_terminate: {type: median}"},
		{whole, "pruner: {type: median}", "early_terminate: {type: median}"},
		{whole, "pruner: MedianPruner(n_startup_trials=3, n_warmup_steps=10)", "early_terminate: {type: median, min_iter: 10, min_trials: 3}"},
		{whole, "pruner: {_target_: optuna.pruners.HyperbandPruner, max_resource: 81}", "early_terminate: {type: hyperband, min_iter: 1}"},
		{whole, "pruner: {name: ThresholdPruner, kwargs: {upper: 2.5}}", "early_terminate: {type: threshold, value: 2.5}"},
		{whole, "pruner: wilcoxon", "early_terminate: {type: median}"},
		{whole, "scheduler: asha", "early_terminate: {type: asha}"},
		{whole, "scheduler: {type: ASHAScheduler, grace_period: 2, reduction_factor: 4}", "early_terminate: {type: asha, min_iter: 2, eta: 4}"},
		{whole, "scheduler: MedianStoppingRule", "early_terminate: {type: median}"},
		{whole, "early_stopping: true", "early_terminate: {type: median}"},
		{whole, "early_stopping: 7", "early_terminate: {type: plateau, patience: 7}"},
		{whole, "early_stopping: {monitor: loss, patience: 4, min_delta: 0.01}", "early_terminate: {type: plateau, patience: 4, min_delta: 0.01}"},
		{whole, "gpus: 2", "resources: {gpus: 2}"},
		{noMetric, "metric: {name: score, target: 9}\ndirection: maximize", "metric: {name: score, target: 9, goal: maximize}"},
		{noMetric, "metric: {name: loss, goal: minimize}\ntarget: 0.1", "metric: {name: loss, goal: minimize, target: 0.1}"},
		{noMetric, "metric: score\nmode: max", "metric: {name: score, goal: maximize}"},
		{noMetric, "metric: {name: score, mode: max}", "metric: {name: score, goal: maximize}"},
		{noMetric, "monitor: score\ngreater_is_better: true", "metric: {name: score, goal: maximize}"},
		{noMetric, "objective: val_acc", "metric: {name: val_acc, goal: maximize}"},
		{noMetric, "metrics: [acc, ms]\ndirections: [maximize, minimize]", "metrics: [{name: acc, goal: maximize}, {name: ms, goal: minimize}]"},
		{noMethod, "sampler: tpe", "method: tpe"},
		{noMethod, "sampler: {_target_: optuna.samplers.CmaEsSampler, seed: 3}", "method: cmaes"},
		{noMethod, "method: random\nsearch_alg: BayesOptSearch", "method: bayes"},
		{noMethod, "method: TPESampler", "method: tpe"},
		{noMethod + "method: asha\n", "budget: epochs\nsampler: TPESampler", "budget: {parameter: epochs, sampler: tpe}"},

		{noProgram, `command: '[python, t.py, "${args}"]'`, `command: [python, t.py, "${args}"]`},
	} {
		got := messagesOf(t, c.rest+c.wrong+"\n")
		for line := range strings.Lines(got + "\n") {
			if _, hint, _ := strings.Cut(line, "; hint: "); !strings.Contains(hint, " "+c.right) {
				t.Errorf("%s: got %q, want a hint with %s", c.wrong, line, c.right)
			}
		}
		if got := messagesOf(t, c.rest+c.right+"\n"); got != "" {
			t.Errorf("%s: %s", c.right, got)
		}
	}
}

func TestHintsForLists(t *testing.T) {
	long := strings.Repeat("1000, ", 20) + "1"
	for parameter, want := range map[string]string{
		`{values: "[1, 2, 3]"}`:     "write values: [1, 2, 3]",
		`{values: "[adam]"}`:        "write values: [adam]",
		`{values: "(1, 2)"}`:        "write values: [1, 2]",
		`{values: "[[1, 2], [3]]"}`: "write values: [[1, 2], [3]]",
		`{values: "[1], [2, 3]"}`:   "write values: [[1], [2, 3]]",
		`{values: "` + long + `"}`:  "write values: [" + long + "]",
		`"[1, 2]"`:                  "write a: {values: [1, 2]}",
		`[[64, 32], ["a, b"]]`:      `write a: {values: [[64, 32], ["a, b"]]}`,
	} {
		if got := messagesOf(t, "program: t.py\nmethod: grid\nparameters:\n  a: "+parameter+"\n"); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want a hint to %s", parameter, got, want)
		}
	}
}

// A key of the script's own config must not be mistaken for another tool's key.
func TestScriptKeysAreNotTranslated(t *testing.T) {
	for _, line := range []string{"scheduler: cosine", "mode: train", "sampler: weighted", "algorithm: ppo"} {
		got := messagesOf(t, "program: t.py\nmethod: grid\nparameters: {a: {value: 1}}\n"+line+"\n")
		if got == "" || strings.Contains(got, "replace it") {
			t.Errorf("%s: got %q, want a warning without a replacement", line, got)
		}
	}
}
