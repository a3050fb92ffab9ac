package device_test

import (
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
)

// TestImageOperations: what the generators and the discriminator are made of gives the CPU's
// numbers and gradients. In front of each is a convolution, whose gradients show what the operation passes back.
func TestImageOperations(t *testing.T) {
	const batch, size, channels = 5, 6, 7
	leaky, d := nn.LeakyReLU(0.2), devicetest.Open(t)
	for name, c := range map[string]struct {
		size int // of the results, in pixels a side
		op   func(n *nn.Net, x *nn.Tensor) *nn.Tensor
	}{
		"convolution": {3, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Conv(x, "op", nn.ConvSpec{Out: 5, Kernel: 4, Stride: 2, Pad: 1, Activation: leaky})
		}},
		"convolution with a bias": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Conv(x, "op", nn.ConvSpec{Out: 3, Kernel: 3, Stride: 1, Pad: 1, Bias: true, Activation: nn.Tanh()})
		}},
		"convolution of single pixels": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Conv(x, "op", nn.ConvSpec{Out: 3, Kernel: 1, Stride: 1})
		}},
		"convolution of whole images": {1, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Conv(x, "op", nn.ConvSpec{Out: 2, Kernel: size, Stride: 1})
		}},
		"transposed convolution": {12, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.ConvTranspose(x, "op", nn.ConvSpec{Out: 4, Kernel: 4, Stride: 2, Pad: 1, Activation: nn.Tanh()})
		}},
		"transposed convolution of gaps": {17, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.ConvTranspose(x, "op", nn.ConvSpec{Out: 4, Kernel: 2, Stride: 3})
		}},
		"batch norm": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.BatchNorm(x, "op", nn.BatchNormSpec{Activation: leaky, Gamma: nn.Normal(1)})
		}},
		"adaptive instance norm": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			w := n.PixelNorm(n.Input("w", batch, 4), "w.norm")
			return n.AdaIN(x, n.Linear(w, "style", 2*channels), "op", nn.AdaINSpec{})
		}},
		"noise": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Noise(x, "op", nn.NoiseSpec{Activation: leaky, Bias: true})
		}},
		"upsampling": {12, func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.Upsample(x, "op") }},
		"activation": {6, func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.Activate(x, "op", leaky) }},
	} {
		t.Run(name, func(t *testing.T) {
			var in, targets *nn.Tensor
			devicetest.Compare(t, d, func(n *nn.Net) devicetest.Net {
				in = n.Input("images", batch, size, size, 3)
				y := c.op(n, n.Conv(in, "before", nn.ConvSpec{Out: channels, Kernel: 3, Stride: 1, Pad: 1}))
				logits := n.Conv(y, "after", nn.ConvSpec{Out: 1, Kernel: 1, Stride: 1})
				targets = n.Input("targets", batch*c.size*c.size)
				return devicetest.Net{Loss: n.BinaryCrossEntropy(logits, targets, "loss"), Results: []*nn.Tensor{y, logits}}
			}, func(p *nn.Program, step int) {
				devicetest.FillWithNoise(p.InputBuffer(in), step)
				alternate(p.InputBuffer(targets), step)
			})
		})
	}
}

// TestConstant: the learned image has nothing in front.
func TestConstant(t *testing.T) {
	const batch, size = 3, 4
	var targets *nn.Tensor
	devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
		y := n.Conv(n.Constant("constant", batch, size, 5), "after", nn.ConvSpec{Out: 1, Kernel: 1, Stride: 1})
		targets = n.Input("targets", batch*size*size)
		return devicetest.Net{Loss: n.BinaryCrossEntropy(y, targets, "loss"), Results: []*nn.Tensor{y}}
	}, func(p *nn.Program, step int) { alternate(p.InputBuffer(targets), step) })
}

// TestManyPixels: sums over more rows than a block of blocks has.
func TestManyPixels(t *testing.T) {
	const batch, size = 2, 65
	var in, targets *nn.Tensor
	devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
		in = n.Input("images", batch, size, size, 3)
		y := n.BatchNorm(n.Conv(in, "before", nn.ConvSpec{Out: 2, Kernel: 1, Stride: 1}), "norm", nn.BatchNormSpec{})
		logits := n.Conv(y, "after", nn.ConvSpec{Out: 1, Kernel: 1, Stride: 1, Bias: true})
		targets = n.Input("targets", batch*size*size)
		return devicetest.Net{Loss: n.BinaryCrossEntropy(logits, targets, "loss"), Results: []*nn.Tensor{y}}
	}, func(p *nn.Program, step int) {
		devicetest.FillWithNoise(p.InputBuffer(in), step)
		for i, t := 0, p.InputBuffer(targets); i < len(t); i++ {
			t[i] = float32(min(i%3, 1))
		}
	})
}

// TestBatchInChunks: a weight's gradient sums all chunks of a batch whose columns do not fit into memory together.
func TestBatchInChunks(t *testing.T) {
	const batch, size, channels = 21, 65, 32 // chunks of 19 and 2 images
	var in, targets *nn.Tensor
	devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
		in = n.Input("images", batch, size, size, channels)
		logits := n.Conv(in, "op", nn.ConvSpec{Out: 1, Kernel: 5, Stride: 1, Pad: 2})
		targets = n.Input("targets", batch*size*size)
		return devicetest.Net{Loss: n.BinaryCrossEntropy(logits, targets, "loss")}
	}, func(p *nn.Program, step int) {
		devicetest.FillWithNoise(p.InputBuffer(in), step)
		alternate(p.InputBuffer(targets), step)
	})
}

func alternate(x []float32, from int) {
	for i := range x {
		x[i] = float32((i + from) % 2)
	}
}
