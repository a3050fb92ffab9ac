package spec

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

func finalTrial(t *testing.T, search string, params sweeps.Params, changes ...string) (*Spec, sweeps.Params) {
	t.Helper()
	source, err := FinalModelFile([]byte(search), "s.yaml", params, changes)
	for _, change := range changes {
		if err == nil {
			source, err = WithParameterValue(source, change)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	s, plan, err := Read(source, "-")
	if err != nil {
		t.Fatalf("%v\n%s", err, source)
	}
	if trials := plan.Count().Trials; s.Name != "s-final" || trials != 1 {
		t.Fatalf("the sweep is %q with %d trials, want s-final with 1\n%s", s.Name, trials, source)
	}
	if s.Objectives() != nil || s.Reuse {
		t.Fatalf("the objectives are %v and reuse is %v, want neither\n%s", s.Objectives(), s.Reuse, source)
	}
	if s.CheckpointRetention.Last == 0 {
		t.Fatalf("the retention is %+v, want it to keep the last checkpoint\n%s", s.CheckpointRetention, source)
	}
	if len(s.Warnings) > 0 {
		t.Fatalf("the warnings are %v, want none\n%s", s.Warnings, source)
	}
	trial, err := plan.At(0)
	if err != nil {
		t.Fatalf("%v\n%s", err, source)
	}
	return s, trial.Params
}

func TestFinalModelHasTheParametersOfItsTrial(t *testing.T) {
	for name, search := range map[string]string{
		"search keys": `
method: random
metric: {name: acc, goal: maximize, target: 0.9}
metrics: [loss, {name: latency, read: 'took {}', goal: minimize}]
repeat: 2
seed: 7
reuse: true
checkpoints: {keep_best: 0}
include: [{lr: 5.0}]
parameters: {lr: {min: 1e-30, max: 1e+30, distribution: log_uniform_values}}`,
		"types": `
method: grid
parameters:
  n: {values: [1, 2.0, 1.0e+21, 1.0e+6, 1e-5, !!str 1e-5, "007", "no", no, null, "", "a: b #c\n😀", [1, !!str 2e3], {a: {b: 1}}, {}, .inf]}`,
		"groups, conditions and expressions": `
method: grid
command: [python, train.py, "--m=${momentum}", 007, yes, "${args_rest}"]
resources: {cpus: {expr: model.depth}}
zip: [a.b, c]
parameters:
  a.b: {values: [1, 2]}
  c: {values: [3, 4]}
  optimizer: {values: [sgd, adam]}
  momentum: {values: [0.5, 0.9], when: optimizer == "sgd"}
  adam: {when: optimizer == "adam", parameters: {beta: {value: 0.9}}}
  out: {value: "${checkpoints}"}
  model: {parameters: {depth: &d {values: [1, 2]}, heads: *d, width: {expr: model.depth * 64}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			search = "program: train.py" + search
			s, plan, err := Read([]byte(search), "s.yaml")
			if err != nil {
				t.Fatal(err)
			}
			for i := range min(plan.Size(), 64) {
				trial, err := plan.At(i)
				if errors.Is(err, sweeps.ErrExcluded) {
					continue
				} else if err != nil {
					t.Fatal(err)
				}
				final, params := finalTrial(t, search, trial.Params)
				if got, want := params.JSON(), trial.Params.JSON(); !slices.Equal(got, want) {
					t.Errorf("trial %d: got %s, want %s", i, got, want)
				}
				got, _ := command.Line(final.Task(), params, command.Values{})
				want, _ := command.Line(s.Task(), trial.Params, command.Values{})
				if !slices.Equal(got, want) {
					t.Errorf("trial %d runs %q, want %q", i, got, want)
				}
			}
		})
	}
}

func TestFinalModelOfAnEditedFile(t *testing.T) {
	const search = `
program: train.py
method: asha
budget: epochs
metric: {name: loss, goal: minimize}
parameters:
  epochs: {values: [1, 3, 9]}
  lr: {values: [0.1, 0.2]}
  decay: {expr: lr / 4}
  edited: {expr: lr * 10}
  new_constant: {value: 1}
  holdout: {value: 0.2, when: lr < 1}
  clip: {value: 5, when: lr > 1}
  new_range: {values: [1, 2]}
  model: {parameters: {depth: {value: 8}}}`
	trial := sweeps.Params{"epochs": int64(3), "lr": 0.5, "holdout": 0.2, "decay": 0.125, "edited": 1.5, "model": map[string]any{"depth": int64(2), "removed": true}}
	_, params := finalTrial(t, search, trial, "lr=2.0", "full=true")
	const want = `{"clip":5,"decay":0.5,"edited":1.5,"epochs":3,"full":true,"lr":2.0,"model":{"depth":2,"removed":true},"new_constant":1}`
	if got := string(params.JSON()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEveryKeyIsKeptOrIgnoredForTheFinalModel(t *testing.T) {
	ignored := strings.Fields(`name description method metric parameters zip constraints metric_constraints exclude include first run_cap
		max_concurrent_trials max_failures repeat seed warm time_limit checkpoints continue reuse unique baseline patience early_terminate
		warm_start after budget claims labels settle`)
	for _, key := range fileKeys {
		isKept := slices.Contains(trainingKeys, key.name)
		if isKept == slices.Contains(ignored, key.name) || (key.changesResults && !isKept) {
			t.Errorf("decide whether %s belongs in trainingKeys", key.name)
		}
	}
}
