package spec

import (
	"maps"
	"testing"

	"swath/sweeps"
)

func TestPlannedLength(t *testing.T) {
	params := sweeps.Params{"lr": 0.1, "epochs": int64(8), "max_steps": int64(-1), "trees": int64(100), "share": 0.5}
	for name, c := range map[string]struct {
		file Spec
		want sweeps.PlannedLength
	}{
		"by name":  {Spec{}, sweeps.PlannedLength{"epochs": 8}},
		"continue": {Spec{Continue: "trees"}, sweeps.PlannedLength{"epochs": 8, "trees": 100}},
		"budget":   {Spec{Budget: &Budget{Parameter: "share"}}, sweeps.PlannedLength{"epochs": 8, "share": 0.5}},
	} {
		if got := c.file.PlannedLength(params); !maps.Equal(got, c.want) {
			t.Errorf("%s: the length is %v, want %v", name, got, c.want)
		}
	}
}
