package dcgan

import (
	"fmt"

	"swath/trainer/nn"
)

// leakySlope is the slope of the leaky ReLUs in the discriminator (Radford, Metz and Chintala
// 2016, section 4) and in StyleGAN.
const leakySlope = 0.2

// addDiscriminator adds the discriminator of the DCGAN paper to a net. It returns one logit for each
// image, which is positive if the discriminator takes the image for real. The network
// mirrors the generator: convolutions without biases, leaky ReLU, and batch norm after
// all layers but the first and the last.
//
// If frozen is true, the net computes no gradients of the discriminator's weights.
func (c *Config) addDiscriminator(n *nn.Net, images *nn.Tensor, frozen bool) *nn.Tensor {
	act := nn.LeakyReLU(leakySlope)
	size := c.ImageSize / 2
	halve := func(size int) nn.ConvSpec {
		return nn.ConvSpec{Out: c.featuresAt(size, c.DiscriminatorFeatures), Kernel: 4, Stride: 2, Pad: 1, Init: nn.Normal(weightStd), Frozen: frozen}
	}

	first := halve(size)
	first.Activation = act
	x := n.Conv(images, fmt.Sprintf("discriminator.%d", size), first)
	for size /= 2; size >= minMapSize; size /= 2 {
		name := fmt.Sprintf("discriminator.%d", size)
		x = n.Conv(x, name, halve(size))
		x = n.BatchNorm(x, name+".norm", nn.BatchNormSpec{Activation: act, Gamma: initBatchNormScale, Frozen: frozen})
	}
	return n.Conv(x, "discriminator.verdict", nn.ConvSpec{Out: 1, Kernel: minMapSize, Stride: 1, Init: nn.Normal(weightStd), Frozen: frozen})
}
