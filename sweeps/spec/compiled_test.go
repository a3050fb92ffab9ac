package spec

import "testing"

func TestCompiledSourceIsNoProgramForAnInterpreter(t *testing.T) {
	for keys, isRefused := range map[string]bool{
		"program: main.go": true,
		"program: src/main.rs\ncommand: ['${interpreter}', '${program}']": true,
		"program: main.go\ncommand: [go, run, '${program}', '${args}']":   false,
	} {
		s, err := Parse([]byte(keys+"\nmethod: grid\nparameters: {x: {values: [1]}}\n"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if (len(s.SubmitErrors) > 0) != isRefused {
			t.Errorf("%q has the errors %v", keys, s.SubmitErrors)
		}
	}
}
