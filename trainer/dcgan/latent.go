package dcgan

import (
	"math"

	"swath/trainer/nn"
)

// The purposes of latents. They keep the random numbers of different purposes
// independent.
const (
	purposeStep uint64 = iota + 1
	purposeSamples
	purposeStrips
	purposeQuality
)

// drawLatents fills dst with normally distributed numbers. They are a function of the
// seed and the coordinates, so a resumed training draws the same numbers as an
// uninterrupted one.
func drawLatents(dst []float32, seed uint64, coordinates ...uint64) {
	nn.Normal(1)(dst, nn.NewRand(seed, coordinates...))
}

// lerp sets dst to a·x + (1-a)·y, a point on the straight line from y (a = 0) to x (a =
// 1).
func lerp(dst, x, y []float32, a float64) {
	for i := range dst {
		dst[i] = float32(a*float64(x[i]) + (1-a)*float64(y[i]))
	}
}

// slerp is the spherical counterpart of lerp (Shoemake 1985). With Ω the angle between x
// and y, the point is (sin(aΩ)·x + sin((1-a)Ω)·y)/sin Ω.
//
// In many dimensions, normally distributed points lie near a sphere. A straight line
// between two of them passes near the origin, where the generator was never trained. The
// arc stays near the sphere (White 2016).
func slerp(dst, x, y []float32, a float64) {
	var xx, yy, xy float64
	for i, v := range x {
		xx += float64(v) * float64(v)
		yy += float64(y[i]) * float64(y[i])
		xy += float64(v) * float64(y[i])
	}
	omega := math.Acos(min(max(xy/math.Sqrt(xx*yy), -1), 1))
	s := math.Sin(omega)
	if !(s > 1e-6) { // parallel, opposite or zero vectors have no arc
		lerp(dst, x, y, a)
		return
	}
	wx, wy := math.Sin(a*omega)/s, math.Sin((1-a)*omega)/s
	for i := range dst {
		dst[i] = float32(wx*float64(x[i]) + wy*float64(y[i]))
	}
}
