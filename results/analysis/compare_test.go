package analysis

import (
	"bytes"
	"math"
	"testing"

	"swath/results"
	"swath/sweeps"
)

// Values are compared as they are, not as they are printed: NaN is like NaN, 1 is like 1.0, and a
// parameter that a trial lacks is a difference.
func TestCompareTrials(t *testing.T) {
	trial := func(params sweeps.Params, loss float64, run *sweeps.Provenance) *sweeps.Trial {
		return &sweeps.Trial{
			Params: params, State: sweeps.TrialFinished, Run: run, Started: start0, Ended: start0,
			Metrics: map[string]sweeps.Summary{
				"val/loss": sweeps.Summary{}.Add(sweeps.Point{Value: loss}),
				"nan":      sweeps.Summary{}.Add(sweeps.Point{Value: math.NaN()}),
			},
		}
	}
	c := CompareTrials([]string{"s/0", "s/1"}, []*sweeps.Trial{
		trial(sweeps.Params{"weight decay": 0.1, "größe": int64(1), "net": map[string]any{"deep": true}}, math.Inf(1), &sweeps.Provenance{Commit: "aaa", Dirty: true}),
		trial(sweeps.Params{"weight decay": 0.2, "größe": 1.0, "extra": "x"}, 0.5, &sweeps.Provenance{Commit: "aaa"}),
	}, map[string]sweeps.Goal{"val/loss": sweeps.Minimize})
	var out bytes.Buffer
	if err := WriteComparison(&out, c, false, results.Layout{}); err != nil {
		t.Fatal(err)
	}
	if err := WriteComparison(&out, c, true, results.Layout{}); err != nil {
		t.Fatal(err)
	}
	golden(t, "compare.txt", out.Bytes())
}

func TestPairs(t *testing.T) {
	groups := sweeps.TrialGroups{By: []string{"sweep", "lr"}, Aggregates: []string{"mean(loss)"}}
	for _, g := range []struct {
		sweep string
		lr    any
		loss  float64
	}{{"a", 0.1, 1}, {"b", 0.1, 2}, {"a", 0.2, 3}, {"b", 0.2, 4.5}, {"a", 0.3, math.NaN()}, {"b", 0.3, 9}, {"b", 0.4, 9}} {
		groups.Groups = append(groups.Groups, sweeps.TrialGroup{By: sweeps.Params{"sweep": g.sweep, "lr": g.lr}, Aggregates: []float64{g.loss}})
	}
	p := PairedDifference("loss", []string{"a", "b"}, []string{"lr"}, nil, groups)
	if p == nil || p.Count != 2 {
		t.Fatalf("the paired difference is %+v, want 2 pairs", p)
	}
	if p.Difference != 1.25 {
		t.Fatalf("the difference is %v, want 1.25", p.Difference)
	}
	if p.CI < 3.17 || p.CI > 3.18 {
		t.Fatalf("the confidence interval is ± %v, want 3.17 to 3.18", p.CI)
	}
	if got, want := p.Sentence([]string{"a", "b"}), "loss does not differ significantly: 1.25 ± 3.1766 over 2 pairs of trials with the same lr"; got != want {
		t.Errorf("it says %q, want %q", got, want)
	}
	if PairedDifference("loss", []string{"a", "c"}, []string{"lr"}, nil, groups) != nil {
		t.Error("sweeps without a trial in common have pairs")
	}
}
