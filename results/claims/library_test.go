package claims_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/library"
)

// The claims of the report that the library's sweeps are from, on invented results that support them, that
// contradict them, and that tell nothing.
func TestClaimsOfTheLibrary(t *testing.T) {
	number := func(p sweeps.Params, name string) float64 {
		v, _ := p.Get(name)
		switch v := v.(type) {
		case int64:
			return float64(v)
		default:
			return v.(float64)
		}
	}
	type measured = map[string]float64
	type measure func(p sweeps.Params, noise float64) measured
	accuracy := func(of func(p sweeps.Params) float64) measure {
		return func(p sweeps.Params, noise float64) measured { return measured{"val_accuracy": 0.5 + of(p) + noise} }
	}
	distance := func(of func(p sweeps.Params) float64) measure {
		return func(p sweeps.Params, noise float64) measured { return measured{"swd": 100 + 1000*(of(p)+noise)} }
	}
	end := func(metrics ...any) measure {
		return func(_ sweeps.Params, noise float64) measured {
			m := measured{}
			for i := 0; i < len(metrics); i += 2 {
				m[metrics[i].(string)] = metrics[i+1].(float64) + noise
			}
			return m
		}
	}
	patch := func(p sweeps.Params) float64 { return -0.1 * math.Abs(math.Log2(number(p, "patch_size")/4)) }
	heads := func(p sweeps.Params) float64 { return 0.02 * number(p, "heads") }
	layer := func(p sweeps.Params) float64 { return 0.05 * number(p, "class_token_layer") }
	rate := func(p sweeps.Params) float64 { return 0.05 * math.Abs(math.Log10(number(p, "learning_rate")/2e-4)) }
	maps := func(p sweeps.Params) float64 { return -0.001 * number(p, "generator_features") }
	mlp := func(p sweeps.Params) float64 { return 1e-4 * number(p, "mlp_dim") }
	minus := func(of func(sweeps.Params) float64) func(sweeps.Params) float64 {
		return func(p sweeps.Params) float64 { return -of(p) }
	}
	same := func(sweeps.Params) float64 { return 0 }
	for _, c := range []struct {
		sweep, claim string
		yes, no      measure
	}{
		{"vit-patch-size", "Patch 4 is slightly best.", accuracy(patch), accuracy(minus(patch))},
		{"vit-heads", "Heads show no pattern.", accuracy(same), accuracy(heads)},
		{"vit-class-token-layer", "Later class tokens are better.", accuracy(layer), accuracy(minus(layer))},
		{"vit-epochs", "Test accuracy stays near 0.6 while training accuracy goes to 1.", end("test_accuracy", 0.61, "train_accuracy", 0.98), end("test_accuracy", 0.61, "train_accuracy", 0.7)},
		{"dcgan-learning-rate", "2e-4 is the right learning rate.", distance(rate), distance(minus(rate))},
		{"dcgan-feature-maps", "64 maps beat 32.", distance(maps), distance(minus(maps))},
		{"dcgan-feature-maps", "64 maps beat 128.", distance(minus(maps)), distance(maps)},
		{"vit-patch-size", "Patch sizes 2 to 16 do almost equally well.", accuracy(same), accuracy(patch)},
		{"vit-width", "A wider MLP is more accurate.", accuracy(mlp), accuracy(minus(mlp))},
		{"dcgan-epochs", "D(x) and D(G(z)) approach 0.5.", end("d_x", 0.52, "d_g_z1", 0.47), end("d_x", 0.9, "d_g_z1", 0.1)},
	} {
		file, ok := library.Get(c.sweep)
		if !ok {
			t.Fatal("the library has no " + c.sweep)
		}
		seeds := strings.Replace(string(file.Source), "method: grid", "method: grid\nrepeat: 3", 1)
		for want, trials := range map[claims.Verdict]struct {
			measure
			noise float64
		}{claims.Supported: {c.yes, 0.001}, claims.NotSupported: {c.no, 0.001}, claims.Undecided: {c.yes, 0.5}} {
			n := 0.0
			found := findingsOf(t, seeds, func(p sweeps.Params) map[string]float64 {
				n++
				return trials.measure(p, trials.noise*math.Sin(n*n))
			})
			said := false
			for _, f := range found {
				if f.Claim.Text != c.claim {
					continue
				}
				said = true
				if f.Verdict != want {
					t.Errorf("%s: %q is %s, want %s: %s", c.sweep, c.claim, f.Verdict, want, fmt.Sprint(f.Measured))
				}
			}
			if !said {
				t.Errorf("%s does not claim %q", c.sweep, c.claim)
			}
		}
	}
}
