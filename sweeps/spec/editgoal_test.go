package spec

import (
	"testing"

	"swath/sweeps"
)

func TestWithGoalOf(t *testing.T) {
	const file = "program: t.py\nmethod: grid\nparameters: {x: {values: [1]}}\nmetric: "
	for _, c := range []struct {
		before, after string
		want          sweeps.Goal
	}{
		{"{name: foo, goal: maximize}", "{name: foo}", sweeps.Maximize},
		{"{name: foo, goal: maximize}", "foo", sweeps.Maximize},
		{"{name: foo, goal: maximize}", "{name: foo, goal: minimize}", sweeps.Minimize},
		{"{name: foo, goal: maximize}", "loss", sweeps.Minimize},
		{"{name: accuracy, goal: minimize}", "accuracy", sweeps.Minimize},
		{"loss", "accuracy", sweeps.Maximize},
	} {
		before, err := Parse([]byte(file+c.before), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		after, err := Parse(WithGoalOf([]byte(file+c.after), before), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if got := after.Objective.Goal; got != c.want {
			t.Errorf("from %s to %s: the goal is %s, want %s", c.before, c.after, got, c.want)
		}
	}
}
