package dcgan

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// Adam's first step moves a weight by its learning rate. With equalized rates, that is the same share of the initial
// weights' size in every layer, and a hundredth of that share in the mapping network.
func TestStyleGeneratorHasEqualizedLearningRates(t *testing.T) {
	m := model(t, map[string]any{"generator": styleGenerator, "learning_rate": 2e-3, "generator_features": 32, "mapping_width": 64})
	before := map[string][]float32{}
	for _, w := range m.g.Weights {
		before[w.Name()] = slices.Clone(w.Data())
	}
	if _, err := m.Step(); err != nil {
		t.Fatal(err)
	}
	for _, w := range m.g.Weights {
		moved, squares, want := 0.0, 0.0, 1e-2
		for i, v := range before[w.Name()] {
			moved = max(moved, math.Abs(float64(w.Data()[i]-v)))
			squares += float64(v * v)
		}
		if strings.HasSuffix(w.Name(), ".weight") {
			want *= math.Sqrt(squares / float64(len(w.Data())))
		}
		if strings.HasPrefix(w.Name(), "generator.mapping.") {
			want /= 100
		}
		if math.Abs(moved/want-1) > 0.2 { // the last layer has only 48 weights to estimate their size from
			t.Errorf("%s moved by %g, want %g", w.Name(), moved, want)
		}
	}
}
