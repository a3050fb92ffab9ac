package nn

import (
	"math"

	"swath/trainer/nn/channel"
	"swath/trainer/nn/kernel"
)

// channelNorm is what batch norm and adaptive instance norm have in common: over a
// group of rows (all pixels of a batch, or of one image), each channel is normalised
// to mean 0 and variance 1, then scaled and shifted, and may pass a leaky ReLU:
//
//	x̂ = (x - μ)/sqrt(σ²+ε),  y = leaky(scale·x̂ + shift)
//
// Its fields hold one number for each channel.
type channelNorm struct {
	mean, rstd []float32    // μ and 1/sqrt(σ²+ε)
	rows       channel.Norm // the same, prepared for [channel]
}

// newChannelNorm returns a norm that keeps its statistics in the given memory. A
// backward operation reads there what the forward operation found.
func newChannelNorm(mean, rstd []float32, slope float32) channelNorm {
	return channelNorm{mean: mean, rstd: rstd, rows: channel.Norm{Mean: mean, Gain: make([]float32, len(mean)), Slope: slope}}
}

// setMoments stores mean and variance.
func (s *channelNorm) setMoments(mean, variance []float64, epsilon float64) {
	for c, m := range mean {
		s.mean[c], s.rstd[c] = float32(m), float32(1/math.Sqrt(variance[c]+epsilon))
	}
}

// setScaleAndShift stores scale and shift. Call it after setMoments.
func (s *channelNorm) setScaleAndShift(scale, shift []float32) {
	kernel.Mul(s.rows.Gain, scale, s.rstd)
	s.rows.Shift = shift
}

// finishScaleGrad turns Σ g·(x-μ) over all rows into the gradient of scale, Σ g·x̂. The gradient
// of shift needs no such step: it is Σ g.
func (s *channelNorm) finishScaleGrad(dscale []float32) { kernel.Mul(dscale, dscale, s.rstd) }

// inputGradTerms returns the terms of the gradient of x that all of a group's rows share,
//
//	dx = scale·rstd·(g - mean(g) - x̂·mean(g·x̂)) = gain·g - (offset + tilt·(x-μ))
func (s *channelNorm) inputGradTerms(dscale, dshift []float32, rows int) (offset, tilt []float32) {
	offset, tilt = make([]float32, len(s.mean)), make([]float32, len(s.mean))
	for c, gain := range s.rows.Gain {
		offset[c] = gain * dshift[c] / float32(rows)
		tilt[c] = gain * s.rstd[c] * dscale[c] / float32(rows)
	}
	return offset, tilt
}

// blockMoments sets mean to the mean of each channel over the rows of x, and m2 to
// the sum of squared differences to it. The values are centred before they are squared,
// so that a large mean does not cancel the variance. scratch has [momentsScratchLen]
// elements.
func blockMoments(x, mean, m2, scratch []float32) {
	c := len(mean)
	// With a gain and a slope of 1, the kernels of a norm serve as plain column sums: first of x, and then of d², where d = x - mean.
	ones := scratch[:c]
	zeros := scratch[c : 2*c]
	unused := scratch[2*c : 3*c]
	d := scratch[3*c:][:len(x)]
	for i := range ones {
		ones[i] = 1
	}
	clear(zeros)
	norm := channel.Norm{Mean: zeros, Gain: ones, Shift: zeros, Slope: 1}
	clear(mean)
	norm.SumGradients(mean, unused, x, x)
	kernel.Scale(mean, float32(c)/float32(len(x)), mean)
	norm.Mean = mean
	norm.Apply(d, x)
	norm.Mean = zeros
	clear(m2)
	norm.SumGradients(unused, m2, d, d)
}

// momentsScratchLen is the number of elements that [blockMoments] needs for a block.
func momentsScratchLen(channels int) int { return (rowBlock + 3) * channels }

// mergeMoments joins the moments of blocks of rowBlock rows, the last of which may be
// shorter, into the mean and the (biased) variance of each channel over all rows (Chan,
// Golub and LeVeque 1979).
func mergeMoments(rows, channels int, means, m2s []float32, mean, variance []float64) {
	clear(mean)
	clear(variance)
	each := func(f func(n float64, mean, m2 []float32)) {
		for b := range rowBlockCount(rows) {
			f(float64(min(rowBlock, rows-b*rowBlock)), means[b*channels:(b+1)*channels], m2s[b*channels:(b+1)*channels])
		}
	}
	total := float64(rows)
	each(func(n float64, m, _ []float32) {
		for c, v := range m {
			mean[c] += n / total * float64(v)
		}
	})
	each(func(n float64, m, m2 []float32) {
		for c, v := range m {
			d := float64(v) - mean[c]
			variance[c] += (float64(m2[c]) + n*d*d) / total
		}
	})
}
