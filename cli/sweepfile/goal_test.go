package sweepfile

import (
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// A sweep that began when swath minimized every metric without a goal keeps doing so. New sweeps take the goal from the metric's name.
func TestBegunSweepsKeepTheirGoal(t *testing.T) {
	const written = "method: grid\nmetric: {name: val_accuracy}\nprogram: t.py\nparameters: {x: {value: 1}}\n"
	directed := spec.WithInferredGoal([]byte(written))
	for source, want := range map[string]sweeps.Goal{written: sweeps.Minimize, string(directed): sweeps.Maximize} {
		begun, err := spec.Parse([]byte(source), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		s, plan, err := spec.Read(directed, "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f := (&File{Path: "s.yaml", Source: directed, sourceWithoutGoal: []byte(written), Spec: s, Plan: plan}).AsVersionOf(&sweeps.Sweep{}, begun)
		if f.Spec.Objective.Goal != want || string(f.Source) != source {
			t.Errorf("a sweep to %s val_accuracy goes on to %s it, with the file\n%s", want, f.Spec.Objective.Goal, f.Source)
		}
	}
}
