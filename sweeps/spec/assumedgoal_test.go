package spec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestNoGoalIsAssumed(t *testing.T) {
	const file = "program: t.py\nmethod: grid\nparameters: {x: {values: [1]}}\nmetric: "
	const function = `{"name": "f", "program": "trial.py", "command": ["python", "${program}"], "method": "grid",
		"parameters": {"x": {"values": [1]}}, "metric": `
	const bothLines = "`metric: {name: score, goal: maximize}` if higher is better, or `metric: {name: score, goal: minimize}`"
	for _, c := range []struct {
		source  string
		goal    sweeps.Goal
		refusal string
	}{
		{file + "{name: score}", "", bothLines},
		{file + "{name: score, goal: null}", "", bothLines},
		{file + "{name: score, goal: highest}", "", bothLines},
		{file + "score", "", bothLines},
		{file + "{name: score, mode: max}", "", bothLines},
		{file + "{name: score}\nmetrics: [{name: size, goal: minimize}]", "", bothLines},
		{file + "{name: BCEDice}", "", "BCEDice has no goal"},
		{function + `{"name": "spearman"}}`, "", `goal="maximize" if higher is better, or goal="minimize"`},
		{function + `{"name": "value"}}`, sweeps.Minimize, ""},
		{file + "{name: score, goal: minimize}", sweeps.Minimize, ""},
		{file + "{name: score, goal: max}", sweeps.Maximize, ""},
		{file + "{name: score}\nmetrics: [{name: score, goal: minimize}]", sweeps.Minimize, ""},
		{file + "{name: score}\nmetrics: [loss, {name: score, goal: maximize}]", sweeps.Maximize, ""},
		{file + "{name: accuracy}\nmetrics: [{name: accuracy, goal: minimize}]", sweeps.Minimize, ""},
		{file + "val_loss", sweeps.Minimize, ""},
		{file + "{name: mAP}", sweeps.Maximize, ""},
		{file + "{name: duration_s}", sweeps.Minimize, ""},
		{file, sweeps.Minimize, ""},
	} {
		s, err := Parse(WithInferredGoal([]byte(c.source)), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		switch err := s.CheckGoal(); {
		case c.refusal == "" && (err != nil || s.Objective.Goal != c.goal):
			t.Errorf("%s\nhas the goal %s and the error %v, want %s", c.source, s.Objective.Goal, err, c.goal)
		case c.refusal != "" && (err == nil || !strings.Contains(err.Error(), c.refusal)):
			t.Errorf("%s\ngives %v, want %s", c.source, err, c.refusal)
		case (err != nil) != (len(s.AssumedGoalNotes()) == 1):
			t.Errorf("%s\nhas the notes %v as a stored sweep", c.source, s.AssumedGoalNotes())
		}
	}
}
