package spec

import (
	"reflect"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

// Sweep files for W&B as users publish them. Each kind of oddity that W&B runs is planned, with a warning.
func TestOddFilesOfWandb(t *testing.T) {
	const plain = "program: train.py\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {lr: {values: [0.1, 0.01]}}\n"
	for _, c := range []struct {
		name, file string
		warning    string // a part of the only one; empty for none
	}{
		{"a number of trials", plain + "trials: 50\n", `unknown key "trials"; did you mean "run_cap"?`},
		{"a flag of wandb agent", plain + "count: 50\n", `unknown key "count"; did you mean "run_cap"?`},
		{"a label", plain + "tags: [a, b]\n", `unknown key "tags"`},
		{"a schema's version", plain + "apiVersion: v1\nkind: sweep\n", ""},
		{"shared values", "common: &rates [1, 2]\n" + plain + "x-more: {a: 1}\n", ""},
		{"a job of Launch", plain + "job: team/project/job-train:v0\n", "job has no effect"},
		{"a scheduler", plain + "scheduler: {num_workers: 8}\n", "scheduler has no effect"},
		{"a metric's name alone", strings.Replace(plain, "{name: loss, goal: minimize}", "loss", 1), ""},
		{"a goal alone", strings.Replace(plain, "name: loss, ", "", 1), "has no objective"},
		{"an odd goal", strings.Replace(plain, "minimize", `"hello world"`, 1), "read as minimize"},
		{"an odd key of the metric", strings.Replace(plain, "name: loss", "name: loss, unit: nats", 1), "metric.unit has no effect"},
		{"imputation", strings.Replace(plain, "name: loss", "name: loss, impute: latest", 1), "metric.impute has no effect"},
		{"a command that is no list", plain + "command: python train.py --fast\n", "as in W&B; hint: delete program, and name the script in command"},
		{"a macro for no parameter", plain + "command: [python, train.py, --lr, \"${rate}\"]\n", "${rate} is not a macro"},
		{"a misspelt macro", plain + "command: [\"${interpereter}\", train.py, \"${args}\"]\n", `did you mean "interpreter"`},
		{"a rule without its number", plain + "early_terminate: {type: hyperband, eta: 3}\n", "no trial is stopped early"},
		{"a rule without a type", plain + "early_terminate: {min_iter: 3}\n", "no trial is stopped early"},
		{"an old rule", plain + "early_terminate: {type: envelope}\n", "no trial is stopped early"},
		{"a rule's name alone", plain + "early_terminate: hyperband\n", "no trial is stopped early: early_terminate must be a mapping with a type"},
		{"a rule that keeps all", plain + "early_terminate: {type: hyperband, min_iter: 3, eta: 1}\n", "no trial is stopped early: early_terminate.eta must be greater than 1"},
		{"a rule with half a step", plain + "early_terminate: {type: hyperband, min_iter: 2.5}\n", "no trial is stopped early: early_terminate.min_iter"},
		{"a target that is no number", strings.Replace(plain, "name: loss", "name: loss, target: low", 1), "the sweep has no target: metric.target must be a number"},
		{"several metrics", strings.Replace(plain, "name: loss", "name: [loss, acc]", 1), "the sweep has no objective: the metric's name"},
		{"a misspelt key of the metric", strings.Replace(plain, "goal:", "gaol:", 1), `unknown key "gaol" in metric; did you mean "goal"?`},
		{"a list of metrics", strings.Replace(plain, "{name: loss, goal: minimize}", "[{name: loss, goal: minimize}]", 1), "metric is a list"},
		{"an almost known rule", plain + "early_terminate: {type: Hyperband, min_iter: 3}\n", "no trial is stopped early: unknown type"},
		{"an empty name", plain + "name: ''\n", ""},
		{"a list of names", plain + "name: [a, b]\n", "the sweep is named after the file"},
		{"a list for a description", plain + "description: [a, b]\n", "the sweep has no description"},
		{"a cap of nothing", plain + "run_cap: 0\n", "run_cap 0 sets no limit"},
		{"a cap in quotes", plain + "run_cap: \"5\"\n", "read as the number 5"},
		{"constraints of Ax", plain + "metric_constraints: [a < 1]\n", ""},
		{"another key", plain + "run_mode: train\n", `unknown key "run_mode" has no effect`},
		{"a configuration", plain + "arch: vit\ncomment: x\ncomand: y\ndata: {path: z}\ncommand: []\n", "unknown keys arch, comment, comand, data have no effect"},
		{"a comment", plain + "comment: the second try\n", `unknown key "comment" has no effect`},
		{"another key that is almost ours", plain + "constrains: [lr > 0.05]\n", `did you mean "constraints"?`},
		{"parameters twice", plain + "paramters: {width: {values: [1, 2]}}\n", `did you mean "parameters"?`},
		{"a parameter beside the others", plain + "width: {values: [1, 2]}\n", `"width" looks like a parameter`},
		// Keys that we have and W&B does not, with what other programs keep there.
		{"a seed in words", plain + "seed: fixed\n", "seed has no effect, because it cannot be the string"},
		{"an environment's name", plain + "env: pytorch-2\n", "env has no effect"},
		{"a trainer's settings", plain + "trainer: {max_epochs: 3}\n", "trainer has no effect"},
		{"a trainer's name", plain + "trainer: sft\n", "trainer has no effect"},
		{"a switch", plain + "continue: true\n", "continue has no effect"},
		{"a node to leave out", plain + "exclude: node17\n", "exclude has no effect"},
	} {
		s, p, err := Read([]byte(c.file), "sweep.yaml")
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		if p.Size() != 2 || len(s.SubmitErrors) > 0 {
			t.Errorf("%s: %d points, refused: %v", c.name, p.Size(), s.SubmitErrors)
		}
		for _, mistake := range s.Mistakes { // a stored sweep shows them as warnings
			s.Warnings = append(s.Warnings, *mistake)
		}
		switch {
		case c.warning == "" && len(s.Warnings) > 0:
			t.Errorf("%s: %v", c.name, s.Warnings)
		case c.warning != "" && (len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, c.warning)):
			t.Errorf("%s: the warnings are %v, want %q", c.name, s.Warnings, c.warning)
		}
	}
}

