package calibration

import (
	"math"
	"math/rand/v2"
	"testing"

	"swath/results/claims"
)

const supported, refuted = string(claims.Supported), string(claims.NotSupported)

// continued returns the curves of a sweep that continues training along a. Each seed is one training run, which is flat from epoch 40.
func continued() func([]int, int, *rand.Rand) []float64 {
	whole := map[int][]float64{}
	return func(x []int, seed int, r *rand.Rand) []float64 {
		if x[0] == 0 {
			whole[seed] = nil
			for epoch := range 160 {
				whole[seed] = append(whole[seed], 2*r.NormFloat64()-0.5*float64(max(40-epoch, 0)))
			}
		}
		return whole[seed][:80+40*x[0]]
	}
}

// holds returns the bounds of a true claim, which must be supported in a share of sweeps.
func holds(percent float64) bounds { return bounds{supported: atLeast(percent), refuted: atMost(7)} }

func TestClaims(t *testing.T) {
	t.Parallel()
	const best, equal, larger = "best: {a: 1}", "no_effect: a, within: 0.02", "larger_is_better: a"
	t.Log("| scenario | supported | not supported |")
	for _, w := range []world{
		{name: "best, no effect", levels: []int{2}, repeat: 3, claim: best},
		{name: "best, no effect, heavy tails", levels: []int{2}, repeat: 3, noise: heavy, claim: best},
		{name: "best, no effect, results rounded to 2σ", levels: []int{2}, repeat: 2, step: 0.02, claim: best},
		{name: "best, no effect, 5 times as noisy", levels: []int{4}, repeat: 3, noise: deviations(1, 5, 1, 1), claim: best, bounds: bounds{supported: atMost(10)}},
		{name: "best, no effect, jitters more", levels: []int{2, 2}, repeat: 3, curve: plateau(0.5, 2), claim: best},
		{name: "best, but half of its seeds diverge", levels: []int{2, 3}, repeat: 4, truth: byA(0, 3), noise: sometimes(1, 0.5, math.NaN()), claim: best},
		{name: "best, but only on average", levels: []int{2, 4}, repeat: 3, truth: crossed, claim: "best: {a: 0}"},
		{name: "best, but the other value is stopped early", levels: []int{2, 3}, repeat: 3, curve: rising(byA(0, 3), 2, 6), stopAt: 3, claim: "best: {a: 0}"},
		{name: "no effect, but one value is just outside", levels: []int{3}, repeat: 10, truth: byA(0, 0, 2.1), claim: equal},
		{name: "no effect, but one value always diverges", levels: []int{3, 3}, repeat: 4, noise: sometimes(2, 1, math.NaN()), claim: equal},
		{name: "no effect, but effects of 4σ cancel", levels: []int{2, 2, 4}, repeat: 3, truth: func(x []int) float64 { return 4 * float64(x[0]^x[1]) }, claim: equal},
		{name: "larger is better, no effect", levels: []int{4}, repeat: 3, claim: larger},
		{name: "larger is better, but there is a peak", levels: []int{4}, repeat: 3, truth: byA(0, 12, 20, 15), claim: larger},
		{name: "longer is better, flat curve", levels: []int{3}, repeat: 10, curve: continued(), claim: larger},

		{name: "true: best by 3σ", levels: []int{4}, repeat: 3, truth: byA(0, 3, 0, 0), claim: best, bounds: holds(68)},
		{name: "true: best by 3σ, 5 seeds", levels: []int{4}, repeat: 5, truth: byA(0, 3, 0, 0), claim: best, bounds: holds(94)},
		{name: "true: no effect within 2σ, 10 seeds", levels: []int{6}, repeat: 10, claim: equal, bounds: holds(82)},
		{name: "true: larger is better by 1σ a step", levels: []int{4}, repeat: 3, truth: byA(0, 1, 2, 3), claim: larger, bounds: holds(88)},
	} {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			file, r, score := w.file(t), generator(w.name), tally{}
			for range *sweepCount {
				rows, _ := w.run(file, r)
				verdict := claims.Judge(file, file.Claims, rows)[0].Verdict
				score.count(supported, verdict == claims.Supported)
				score.count(refuted, verdict == claims.NotSupported)
			}
			score.check(t, []string{supported, refuted}, bounds{supported: atMost(7)}, w.bounds)
		})
	}
}
