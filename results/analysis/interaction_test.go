package analysis

import (
	"math"
	"math/rand/v2"
	"testing"

	"swath/sweeps"
)

// The shares are those that the surfaces have by calculation.
func TestInteractions(t *testing.T) {
	number := func(p sweeps.Params, name string) float64 { return p[name].(float64) }
	for _, c := range []struct {
		name string
		loss func(p sweeps.Params) float64
		want map[string]float64
	}{
		{"a sum", func(p sweeps.Params) float64 { return number(p, "x") + 2*number(p, "y") }, map[string]float64{"x": 0.2, "y": 0.8}},
		{"a saddle: neither says anything alone", func(p sweeps.Params) float64 { return (number(p, "x") - 0.5) * (number(p, "y") - 0.5) },
			map[string]float64{"x × y": 1}},
		// The variance of five × [two = b] is 2. That of its mean over five is 1, over two 1/2.
		{"a switch", func(p sweeps.Params) float64 {
			if p["two"] == "b" {
				return float64(p["five"].(int64))
			}
			return 0
		}, map[string]float64{"two": 0.5, "five": 0.25, "five × two": 0.25}},
	} {
		file, rows := surface(t, 2000, c.loss)
		rows[7].Best["loss"] = 1e9 // one outlier changes little
		rows[8].State, rows[8].Class = sweeps.TrialFailed, sweeps.ClassDiverged
		list := InteractionsOf(file, rows)
		got := shares(Importances{Parameters: list.Parts})
		for name := range c.want {
			got[name] += 0
		}
		for name, share := range got {
			if math.Abs(share-c.want[name]) > 0.08 {
				t.Errorf("%s: %s explains %.3f, want %.3f", c.name, name, share, c.want[name])
			}
		}
		if list.Explained < 0.9 {
			t.Errorf("%s: the parameters explain %.3f of it, want nearly all", c.name, list.Explained)
		}
	}
}

func TestNoiseExplainsNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	file, rows := surface(t, 300, func(sweeps.Params) float64 { return random.NormFloat64() })
	if list := InteractionsOf(file, rows); list.Explained > 0.1 || len(list.Parts) > 1 {
		t.Errorf("of noise the parameters explain %.3f: %v", list.Explained, list.Parts)
	}
	if list := InteractionsOf(file, rows[:3]); len(list.Parts) != 0 {
		t.Errorf("three trials tell %v", list.Parts)
	}
}
