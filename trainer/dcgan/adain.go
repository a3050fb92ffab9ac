package dcgan

import (
	"fmt"

	"swath/trainer/nn"
)

// The adain generator is the DCGAN's, with three of StyleGAN's ideas: a mapping network, noise and AdaIN. Its latents are
// images of one pixel, like the DCGAN's, so its fully connected layers are 1×1 convolutions.

// instanceNormEpsilon is that of the batch norms that AdaIN replaces.
const instanceNormEpsilon = 1e-5

// addAdaINMapping adds the adain generator's mapping network to a net. mapping_depth layers, with leaky ReLUs between them,
// turn z into w of batch × 1 × 1 × mapping_width.
//
// w is standardized by a batch norm whose scale and shift stay at 1 and 0. Otherwise, all w share a large offset, and all
// images share one layout. The last layer has no bias, because the batch norm would subtract it.
func (c *Config) addAdaINMapping(n *nn.Net, z *nn.Tensor, reuse bool) *nn.Tensor {
	w, in := z, c.LatentDim
	for i := 1; i <= c.MappingDepth; i++ {
		layer := nn.ConvSpec{Out: c.MappingWidth, Kernel: 1, Stride: 1, Init: nn.Orthogonal(in, c.MappingWidth, leakyGain), Reuse: reuse}
		if i < c.MappingDepth {
			layer.Bias, layer.Activation = true, nn.LeakyReLU(leakySlope)
		}
		w, in = n.Conv(w, fmt.Sprint(mappingPrefix, i), layer), c.MappingWidth
	}
	return n.BatchNorm(w, "generator.w.norm", nn.BatchNormSpec{Frozen: true, Reuse: reuse})
}

// addAdaINSynthesis adds the DCGAN's layers to a net, with w in place of z. Each batch norm is replaced by noise and AdaIN, with a style
// that is an affine function of w. The noise has no bias, because AdaIN would subtract it.
func (c *Config) addAdaINSynthesis(n *nn.Net, w *nn.Tensor, reuse bool) *nn.Tensor {
	return c.addTransposedConvolutions(n, w, reuse, func(x *nn.Tensor, layer string, features int) *nn.Tensor {
		x = n.Noise(x, layer+".noise", nn.NoiseSpec{Reuse: reuse})
		style := n.Conv(w, layer+".style", nn.ConvSpec{Out: 2 * features, Kernel: 1, Stride: 1, Bias: true, Init: nn.Normal(weightStd), Reuse: reuse})
		return n.AdaIN(x, style, layer+".adain", nn.AdaINSpec{Activation: nn.ReLU(), Epsilon: instanceNormEpsilon, Reuse: reuse})
	})
}

// adainMultiplications returns the number of multiplications for one image that the mapping network, the projection of w and the
// styles take.
func (c *Config) adainMultiplications() float64 {
	outputs := (c.MappingDepth-1)*c.MappingWidth + minMapSize*minMapSize*c.featuresAt(minMapSize, c.GeneratorFeatures)
	for size := minMapSize; size < c.ImageSize; size *= 2 {
		outputs += 2 * c.featuresAt(size, c.GeneratorFeatures)
	}
	return float64(c.MappingWidth) * float64(3*outputs+2*c.LatentDim) // z has no gradient
}
