package search

import (
	"math"
	"math/rand/v2"

	"swath/sweeps/search"
)

// Problem imitates the tuning of a training.
type Problem struct {
	Name  string
	Space search.Space
	// Noise is the deviation of a measured value from the true one.
	Noise float64
	// Loss is the true value at a point; NaN is a training that diverges.
	Loss func(p search.Point) float64
	// Curve has the losses after each epoch, of which Loss is the lowest; nil if no learning curves were recorded.
	Curve func(p search.Point) []float64
	// Best is the lowest true value, found by an exhaustive search.
	Best float64
}

func unitRange(name string) search.Dimension { return search.Dimension{Name: name, High: 1} }

func linearRange(name string, low, high float64) search.Dimension {
	return search.Dimension{Name: name, Low: low, High: high}
}

func logRange(name string, low, high float64) search.Dimension {
	return search.Dimension{Name: name, Low: low, High: high, Log: true}
}

func intRange(name string, low, high float64) search.Dimension {
	return search.Dimension{Name: name, Low: low, High: high, Integer: true}
}

func logIntRange(name string, low, high float64) search.Dimension {
	return search.Dimension{Name: name, Low: low, High: high, Integer: true, Log: true}
}

func choice(name string, choices int) search.Dimension {
	return search.Dimension{Name: name, Choices: choices}
}

// withCondition makes a dimension exist for some choices of another one.
func withCondition(d search.Dimension, parent int, parentChoices ...int) search.Dimension {
	d.Parent, d.When = parent, parentChoices
	return d
}

func square(x float64) float64 { return x * x }

func costOfChoice(choiceIndex float64, costs ...float64) float64 { return costs[int(choiceIndex)] }

