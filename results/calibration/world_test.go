package calibration

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Results are accuracies near base. Differences and noise are in units of sigma, the usual standard deviation between seeds.
const base, sigma, metric = 0.8, 0.01, "acc"

// world is a grid sweep with the truth about its trials.
type world struct {
	name   string
	levels []int // the number of values of the parameters a, b, c, ...; the values are 0, 1, 2, ...
	repeat int   // seeds of each configuration
	// truth is the expected result of a complete training run, above base; nil for 0.
	truth func(x []int) float64
	// noise is what a trial adds to the truth; nil for standard normal noise. NaN diverges, and -Inf fails.
	noise func(x []int, r *rand.Rand) float64
	// shared is the standard deviation of the shift that a seed adds to all configurations.
	shared float64
	// curve returns the values of all epochs, of which the best counts. It replaces noise.
	curve  func(x []int, seed int, r *rand.Rand) []float64
	window int     // the mean of so many last epochs counts instead
	step   float64 // results are multiples of it
	stopAt int     // the epoch at which trials below the median are stopped; 0 for none
	extend int     // the best three configurations get this many seeds
	claim  string
	bounds bounds // that differ from the usual ones
}

func (w *world) file(t testing.TB) *spec.Spec {
	text := fmt.Sprintf("program: t.py\nmethod: grid\nmetric: {name: %s, goal: maximize}\nrepeat: %d\nparameters:\n", metric, w.repeat)
	for i, n := range w.levels {
		text += fmt.Sprintf("  %c: {min: 0, max: %d}\n", 'a'+i, n-1)
	}
	if w.claim != "" {
		text += "claims: [{claim: x, " + w.claim + "}]\n"
	}
	return parse(t, text)
}

