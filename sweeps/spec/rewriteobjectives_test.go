package spec

import (
	"slices"
	"testing"

	"swath/sweeps"
)

func TestWithObjectives(t *testing.T) {
	acc, size := sweeps.Objective{Name: "acc", Goal: sweeps.Maximize}, sweeps.Objective{Name: "size", Goal: sweeps.Minimize}
	const rest = "program: t.py\nparameters: {w: {min: 0.1, max: 1.0}}\n"
	for _, c := range []struct {
		file      string
		isAccMean bool
	}{
		{"method: bayes\nmetric:  # open\n" + rest, false},
		{"method: random\n" + rest, false},
		{"method: bayes\nmetric: {name: loss, goal: minimize, target: 0.1, mean: true}\n" + rest, false},
		{"method: bayes\nmetric:\n  name: acc\n  goal: minimize\n  target: 0.1\n  mean: true\nmetrics: [loss]\n" + rest, true},
		{"method: bayes\nmetrics: [{name: loss, goal: minimize}, {name: acc, goal: minimize, mean: true}, size]\n" + rest, true},
		{`{"metric": {"name": "loss"}, "method": "random", "program": "t.py", "parameters": {"w": {"values": [1, 2]}}}`, false},
	} {
		for _, want := range [][]sweeps.Objective{{acc}, {size}, {acc, size}, {size, acc}} {
			source := WithObjectives([]byte(c.file), want)
			s, err := Parse(source, "sweep.yaml")
			if err != nil {
				t.Fatalf("%s\n%v", source, err)
			}
			isFront := s.ParetoObjectives() != nil
			if !slices.Equal(s.Objectives(), want) || isFront != (len(want) > 1) || s.HasOpenMetric() || s.Target != nil {
				t.Errorf("%s\nhas the objectives %v, want only %v", source, s.Objectives(), want)
			}
			if isMean := !s.Aggregation("acc").UsesBestValue(); isMean != c.isAccMean {
				t.Errorf("%s\nwant the mean of acc: %v", source, c.isAccMean)
			}
			if again := WithObjectives(source, want); len(Differences(source, again)) > 0 {
				t.Errorf("the same objectives change\n%s\nto\n%s", source, again)
			}
		}
	}
}
