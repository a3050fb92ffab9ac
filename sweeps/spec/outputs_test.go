package spec

import (
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

const outputsHead = "program: t.py\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2]}, epochs: {values: [1, 3]}}\n"

func TestOutputsAreRestoredOnlyOnRequest(t *testing.T) {
	const asha = "method: asha\nrun_cap: 4\nbudget: {parameter: epochs"
	for keys, want := range map[string]struct{ startsOver, promotionsResume bool }{
		"method: grid":                            {true, false},
		"method: grid\nresume: true":              {false, false},
		"method: grid\ncontinue: epochs":          {false, false},
		"method: pbt\nbudget: epochs":             {false, true},
		asha + "}":                                {true, false},
		asha + ", resume: true}":                  {false, true},
		asha + "}\nresume: true":                  {false, false},
		asha + ", resume: false}\nresume: true\n": {false, false},
	} {
		s, err := Parse([]byte(outputsHead+`outputs: [./a/, 'b\c', ../out, a]`+"\n"+keys), "s.yaml")
		if err != nil {
			t.Fatalf("%s: %v", keys, err)
		}
		if s.Task().ResumeDisabled != want.startsOver || (s.Budget != nil && s.Budget.Resume) != want.promotionsResume {
			t.Errorf("%s: starts over %t, budget %+v; want %+v", keys, s.ResumeDisabled, s.Budget, want)
		}
		if !slices.Equal(s.Task().Outputs, []string{"a", "b/c", "../out"}) {
			t.Errorf("%s: the outputs are %q", keys, s.Outputs)
		}
	}
}

func TestBadOutputs(t *testing.T) {
	for keys, want := range map[string]string{
		"outputs: [/scratch/out]":                     "absolute path",
		"outputs: [~/out]":                            "absolute path",
		"outputs: [a/..]":                             "hide the script's inputs",
		"outputs: ['runs/**/m.pt']":                   "list the directory",
		"outputs: ['m${lr}.pt']":                      "write *",
		"outputs: out, log":                           "outputs: [out, log]",
		"outputs: ['m[']":                             "not a valid glob",
		"outputs: a\nresume: false\ncontinue: epochs": "continue each other",
	} {
		if _, err := Parse([]byte(outputsHead+"method: grid\n"+keys), "s.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", keys, err, want)
		}
	}
}

// Releases ignored these keys.
func TestKeysThatResembleOutputsStayWarnings(t *testing.T) {
	for _, key := range []string{"output: out", "resume: last.pt", "resume: true"} {
		s, err := Parse([]byte(outputsHead+"method: sobol\n"+key), "s.yaml")
		if err != nil || len(s.Warnings) != 1 || s.ResumeDisabled {
			t.Errorf("%s: %v, %+v", key, err, s)
		}
	}
}

func TestALiteralPatternIsAValidEntry(t *testing.T) {
	for _, name := range []string{"runs/mlp_(64, 32)", `a\b`, "m[1]", "a**b?", "${lr}", "$HOME", "~old", "c:/m", `it's "x"`, "a: b #c", " a ", "1e3", "null"} {
		s, err := Parse([]byte(outputsHead+"method: grid\noutputs: "+yamlList([]string{sweeps.LiteralPattern(name)})), "s.yaml")
		if err != nil || !s.Task().Outputs.Covers(name) {
			t.Errorf("the entry %q does not cover %q; error: %v", sweeps.LiteralPattern(name), name, err)
		}
	}
}