// Problems are the problems of the benchmark.
func Problems() []*Problem {
	list := []*Problem{
		{
			// Momentum SGD. The best rate depends on batch size and momentum; a rate four times as high diverges.
			Name: "sgd", Noise: 0.01,
			Space: search.Space{logRange("lr", 1e-5, 10), logRange("decay", 1e-7, 0.1), logIntRange("batch", 8, 1024), linearRange("momentum", 0, 0.99)},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				decay := p[1]
				batch := p[2]
				momentum := p[3]
				rate := math.Log10(lr / (1 - momentum))
				off := rate + 1.2 - 0.5*(math.Log10(batch)-2)
				if off > 1.1 {
					return math.NaN()
				}
				loss := 0.3 + 0.25*square(off) + 0.04*square(math.Log10(decay*lr)+5.3) + 0.05*square(math.Log10(batch)-1.9)
				if off < 0 {
					loss += 0.2 * square(off)
				}
				return min(loss, 2.3)
			},
		},
		{
			// The optimizer decides which other parameters there are.
			Name: "optimizer", Noise: 0.005,
			Space: search.Space{
				choice("optimizer", 3), withCondition(logRange("sgd.lr", 1e-4, 10), 0, 0), withCondition(linearRange("sgd.momentum", 0, 0.99), 0, 0),
				withCondition(logRange("adam.lr", 1e-6, 0.1), 0, 1, 2), withCondition(logRange("adamw.decay", 1e-6, 1), 0, 2), intRange("layers", 1, 6),
			},
			Loss: func(p search.Point) float64 {
				optimizer := p[0]
				sgdLR := p[1]
				momentum := p[2]
				adamLR := p[3]
				decay := p[4]
				layers := p[5]
				depth := 0.02 * square(layers-4)
				switch optimizer {
				case 0:
					return depth + 0.23 + 0.15*square(math.Log10(sgdLR/(1-momentum))+0.2) + 0.05*square(momentum-0.9)
				case 1:
					return depth + 0.26 + 0.12*square(math.Log10(adamLR)+3)
				}
				return depth + 0.2 + 0.2*square(math.Log10(adamLR)+3.3) + 0.03*square(math.Log10(decay)+1.4)
			},
		},
		{
			// Depth, width and dropout, with under- and overfitting.
			Name: "architecture", Noise: 0.01,
			Space: search.Space{intRange("depth", 1, 12), logIntRange("width", 8, 2048), linearRange("dropout", 0, 0.8), logRange("lr", 1e-5, 0.1), choice("activation", 3)},
			Loss: func(p search.Point) float64 {
				depth := p[0]
				width := p[1]
				dropout := p[2]
				lr := p[3]
				activation := p[4]
				size := math.Log2(width) + 1.2*math.Log2(depth)
				return min(1, 0.2+0.012*square(size-8.5-4*dropout)+0.12*square(math.Log10(lr)+2.4+0.12*depth)+0.1*square(dropout-0.25)+costOfChoice(activation, 0.05, 0, 0.02))
			},
		},
		{
			// Twelve parameters, of which three matter.
			Name: "useless", Noise: 0.01,
			Space: search.Space{
				logRange("lr", 1e-6, 1), unitRange("a"), unitRange("b"), choice("c", 3), logRange("decay", 1e-8, 1), intRange("d", 1, 10),
				linearRange("e", -5, 5), choice("f", 4), logRange("g", 1, 1e4), choice("augment", 4), intRange("h", 0, 100), unitRange("i"),
			},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				decay := p[4]
				augment := p[9]
				return 0.1 + 0.08*square(math.Log10(lr)+2.7) + 0.02*square(math.Log10(decay)+4) + costOfChoice(augment, 0.15, 0.05, 0, 0.1)
			},
		},
		{
			// Nothing is learned outside of a small region; the metric has steps.
			Name:  "plateau",
			Space: search.Space{logRange("lr", 1e-7, 10), linearRange("clip", 0, 5), logRange("epsilon", 1e-10, 0.1), choice("init", 3), unitRange("warmup")},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				clip := p[1]
				epsilon := p[2]
				initKind := p[3]
				warmup := p[4]
				far := 1.2*square(math.Log10(lr)+2) + 0.5*square(clip-1.5) + 0.05*square(math.Log10(epsilon)+7) + costOfChoice(initKind, 0, 1, 2.5) + 2*square(warmup-0.4)
				if far > 3 {
					return 0.9
				}
				return math.Round(500*(0.05+0.85/(1+math.Exp(-3*(far-1.8))))) / 500
			},
		},
		{
			// The noise between seeds is as large as the improvement that is left.
			Name: "noisy", Noise: 0.08,
			Space: search.Space{logRange("lr", 1e-5, 1), linearRange("dropout", 0, 0.7), logRange("decay", 1e-6, 0.1), intRange("epochs", 5, 60), choice("augment", 3)},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				dropout := p[1]
				decay := p[2]
				epochs := p[3]
				augment := p[4]
				return 0.3 + 0.15*square(math.Log10(lr)+2.5) + 0.8*square(dropout-0.2) + 0.03*square(math.Log10(decay)+3.5) + 0.1*square((epochs-45)/40) + costOfChoice(augment, 0.1, 0, 0.04)
			},
		},
		{
			// The best rate lies just below a cliff, beyond which losses reach 1e8.
			Name: "cliff", Noise: 0.003,
			Space: search.Space{logRange("lr", 1e-4, 10), logRange("decay", 1e-6, 1), unitRange("momentum"), linearRange("smoothing", 0, 0.5)},
			Loss: func(p search.Point) float64 {
				lr := p[0]
				decay := p[1]
				momentum := p[2]
				smoothing := p[3]
				below := -0.5 - 0.8*momentum + 0.1*math.Log10(decay+1e-3) - math.Log10(lr)
				if below < 0 {
					return 3 + math.Pow(10, min(8, -6*below))
				}
				return 0.3 + 0.18*below + 0.03*square(math.Log10(decay)+3) + 0.4*square(smoothing-0.1) + 0.2*square(momentum-0.7)
			},
		},
		{
			// A grid: a finite space of listed values.
			Name:  "grid",
			Space: search.Space{intRange("patch", 0, 5), intRange("heads", 0, 7), intRange("lr", 0, 9), choice("schedule", 3)},
			Loss: func(p search.Point) float64 {
				patch := p[0]
				heads := p[1]
				lr := p[2]
				schedule := p[3]
				return 0.4 + 0.02*square(patch-2) + 0.005*square(heads-patch-2) + 0.01*square(lr-6) + costOfChoice(schedule, 0.03, 0, 0.05)
			},
		},
	}
	list = append(list, heldOutProblems()...)
	for _, p := range list {
		p.Best = p.findLowestLoss()
	}
	return list
}

// findLowestLoss finds the best value: random points and the known ones, then ever smaller steps from the best of them.
func (p *Problem) findLowestLoss(known ...search.Point) float64 {
	r := rand.New(rand.NewPCG(1, 2))
	best := math.Inf(1)
	var at search.Point
	try := func(q search.Point) {
		if loss := p.Loss(q); loss < best {
			best, at = loss, q
		}
	}
	for range 20_000 {
		try(p.Space.Random(r))
	}
	for _, q := range known {
		try(q)
	}
	for step := 0.2; step > 1e-7; step *= 0.8 {
		for range 600 {
			try(p.Space.RandomNeighbor(at, step, 0.5, r))
		}
	}
	return best
}

// measureWithNoise returns the value that a search sees, and the true one.
func (p *Problem) measureWithNoise(at search.Point, seed uint64, trial int) (measured, exact float64) {
	loss := p.Loss(at)
	return loss + p.Noise*rand.New(rand.NewPCG(seed, uint64(trial))).NormFloat64(), loss
}
