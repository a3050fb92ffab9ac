package spec

import "testing"

func TestAdviceThatAFileFollows(t *testing.T) {
	const file = `command: [sh, t.sh, fit]
max_concurrent_trials: 1
outputs:
  - logs
  - "saved models"
parameters:
  save: {value: "${artifacts}/m.pt"}
`
	for fix, want := range map[string][2]bool{
		`add to the sweep file: outputs: ["saved models"]`:                                {true},
		`change the sweep file to: outputs: ["logs", "cache"]`:                            {},
		"use its own directory\nor add to the sweep file: max_concurrent_trials: 1":       {true},
		"add to the sweep file: command: [sh, fit, t.sh]":                                 {},
		"add to `parameters` in the sweep file: save: {value: '${artifacts}/m.pt'}":       {true, true},
		"add to the sweep file: save: {value: '${artifacts}/m.pt'}\nand: log: {value: x}": {},
		"pass the path, as in `save: {value: \"${artifacts}/m.pt\"}`, which is separate":  {true, true},
		"see the output: it has the cause":                                                {},
	} {
		if followed, byParameters := ParseHintEntries(fix).AppliedIn([]byte(file)); [2]bool{followed, byParameters} != want {
			t.Errorf("%q: followed %t, by parameters %t", fix, followed, byParameters)
		}
	}
}
