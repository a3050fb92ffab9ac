package spec

import (
	"strings"
	"testing"
)

func TestMistakesRefuseOnlyANewSweep(t *testing.T) {
	const start = "program: train.py\nmethod: random\nparameters:\n  x: {values: [1, 2]}\n"
	const loss = "metric: {name: loss, goal: minimize}\n"
	for more, want := range map[string]string{
		loss + "direction: maximize":                             "metric: {name: loss, goal: maximize}",
		"metric: {name: loss, goal: minimize, mode: max}":        "metric: {name: loss, goal: maximize}",
		"metric: {name: loss, gaol: maximize}":                   `did you mean "goal"?`,
		"ouputs: [out]":                                          `did you mean "outputs"?`,
		"metrik: {name: loss}":                                   `did you mean "metric"?`,
		"timout: 1h":                                             `did you mean "timeout"?`,
		"run_caps: 5":                                            `did you mean "run_cap"?`,
		loss + "early_terminate: {type: median, min_itr: 3}":     `did you mean "min_iter"?`,
		"count: 20":                                              `did you mean "run_cap"?`,
		"walltime: 2h":                                           `did you mean "time_limit"?`,
		"train_time: {a: 1}":                                     "train_time has no effect",
		loss + "metric_constraints: [duration_s =< 1800]":        "write <= or >=",
		loss + "metric_constraints: [accuracy => 0.5]":           "write <= or >=",
		loss + "metric_constraints: [latency == 3]":              "does not compare a metric with a number",
		"  lr: {min: 1e-5, max: 0.1, distribution: log_uniform}": "write distribution: log_uniform_values",
		"  c: {min: 0.01, max: 10, distribution: log_uniform}":   "write distribution: log_uniform_values",
		"  n: {min: 32, max: 256, distribution: q_log_uniform}":  "write distribution: q_log_uniform_values",

		loss + "direction: minimize":  "",
		loss + "mode: train":          "",
		"direction: maximize":         "",
		"setting: small":              "",
		"output: results/":            "",
		"date: today":                 "",
		"speed: 3":                    "",
		"ouputs: [a]\noutputs: [out]": "",
		"count: 20\nrun_cap: 5":       "",
		"count: -1":                   "",
		"num_samples: 1000":           "",
		"  lr: {min: -9, max: -3, distribution: log_uniform}":      "",
		"  n: {min: 2.77, max: 5.55, distribution: q_log_uniform}": "",
	} {
		s, _, err := Read([]byte(start+more+"\n"), "s.yaml")
		if err != nil || len(s.SubmitErrors) > 0 {
			t.Errorf("a stored sweep with %q cannot resume: %v", more, err)
			continue
		}
		if err := s.CheckNew(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("a new sweep with %q has the error %v, want %q", more, err, want)
		}
	}
}

func TestWhichParametersMustReachTheScript(t *testing.T) {
	s, _, err := Read([]byte(`program: train.py
method: grid
env: {MODE: "${mode}"}
zip: [[label, width]]
parameters:
  lr: {values: [0.1, 0.2]}
  fold: {values: [0, 1]}
  run: {values: [1, 2, 3]}
  mode: {values: [a, b]}
  label: {values: [small, large]}
  width: {values: [8, 16]}
  decays: {values: [true, false]}
  decay: {values: [0.1, 0.2], when: decays}
`), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"lr": true, "fold": true, "run": false, "mode": false, "label": false, "decays": false} {
		if got := s.MustReachScript(name); got != want {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
