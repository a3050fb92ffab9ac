package progress

import (
	"strings"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestAModelThatMayBeSavedOnceIsOfferedTheLastValue(t *testing.T) {
	trial := &sweeps.Trial{Metrics: map[string]sweeps.Summary{"loss": {Count: 4, Min: 0.6, MinStep: 2, Max: 1.25, MaxStep: 4, Last: 1.25, LastStep: 4}}}
	var final wire.ListedCheckpoint
	final.Value = 1.25
	for entries, want := range map[string]bool{
		"metric: {name: loss, goal: minimize}":                              true,
		"metric: {name: loss, goal: minimize}\ncheckpoints: {keep_best: 1}": true,
		"metric: {name: loss, goal: minimize, last: 1}":                     false,
	} {
		file, err := spec.Parse([]byte("method: grid\ncommand: [train]\nparameters: {x: {value: 1}}\n"+entries), "test.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if note := BestStepNote(file, trial, final, nil, "s/best"); strings.Contains(note, "`last: 1`") != want {
			t.Errorf("%s: the note is %q", entries, note)
		}
	}
}
