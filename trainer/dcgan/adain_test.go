package dcgan

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// moments returns the mean and the standard deviation of x.
func moments(x []float32) (mean, std float64) {
	square := 0.0
	for _, v := range x {
		mean += float64(v) / float64(len(x))
		square += float64(v) * float64(v) / float64(len(x))
	}
	return mean, math.Sqrt(max(square-mean*mean, 0))
}

// The parity test replaces the initial weights, so it cannot check them.
func TestAdaINInitialWeights(t *testing.T) {
	if c := config(t, map[string]any{"generator": adainGenerator}); c.MappingDepth != 4 || c.MappingWidth != 100 {
		t.Errorf("the default mapping network has %d layers of width %d, want 4 and 100", c.MappingDepth, c.MappingWidth)
	}
	if c := config(t, map[string]any{"generator": adainGenerator, "mapping_depth": 8, "mapping_width": 512}); c.MappingDepth != 8 || c.MappingWidth != 512 {
		t.Errorf("a mapping network of 8 layers of width 512 has %d of width %d", c.MappingDepth, c.MappingWidth)
	}
	m := model(t, map[string]any{"generator": adainGenerator, "latent_dim": 100, "mapping_depth": 4, "mapping_width": 100, "generator_features": 16})
	for _, w := range m.g.Weights {
		want := 0.0 // biases and the strength of noise
		if strings.HasSuffix(w.Name(), ".weight") {
			want = weightStd
			if strings.HasPrefix(w.Name(), mappingPrefix) {
				want = leakyGain / 10
			}
		}
		if mean, std := moments(w.Data()); math.Abs(mean) > want/5 || math.Abs(std-want) > want/10 {
			t.Errorf("%s starts with mean %.4f and deviation %.4f, want 0 and %.4f", w.Name(), mean, std, want)
		}
	}
}

// Samples, metrics and interpolations see a standardized w, as training does, but one that depends only on its own z.
func TestAdaINEvaluatesWithRunningStatistics(t *testing.T) {
	m := model(t, map[string]any{"generator": adainGenerator, "batch_size": 48})
	for range 60 {
		fillReal(m)
		if _, err := m.Step(); err != nil {
			t.Fatal(err)
		}
	}
	const count = 500
	z, width := make([]float32, count*m.Config.LatentDim), m.MappedLatentDim()
	drawLatents(z, 1)
	w, err := m.MapLatents(nil, z)
	if err != nil {
		t.Fatal(err)
	}
	for i := range width {
		var column []float32
		for row := range slices.Chunk(w, width) {
			column = append(column, row[i])
		}
		if mean, std := moments(column); math.Abs(mean) > 0.2 || math.Abs(std-1) > 0.25 {
			t.Errorf("element %d of w has mean %.2f and deviation %.2f, want about 0 and 1", i, mean, std)
		}
	}
	alone, err := m.MapLatents(nil, z[:m.Config.LatentDim])
	if err != nil || !slices.Equal(alone, w[:width]) {
		t.Errorf("the first latent alone maps to %v (%v), but in a batch to %v", alone, err, w[:width])
	}
}
