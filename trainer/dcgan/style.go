package dcgan

import (
	"fmt"
	"math"
	"strings"

	"swath/trainer/nn"
)

// leakyGain keeps the variance of activations constant through a layer with a leaky ReLU (He et al. 2015,
// equation 15).
var leakyGain = math.Sqrt(2 / (1 + leakySlope*leakySlope))

// imageLayer is the last layer of every generator.
const imageLayer = "generator.image"

// weightScale returns the standard deviation of a layer's initial weights, where each output is a sum over so many
// inputs. Only the styles and the image are not followed by a leaky ReLU.
func weightScale(layer string, inputs int) float64 {
	gain := leakyGain
	if layer == imageLayer || strings.HasSuffix(layer, ".style") {
		gain = 1
	}
	return gain / math.Sqrt(float64(inputs))
}

// heInit initializes the weights of a layer.
func heInit(layer string, inputs int) nn.Init { return nn.Normal(weightScale(layer, inputs)) }

// addStyleMapping adds StyleGAN's mapping network f (Karras, Laine and Aila 2019, figure 1b) to a net. It
// normalises latents z of batch × latent_dim. Then mapping_depth fully connected layers with leaky ReLU turn
// them into w of batch × mapping_width.
func (c *Config) addStyleMapping(n *nn.Net, z *nn.Tensor) *nn.Tensor {
	w := n.PixelNorm(z, "generator.z")
	in := c.LatentDim
	for i := range c.MappingDepth {
		name := fmt.Sprint(mappingPrefix, i+1)
		w = n.Linear(w, name, c.MappingWidth, nn.Weights(heInit(name, in)))
		w = n.Activate(w, name+".activation", nn.LeakyReLU(leakySlope))
		in = c.MappingWidth
	}
	return w
}

// addStyleSynthesis adds StyleGAN's synthesis network g (figure 1b) to a net. It turns w into images of batch × size
// × size × channels. The network starts from a learned constant of 4×4. Each size has two layers. Each layer
// ends with noise (block B), leaky ReLU and AdaIN (equation 1), with a style that is an affine function of w
// (block A). Images are enlarged bilinearly.
//
// Unlike in the paper, the network does not grow during training, and has no style mixing or averaged weights. It shares
// the DCGAN's discriminator, so it ends in tanh, and there is no minibatch standard deviation or gradient penalty.
func (c *Config) addStyleSynthesis(n *nn.Net, w *nn.Tensor, reuse bool) *nn.Tensor {
	layer := func(x *nn.Tensor, name string, features int) *nn.Tensor {
		x = n.Noise(x, name+".noise", nn.NoiseSpec{Activation: nn.LeakyReLU(leakySlope), Bias: true})
		style := n.Linear(w, name+".style", 2*features, nn.Weights(heInit(name+".style", c.MappingWidth)))
		return n.AdaIN(x, style, name+".adain", nn.AdaINSpec{})
	}
	convolve := func(x *nn.Tensor, name string, in, features int) *nn.Tensor {
		x = n.Conv(x, name, nn.ConvSpec{Out: features, Kernel: 3, Stride: 1, Pad: 1, Init: heInit(name, 9*in), Reuse: reuse})
		return layer(x, name, features)
	}

	size := minMapSize
	features := c.featuresAt(size, c.GeneratorFeatures)
	x := n.Constant("generator.4", c.BatchSize, size, features)
	x = layer(x, "generator.4.input", features)
	x = convolve(x, "generator.4.conv", features, features)
	for size *= 2; size <= c.ImageSize; size *= 2 {
		name, in := fmt.Sprintf("generator.%d", size), features
		features = c.featuresAt(size, c.GeneratorFeatures)
		x = n.Upsample(x, name+".up")
		x = convolve(x, name+".conv1", in, features)
		x = convolve(x, name+".conv2", features, features)
	}
	return n.Conv(x, imageLayer, nn.ConvSpec{Out: channels, Kernel: 1, Stride: 1, Bias: true, Init: heInit(imageLayer, features), Activation: nn.Tanh(), Reuse: reuse})
}
