package dcgan

import (
	"fmt"

	"swath/trainer/nn"
)

// weightStd is the standard deviation of all initial weights, and of the initial scales of
// batch norms around 1 (Radford, Metz and Chintala 2016, section 4, and the authors' code).
const weightStd = 0.02

// initBatchNormScale sets the initial scale of a batch norm.
func initBatchNormScale(w []float32, r *nn.Rand) {
	nn.Normal(weightStd)(w, r)
	for i := range w {
		w[i]++
	}
}

// upsampleSpec describes a layer that doubles height and width, with 4×4 kernels and stride 2.
func upsampleSpec(out int, reuse bool) nn.ConvSpec {
	return nn.ConvSpec{Out: out, Kernel: 4, Stride: 2, Pad: 1, Init: nn.Normal(weightStd), Reuse: reuse}
}

// addDCGANGenerator adds the generator of the DCGAN paper (Radford, Metz and Chintala 2016, figure 1
// and the guidelines of section 3) to a net. It turns latents z of batch × latent_dim into
// images of batch × size × size × channels in [-1, 1]. Its layers are transposed
// convolutions without biases. Batch norm and ReLU follow all of them but the last, which is
// followed by tanh.
//
// If reuse is true, another net over the same workspace has computed all results from the
// same z already.
func (c *Config) addDCGANGenerator(n *nn.Net, z *nn.Tensor, reuse bool) *nn.Tensor {
	return c.addTransposedConvolutions(n, z, reuse, func(x *nn.Tensor, layer string, _ int) *nn.Tensor {
		return n.BatchNorm(x, layer+".norm", nn.BatchNormSpec{Activation: nn.ReLU(), Gamma: initBatchNormScale, Reuse: reuse})
	})
}

// addTransposedConvolutions adds the DCGAN's transposed convolutions to a net. finish adds what follows each of them but the last.
func (c *Config) addTransposedConvolutions(n *nn.Net, latent *nn.Tensor, reuse bool, finish func(x *nn.Tensor, layer string, features int) *nn.Tensor) *nn.Tensor {
	// The latent vector is an image of one pixel; the first layer projects it to 4×4.
	size := minMapSize
	first := nn.ConvSpec{Out: c.featuresAt(size, c.GeneratorFeatures), Kernel: size, Stride: 1, Init: nn.Normal(weightStd), Reuse: reuse}
	x := finish(n.ConvTranspose(latent, "generator.project", first), "generator.project", first.Out)
	for size *= 2; size < c.ImageSize; size *= 2 {
		name, features := fmt.Sprintf("generator.%d", size), c.featuresAt(size, c.GeneratorFeatures)
		x = finish(n.ConvTranspose(x, name, upsampleSpec(features, reuse)), name, features)
	}
	last := upsampleSpec(channels, reuse)
	last.Activation = nn.Tanh()
	return n.ConvTranspose(x, imageLayer, last)
}
