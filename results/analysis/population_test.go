package analysis

import (
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestPopulationRanksMembers(t *testing.T) {
	file, err := spec.Parse([]byte(`method: pbt
command: [train]
metric: {name: acc, goal: maximize}
budget: {parameter: epochs, population: 4}
parameters: {epochs: {min: 1, max: 2}, lr: {values: [0.1, 0.2, 0.3]}}
`), "pbt.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	for i, member := range []struct{ lr, acc float64 }{{0.1, 0.5}, {0.1, 0.9}, {0.2, 0.8}, {0.3, 0.6}} {
		values := map[string]float64{"acc": member.acc}
		rows = append(rows, results.Row{
			Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{"epochs": int64(2), "lr": member.lr}, Metrics: values, Best: values,
		})
	}
	c := Conclude(file, rows)
	if best := c.Configurations[0]; *best.BestTrial != 1 || best.Count != 1 || best.Mean != 0.9 || len(best.Params) != 2 {
		t.Errorf("the winner is %+v, want trial 1 alone", best)
	}
	if want := "The best member is trial 1, with the highest acc 0.9. Its last round used lr=0.1, but"; !strings.HasPrefix(c.Answer, want) || len(c.Effects) > 0 {
		t.Errorf("the summary is %q with %d effects, want %q and none", c.Answer, len(c.Effects), want)
	}
}
