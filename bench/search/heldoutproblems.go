package search

import (
	"math"

	"swath/sweeps/search"
)

// heldOutProblems are problems that no constant of the search methods was tuned on.
func heldOutProblems() []*Problem {
	return []*Problem{
		recordedViTProblem(),
		{
			// Reinforcement learning: a broad region of fair policies beside a narrow one of good ones.
			Name: "policy", Noise: 0.03,
			Space: search.Space{
				logRange("lr", 1e-6, 0.01), linearRange("gamma", 0.8, 0.9999), logRange("entropy", 1e-8, 0.1), linearRange("gae", 0.8, 1),
				logIntRange("steps", 16, 4096), logIntRange("envs", 1, 128), linearRange("clip", 0.05, 0.5), intRange("epochs", 1, 20),
			},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				gamma := p[1]
				entropy := p[2]
				gae := p[3]
				steps := p[4]
				envs := p[5]
				clip := p[6]
				epochs := p[7]
				horizon, data := -math.Log10(1-gamma), math.Log10(steps*envs)
				update := math.Log10(lr) + 0.5*math.Log10(epochs) - 0.3*(data-3.5)
				good := 0.3*square(update+3.4) + 0.25*square(horizon-2.1) + 0.04*square(math.Log10(entropy)+3) +
					0.1*square(data-3.6) + 2*square(clip-0.2) + 3*square(gae-0.95)
				fair := 0.25 + 0.3*square(update+4.8) + 0.15*square(horizon-1.2) + 0.05*square(data-2.4)
				return 1 - math.Exp(-min(good, fair))
			},
		},
		{
			// Two networks against each other: only a narrow, bent valley of their two rates works.
			Name: "adversarial", Noise: 0.005,
			Space: search.Space{logRange("lr_g", 1e-6, 0.1), logRange("lr_d", 1e-6, 0.1), linearRange("beta1", 0, 0.99), intRange("d_steps", 1, 8), choice("loss", 4)},
			Loss: func(p search.Point) float64 {
				lrG := p[0]
				lrD := p[1]
				beta1 := p[2]
				dSteps := p[3]
				lossKind := p[4]
				g, d := math.Log10(lrG), math.Log10(lrD*dSteps)
				balance := d - g - 0.3*square(g+3.5)
				if balance > 3 {
					return math.NaN()
				}
				return 0.2 + 0.6*square(balance)/(0.5+square(balance)) + 0.06*square(g+3.8) + 0.15*square(beta1-0.45) + costOfChoice(lossKind, 0.08, 0, 0.03, 0.2)
			},
		},
		{
			// Fine-tuning: the rate, the warm-up and the decay from layer to layer make up for each other; what is frozen
			// decides whether some of them exist.
			Name: "finetuning", Noise: 0.004,
			Space: search.Space{
				choice("train", 3), logRange("lr", 1e-7, 0.01), withCondition(linearRange("layer_decay", 0.5, 1), 0, 0), withCondition(logIntRange("rank", 1, 256), 0, 1),
				linearRange("warmup", 0, 0.5), intRange("epochs", 1, 10), choice("batch", 4), logRange("decay", 1e-5, 1),
			},
			Loss: func(p search.Point) float64 {
				train := p[0]
				lr := p[1]
				layerDecay := p[2]
				rank := p[3]
				warmup := p[4]
				epochs := p[5]
				batch := p[6]
				decay := p[7]
				steps := math.Log2(epochs) - batch/2
				common := 0.015*square(steps-1.2) + 0.01*square(math.Log10(decay)+2)
				switch train {
				case 0: // everything
					rate := math.Log10(lr) + 3*(layerDecay-0.8)
					if rate > -3.2+2*warmup {
						return 0.7 + common // it forgets what it knew
					}
					return 0.12 + common + 0.07*square(rate+4.6) + 0.8*square(layerDecay-0.85) + 0.1*square(warmup-0.1)
				case 1: // small matrices beside the weights
					return 0.13 + common + 0.05*square(math.Log10(lr)+3.5) + 0.004*square(math.Log2(rank)-4)
				}
				return 0.25 + common + 0.03*square(math.Log10(lr)+2.5)
			},
		},
	}
}
