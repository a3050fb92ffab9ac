package spec

import "testing"

func TestAnAssumedGoalGetsANote(t *testing.T) {
	const file = "program: t.py\nmethod: grid\nparameters: {x: {values: [1]}}\nmetric: "
	const function = `{"name": "f", "program": "trial.py", "command": ["python", "${program}"], "method": "grid",
		"parameters": {"x": {"values": [1]}}, "metric": {"name": "value"}}`
	for _, c := range []struct {
		source                    string
		withResults, atSubmission int
	}{
		{file + "{name: score}", 1, 1},
		{file + "{name: score, goal: null}", 1, 1},
		{file + "{name: mAP}", 1, 1}, // as an older release stored it
		{file + "score", 1, 0},
		{file + "{name: score, mode: max}", 1, 0},
		{file + "{name: score, goal: minimize}", 0, 0},
		{file + "{name: score}\nmetrics: [{name: score, goal: minimize}]", 0, 0},
		{file + "{name: val_loss}", 0, 0},
		{string(WithInferredGoal([]byte(file + "{name: mAP}"))), 0, 0},
		{file, 0, 0},
		{function, 0, 0},
	} {
		s, err := Parse([]byte(c.source), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if len(s.AssumedGoalNotes()) != c.withResults || len(s.SubmissionNotes()) != c.atSubmission {
			t.Errorf("%s\nhas the notes %v, and at submission %v", c.source, s.AssumedGoalNotes(), s.SubmissionNotes())
		}
	}
}