func parse(t testing.TB, text string) *spec.Spec {
	file, err := spec.Parse([]byte(text), "sweep.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// points returns all configurations.
func (w *world) points() [][]int {
	list := [][]int{nil}
	for _, n := range w.levels {
		var longer [][]int
		for _, x := range list {
			for v := range n {
				longer = append(longer, append(slices.Clone(x), v))
			}
		}
		list = longer
	}
	return list
}

func (w *world) value(x []int) float64 {
	if w.truth == nil {
		return base
	}
	return base + sigma*w.truth(x)
}

func (w *world) pointOf(s *analysis.Configuration) []int {
	x := make([]int, len(w.levels))
	for i := range x {
		x[i] = int(s.Params[string(rune('a'+i))].(int64))
	}
	return x
}

// finished returns a trial whose values are rounded as a script would print them.
func finished(index int, params sweeps.Params, best, last float64) results.Row {
	round := func(v float64) map[string]float64 { return map[string]float64{metric: math.Round(v*1e6) / 1e6} }
	return results.Row{Index: int64(index), State: sweeps.TrialFinished, Class: sweeps.ClassOK, Params: params, Metrics: round(last), Best: round(best)}
}

// trial simulates a trial that is not stopped early.
func (w *world) trial(index int, x []int, seed int, shift float64, r *rand.Rand) (row results.Row, curve []float64) {
	params := sweeps.Params{results.SeedParam: int64(seed)}
	for i, v := range x {
		params[string(rune('a'+i))] = int64(v)
	}
	if w.curve != nil {
		for _, v := range w.curve(x, seed, r) {
			curve = append(curve, base+sigma*v)
		}
		row = finished(index, params, slices.Max(curve), curve[len(curve)-1])
		if w.window > 0 {
			mean, _, _ := results.MeanWithInterval(curve[len(curve)-w.window:])
			row = finished(index, params, mean, mean)
		}
		row.LastStep = int64(len(curve))
		return row, curve
	}
	noise := r.NormFloat64()
	if w.noise != nil {
		noise = w.noise(x, r)
	}
	v := w.value(x) + sigma*(noise+shift)
	if w.step > 0 {
		v = math.Round(v/w.step) * w.step
	}
	row = finished(index, params, v, v)
	switch {
	case math.IsNaN(v):
		row.Best[metric] = 0.1
	case math.IsInf(v, 0):
		row.State, row.Class, row.Metrics, row.Best = sweeps.TrialFailed, sweeps.ClassExit, nil, nil
	}
	return row, nil
}

// run simulates a sweep. early has the value of each trial at the epoch at which some were stopped.
func (w *world) run(file *spec.Spec, r *rand.Rand) (rows []results.Row, early map[int64]float64) {
	shifts := make([]float64, max(w.repeat, w.extend))
	for i := range shifts {
		shifts[i] = w.shared * r.NormFloat64()
	}
	early = map[int64]float64{}
	var seen []float64
	for _, x := range w.points() {
		for seed := range w.repeat {
			row, curve := w.trial(len(rows), x, seed, shifts[seed], r)
			if w.stopAt > 0 {
				v := curve[w.stopAt-1]
				if len(seen) >= w.repeat && v < results.Quantile(seen, 0.5) {
					row = finished(len(rows), row.Params, v, v)
					row.Class, row.LastStep = sweeps.ClassStopped, int64(w.stopAt)
				}
				early[row.Index], seen = v, append(seen, v)
			}
			rows = append(rows, row)
		}
	}
	if w.extend > 0 {
		for _, s := range analysis.Conclude(file, rows).Configurations[:3] {
			for seed := s.Count; seed < w.extend; seed++ {
				row, _ := w.trial(len(rows), w.pointOf(s), seed, shifts[seed], r)
				row.Origin = sweeps.OriginRepeated
				rows = append(rows, row)
			}
		}
	}
	return rows, early
}

// byA returns a truth that depends only on the parameter a.
func byA(values ...float64) func([]int) float64 { return func(x []int) float64 { return values[x[0]] } }

var flat = byA(0, 0, 0, 0)

// typical has a clear effect of a, a small effect of b, and no effect of c.
func typical(x []int) float64 { return []float64{-6, -2, 0, -1}[x[0]] + []float64{-1, 0, -0.5}[x[1]] }

// crossed has an optimizer a and a learning rate b. Optimizer 1 is better at the best rate, and much worse at the others.
func crossed(x []int) float64 { return [][]float64{{0, 1, 0, -1}, {-20, -12, -4, 5}}[x[0]][x[1]] }

// deviations returns normal noise whose size depends on a.
func deviations(of ...float64) func([]int, *rand.Rand) float64 {
	return func(x []int, r *rand.Rand) float64 { return of[x[0]] * r.NormFloat64() }
}

// heavy is Student's t with 3 degrees of freedom, scaled to a standard deviation of 1.
func heavy(_ []int, r *rand.Rand) float64 {
	a, b, c := r.NormFloat64(), r.NormFloat64(), r.NormFloat64()
	return r.NormFloat64() / math.Sqrt(a*a+b*b+c*c)
}

// sometimes returns normal noise, except that a share of the trials with one value of a get a fixed result.
func sometimes(a int, share, value float64) func([]int, *rand.Rand) float64 {
	return func(x []int, r *rand.Rand) float64 {
		if x[0] == a && r.Float64() < share {
			return value
		}
		return r.NormFloat64()
	}
}

// plateau returns 30 epochs around the truth, whose jitter depends on a.
func plateau(jitter ...float64) func([]int, int, *rand.Rand) []float64 {
	return func(x []int, _ int, r *rand.Rand) []float64 {
		level, curve := r.NormFloat64(), make([]float64, 30)
		for i := range curve {
			curve[i] = level + jitter[x[0]]*r.NormFloat64()
		}
		return curve
	}
}

// rising returns 27 epochs that rise to the truth, with a time constant that depends on a.
func rising(truth func([]int) float64, slowness ...float64) func([]int, int, *rand.Rand) []float64 {
	return func(x []int, _ int, r *rand.Rand) []float64 {
		level, curve := truth(x)+r.NormFloat64(), make([]float64, 27)
		for i := range curve {
			curve[i] = level - 30*(math.Exp(-float64(i+1)/slowness[x[0]])-math.Exp(-27/slowness[x[0]]))
		}
		return curve
	}
}