// W&B's client drops the quotes of a number whose exponent has no point before it, and keeps those of others.
func TestQuotedExponentsAreNumbers(t *testing.T) {
	p := mustRead(t, `{program: a, method: grid, parameters: {a: {values: ["5e-4", '2E+3', "1.5e-4", "08", !!str 1e-5]}}}`)
	for i, want := range []any{5e-4, int64(2000), "1.5e-4", "08", "1e-5"} {
		if at, err := p.At(int64(i)); err != nil || at.Params["a"] != want {
			t.Errorf("value %d is %#v, %v; want %#v", i, at.Params["a"], err, want)
		}
	}
	mustRead(t, `{program: a, method: random, run_cap: 1, parameters: {a: {min: "1e-5", max: "1e-1", distribution: log_uniform_values}}}`)
}

// Numbers that a parameter cannot be reach the program as Python prints them.
func TestNumbersBeyondOurs(t *testing.T) {
	s := mustRead(t, `{program: a, method: grid, parameters: {a: {values: [18446744073709551615, 0x10000000000000000, .inf, -.INF, .nan]}}}`).spec
	want := []any{"18446744073709551615", "18446744073709551616", "inf", "-inf", "nan"}
	if got := s.Space.params[0].values; !reflect.DeepEqual(got, want) || len(s.Warnings) != len(want) {
		t.Errorf("values %#v, warnings %v", got, s.Warnings)
	}
	s = mustRead(t, `{program: a, method: random, parameters: {a: {min: 0, max: 18446744073709551615, distribution: uniform}}}`).spec
	if got := s.Space.params[0].hi; got != 1<<64 {
		t.Errorf("the upper bound is %g", got)
	}
}

// What is nearly a key was meant to be it, where W&B does not run the file: a sweep without it would be another one.
func TestNearKeysAreMistakes(t *testing.T) {
	const base = "program: train.py\nmethod: grid\nparameters: {lr: {values: [0.1, 0.01]}}\n"
	ours := strings.Replace(base, "program: train.py", "trainer: vit", 1)
	for _, c := range []struct{ file, want string }{
		{strings.Replace(base, "parameters", "paramters", 1), `sweep.yaml:3:1: unknown key "paramters"; did you mean "parameters"?`},
		{strings.Replace(base, "parameters", "hyperparameters", 1), `sweep.yaml:3:1: unknown key "hyperparameters"; did you mean "parameters"?`},
		{ours + "paramters: {width: {values: [1, 2]}}\n", `sweep.yaml:4:1: unknown key "paramters"; did you mean "parameters"?`},
		{ours + "constrains: [lr > 0.05]\n", `sweep.yaml:4:1: unknown key "constrains"; did you mean "constraints"?`},
		{ours + "width: {values: [1, 2]}\n", `sweep.yaml:4:1: "width" looks like a parameter; hint: indent it under parameters`},
		{ours + "retries: many\n", "sweep.yaml:4:10: retries must be an integer"},
		{strings.Replace(base, "grid", "sobol", 1) + "constrains: [lr > 0.05]\n", `did you mean "constraints"?`},
		{base + "timeout: 2 hours\n", "timeout must be a duration"},
		{base + "exclude: {lr: 0.1}\n", "exclude must be a list of configurations"},
		{strings.Replace(base, "method: grid", "method: bayes\nmetric: loss", 1), "metric must have a name and a goal"},
	} {
		_, err := Parse([]byte(c.file), "sweep.yaml")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\ngives %v, want %s", c.file, err, c.want)
		}
	}
}

// A file may leave the program to whoever runs it, and can be planned without.
func TestProgramFromOutside(t *testing.T) {
	for _, file := range []string{
		"method: grid\nparameters: {a: {values: [1, 2]}}\n",
		"method: grid\nparameters: {a: {values: [1, 2]}}\ncommand: [python, \"${program}\", \"${args}\"]",
		"{\"method\": \"grid\", \"parameters\": {\"a\": {\"values\": [1, 2]}}}\n",
		"{method: grid, parameters: {a: {values: [1, 2]}},\n}",
		"\xff\xfem\x00e\x00t\x00h\x00o\x00d\x00:\x00 \x00g\x00r\x00i\x00d\x00\n\x00p\x00a\x00r\x00a\x00m\x00e\x00t\x00e\x00r\x00s\x00:\x00 \x00{\x00a\x00:\x00 \x00{\x00v\x00a\x00l\x00u\x00e\x00s\x00:\x00 \x00[\x001\x00,\x002\x00]\x00}\x00}\x00",
	} {
		s, p, err := Read([]byte(file), "sweep.yaml")
		if err != nil || len(s.SubmitErrors) != 1 || p.Size() != 2 {
			t.Errorf("%q: %v, refused: %v", file, err, s)
			continue
		}
		s, err = Parse(WithProgram([]byte(file), "my train.py"), "sweep.yaml")
		if err != nil || len(s.SubmitErrors) > 0 {
			t.Errorf("%q with a program: %v", file, err)
			continue
		}
		argv, err := command.Line(s.Task(), sweeps.Params{"a": int64(1)}, command.Values{})
		if err != nil || !strings.HasSuffix(strings.Join(argv, "|"), "python|my train.py|--a=1") {
			t.Errorf("%q runs %q, %v", file, argv, err)
		}
	}
}
