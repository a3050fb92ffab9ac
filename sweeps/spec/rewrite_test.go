package spec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

// What a user says elsewhere replaces what the file says, and all other lines keep their numbers.
func TestWhatFilesSayCanBeReplaced(t *testing.T) {
	const file = "method: grid\nmetric:\n  # the result\n  name: val_accuracy\n  target: 0.9\nprogram: t.py\nparameters:\n  lr: &lr {values: [0.1, 0.2]}\n  opt:\n    parameters:\n      lr: *lr\n      name: {value: 'a  b'}\n"
	source := []byte(file)
	for _, change := range []string{"opt.lr=1e-5", "epochs=3", "tags=[a, b]", "note=x: y", "opt.name=no"} {
		var err error
		if source, err = WithParameterValue(source, change); err != nil {
			t.Fatalf("%s: %v", change, err)
		}
	}
	source = WithInferredGoal(WithRunCap(WithProgram(source, "my train.py"), 5))
	s, plan, err := Read(source, "s.yaml")
	if err != nil {
		t.Fatalf("%v\n%s", err, source)
	}
	p, err := plan.At(1)
	if want := `{"epochs":3,"lr":0.2,"note":"x: y","opt":{"lr":0.00001,"name":false},"tags":["a","b"]}`; err != nil || string(p.Params.JSON()) != want {
		t.Errorf("trial 1 has %s, %v; want %s", p.Params.JSON(), err, want)
	}
	if s.Program != "my train.py" {
		t.Errorf("the program is %q, want %q", s.Program, "my train.py")
	}
	if s.RunCap != 5 {
		t.Errorf("run_cap is %v, want 5", s.RunCap)
	}
	if want := (sweeps.Objective{Name: "val_accuracy", Goal: sweeps.Maximize}); s.Objective != want {
		t.Errorf("the objective is %+v, want %+v", s.Objective, want)
	}
	if s.Target == nil || *s.Target != 0.9 {
		t.Errorf("want the target 0.9 in:\n%s", source)
	}
	if len(s.Warnings) > 0 {
		t.Errorf("the warnings are %v, want none", s.Warnings)
	}
	if lines := Lines(source); !strings.HasPrefix(lines[5], "program:") || !strings.HasPrefix(lines[6], "parameters:") || lines[2] != "  # the result" {
		t.Errorf("lines have moved:\n%s", source)
	}
}

func TestTheGoalComesFromTheNameIfTheFileLacksIt(t *testing.T) {
	for metric, want := range map[string]sweeps.Goal{
		"{name: accuracy}": sweeps.Maximize, "accuracy": sweeps.Maximize, "{name: accuracy, goal: }": sweeps.Maximize,
		"{name: accuracy, goal: minimize}": sweeps.Minimize, "{name: loss}": sweeps.Minimize, "{name: score}": sweeps.Minimize,
	} {
		for _, file := range []string{"method: grid\nparameters: {a: {value: 1}}\nprogram: t.py\nmetric: " + metric, "{method: grid, parameters: {a: {value: 1}}, program: t.py, metric: " + metric + "}"} {
			s, err := Parse(WithInferredGoal([]byte(file)), "s.yaml")
			if err != nil || s.Objective.Goal != want {
				t.Errorf("%s: %v, %v; want %s", metric, s, err, want)
			}
		}
	}
}

// Values that a shell, Python or a spreadsheet would read otherwise are passed as text, with a warning at the place.
func TestOtherNotationsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"parameters: {a: {values: [(64, 32), (128,)]}}":                          "s.yaml:1:27: (64 is a string; hint: write lists in brackets",
		"parameters: {a: {values: [0.1; 0.01]}}":                                 "0.1; 0.01 is a string; hint: write commas",
		"parameters: {a: {values: [10^-3, 10^-2]}}":                              "10^-3 is a string; hint: write numbers as in",
		"parameters: {a: {value: 1..3}}":                                         "1..3 is a string; hint: write min and max",
		"parameters: {a: {value: $HOME/data}}":                                   "$HOME is passed literally, because no shell expands it; hint: parameter values do not expand ${envvar:HOME}, so use it in command",
		"parameters: {a: {value: '${envvar:DATA}/x'}}":                           "${envvar:DATA} is passed literally",
		"parameters: {a: {value: 1}}\nenv: {PATH: $PATH}":                        "s.yaml:2:13: $PATH is passed literally, because no shell expands it; hint: write ${envvar:PATH}",
		"parameters: {a: {value: f(x)}}":                                         "",
		"parameters: {a: {value: 1.2.3}}":                                        "",
		"parameters: {a: {value: 1}}\nenv: {T: '${envvar:MY_TOKEN}', PRICE: 5$}": "",
	} {
		s, err := Parse([]byte(text+"\nmethod: grid\ntrainer: vit\n"), "s.yaml")
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		said := ""
		for _, w := range s.Warnings {
			said += w.Error() + "\n"
		}
		if !strings.Contains(said, want) || want == "" && said != "" {
			t.Errorf("%s: %q, want %q", text, said, want)
		}
	}
}
