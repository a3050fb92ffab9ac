package analysis

import (
	"slices"
	"testing"

	"swath/results"
	"swath/sweeps/spec"
)

func TestLinesHaveNoConfigurations(t *testing.T) {
	file, err := spec.Parse([]byte("program: train.py\nmethod: grid\nmetric: {name: acc, goal: maximize}\n"+
		"baseline: {x: 2}\nparameters: {x: {values: [1, 2]}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	rows := []results.Row{finishedRow(0.5, "x", int64(2)), finishedRow(0.75, "x", int64(1))}
	rows[0].Index, rows[1].Index = 0, 1
	c := Conclude(file, rows)
	contains(t, c.LeadSentence(), "The best configuration has acc 0.75 (one trial).")
	want := []Line{{"baseline", "The winner has acc 0.75 and the baseline (trial 0) has 0.5, but the best of 2 configurations may be ahead by luck."}, {"ranking", oneSeedSentence}}
	if got := c.Lines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
