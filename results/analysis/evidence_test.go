package analysis

import (
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestOneSeedGetsAnIntervalOnlyFromThreeRepetitions(t *testing.T) {
	file, err := spec.Parse([]byte("method: random\nrun_cap: 30\ncommand: [t]\nmetric: {name: acc, goal: maximize}\nparameters: {x: {min: 0, max: 99}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	add := func(x int64, acc float64) {
		values := map[string]float64{"acc": acc}
		rows = append(rows, results.Row{Index: int64(len(rows)), State: sweeps.TrialFinished, Class: sweeps.ClassOK, Params: sweeps.Params{"x": x}, Metrics: values, Best: values})
	}
	for x := range int64(10) {
		add(x, 0.947-0.01*float64(x))
	}
	for repetitions := 1; repetitions <= 3; repetitions++ {
		add(int64(5+repetitions), 0.85)
		winner := Rank(file, rows).SelectWinners("")[0].Configuration
		if hasInterval := isFinite(float64(winner.CI)); hasInterval != (repetitions == 3) {
			t.Errorf("with %d repetitions, the winner has %s", repetitions, winner.Score())
		}
	}
}

func TestWideIntervalsHideNoDifference(t *testing.T) {
	texts := results.FormatMeans([]float64{0.9471, 0.9468, 0.926}, []float64{1.5, 1.5, 1.5})
	if texts[0] == texts[1] || !strings.HasPrefix(texts[0], "0.9471") {
		t.Errorf("the means are %q", texts)
	}
}
