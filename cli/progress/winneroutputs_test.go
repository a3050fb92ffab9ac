package progress

import (
	"math"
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

func TestAModelWithoutAScoreIsGivenTheLastValue(t *testing.T) {
	const note = "the model may be from the last step, where loss was 0.637; the best value was 0.3"
	for _, c := range []struct {
		name, rule  string
		last        float64
		step        int64
		isAmbiguous bool
		want        string
	}{
		{name: "overfitted", last: 0.637, want: note},
		{name: "reported at the last step", last: 0.637, step: 3, want: note},
		{name: "reported at the best step", last: 0.637, step: 2},
		{name: "best at the end", last: 0.3},
		{name: "ranked by the last value", rule: ", last: 1", last: 0.637},
		{name: "ambiguous", last: 0.637, isAmbiguous: true},
	} {
		file, err := spec.Parse([]byte("method: grid\ncommand: [train]\nparameters: {x: {value: 1}}\nmetric: {name: loss, goal: minimize"+c.rule+"}"), "test.yaml")
		if err != nil {
			t.Fatal(err)
		}
		trial := &sweeps.Trial{Metrics: map[string]sweeps.Summary{"loss": {Count: 3, Min: 0.3, MinStep: 2, Max: 0.637, Last: c.last, LastStep: 3}}}
		var model wire.ListedCheckpoint
		model.Value = math.NaN()
		model.Step = c.step
		model.ValueAmbiguous = c.isAmbiguous
		if got := BestStepNote(file, trial, model, nil, "s/best"); got != c.want {
			t.Errorf("%s: the note is %q, want %q", c.name, got, c.want)
		}
	}
}
