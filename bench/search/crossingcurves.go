package search

import (
	"math"
	"math/rand/v2"

	"swath/sweeps/search"
)

// CrossingCurvesProblem returns a problem whose learning curves cross: a higher learning rate learns sooner, and ends lower. Its loss is
// 1 minus an accuracy that is at most about 0.93, and a full training has 27 epochs.
func CrossingCurvesProblem() *Problem {
	return &Problem{
		Name: "crossing",
		Space: search.Space{
			logRange("lr", 1e-5, 1), logRange("weight_decay", 1e-6, 0.1), choice("batch_size", 5), linearRange("dropout", 0, 0.6), choice("optimizer", 3),
		},
		Curve: func(p search.Point) []float64 {
			lr := p[0]
			decay := p[1]
			batch := p[2]
			dropout := p[3]
			optimizer := p[4]

			// The point seeds the noise, so it always has the same curve.
			r := rand.New(rand.NewPCG(math.Float64bits(lr+batch), math.Float64bits(decay+dropout+optimizer)))
			logLROffset := math.Log10(lr) - costOfChoice(optimizer, -2.7, -1.3, -3.4)
			finalAccuracy := 0.93 - 0.05*square(logLROffset) - 0.3*square(dropout-0.2) - 0.004*square(math.Log10(decay)+3) - costOfChoice(optimizer, 0, 0.015, 0.005) + 0.003*r.NormFloat64()
			speed := 0.25 * math.Pow(10, 0.3*logLROffset)
			curve := make([]float64, 27)
			for i := range curve {
				accuracy := max(0.1, 0.1+(finalAccuracy-0.1)*(1-math.Exp(-speed*float64(i+1)))+0.004*r.NormFloat64())
				if logLROffset > 1.8 && i >= 2 { // it diverges
					accuracy = 0.1
				}
				curve[i] = 1 - accuracy
			}
			return curve
		},
	}
}
