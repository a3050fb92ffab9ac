package nn

import (
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"

	"swath/trainer/nn/kernel"
)

// NoiseSpec describes a layer of noise.
type NoiseSpec struct {
	Activation Activation // of the result; none by default
	Bias       bool
	Reuse      bool // see [ConvSpec]
}

// Noise adds StyleGAN's per-layer noise (Karras, Laine and Aila 2019, section 2 and
// block B of figure 1b) to images of batch × height × width × channels, then a bias,
// and applies the activation:
//
//	y = act(x + strength·ε + bias)
//
// where ε is one normally distributed number for each pixel, the same for all of its
// channels, and strength and bias are learned for each channel, both from 0. The
// weights are name+".strength" and, if there is one, name+".bias".
//
// ε is drawn anew in each step of training. In a net for evaluation it is one fixed
// image for the whole batch, so that images differ by their latents alone.
func (n *Net) Noise(x *Tensor, name string, spec NoiseSpec) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "noise " + name
	s := x.node.Shape()
	if len(s) != 4 {
		return n.fail(label, fmt.Errorf("input has shape %v, want batch × height × width × channels", s))
	}
	if err := spec.Activation.check(); err != nil {
		return n.fail(label, err)
	}
	nodes := gorgonia.Nodes{x.node, n.weight(name+".strength", Zeros, s[3])}
	if spec.Bias {
		nodes = append(nodes, n.weight(name+".bias", Zeros, s[3]))
	}
	if n.err != nil {
		return nil
	}
	op := &noise{forwardOp: n.newForwardOp(label, name, s.Clone(), nodes...), pixels: s[1] * s[2], rows: s.TotalSize() / s[3], channels: s[3],
		act: spec.Activation, reuse: spec.Reuse, y: n.space.tensor(name+".out", s...)}
	op.epsilon = n.space.floats(name+".noise", op.rows)
	if !spec.Bias {
		op.zeros = make([]float32, op.channels)
	}
	return n.apply(label, op, nodes...)
}

type noise struct {
	forwardOp
	pixels, rows, channels int // pixels of an image, and of the batch
	act                    Activation
	reuse                  bool
	zeros                  []float32 // stands in for the bias; nil if there is one
	epsilon                []float32 // of each pixel, kept for the gradient
	y                      *tensor.Dense
}

// sampleNoise fills epsilon. The noise of a row of a block is a function of (seed, step, operation, row).
func (o *noise) sampleNoise() {
	name := hashString(o.name)
	eachBlock(o.rows, func(_, lo, hi int) {
		for r := lo; r < hi; r++ {
			k := hashCoordinates(0, name, uint64(r%o.pixels))
			if c := o.net.clock; c != nil {
				k = hashCoordinates(c.Seed, c.Step, name, uint64(r))
			}
			o.epsilon[r] = float32((&Rand{state: k}).Normal())
		}
	})
}

// operands returns the inputs of the operation.
func (o *noise) operands(in *inputs) (x, strength, bias []float32) {
	bias = o.zeros
	if bias == nil {
		bias = in.at(2, o.channels)
	}
	return in.at(0, o.rows*o.channels), in.at(1, o.channels), bias
}

// Do adds noise and bias and applies the activation.
func (o *noise) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	if o.reuse {
		return o.y, nil
	}
	in := inputs{values: values}
	c := o.channels
	x, strength, bias := o.operands(&in)
	if in.err != nil {
		return nil, o.errMismatch(in.err)
	}
	o.sampleNoise()
	y := o.y.Data().([]float32)
	eachBlock(o.rows, func(_, lo, hi int) {
		for r := lo; r < hi; r++ {
			yr := y[r*c : (r+1)*c]
			kernel.Add(yr, x[r*c:(r+1)*c], bias)
			kernel.Axpy(o.epsilon[r], strength, yr)
		}
		o.act.apply(y[lo*c : hi*c])
	})
	return o.y, nil
}

// SymDiff adds the backward operation and the picks of the weights' gradients.
func (o *noise) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &noiseGrad{fwd: o, dx: o.tensor(".dx", o.result...),
		dstrength: o.tensor(".dstrength", o.channels), dbias: o.tensor(".dbias", o.channels)}
	return o.addBackwardOp(op, []gradient{{"dx", op.dx}, {"dstrength", op.dstrength}, {"dbias", op.dbias}}[:len(in)], grad, output)
}

// noiseGrad computes dx, and fills the weights' gradients.
type noiseGrad struct {
	baseOp
	fwd                  *noise
	dx, dstrength, dbias *tensor.Dense
}

// Do computes dx = dy·act', dbias = Σ dx and dstrength = Σ ε·dx.
func (g *noiseGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	o, in := g.fwd, inputs{values: values}
	c := o.channels
	dy, y := in.at(0, o.rows*c), in.at(1, o.rows*c)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dx := g.dx.Data().([]float32)
	strengths := o.net.space.floats("noise.dstrength", rowBlockCount(o.rows)*c)
	biases := o.net.space.floats("noise.dbias", rowBlockCount(o.rows)*c)
	eachBlock(o.rows, func(block, lo, hi int) {
		o.act.grad(dx[lo*c:hi*c], dy[lo*c:hi*c], y[lo*c:hi*c])
		strength, bias := strengths[block*c:(block+1)*c], biases[block*c:(block+1)*c]
		clear(strength)
		clear(bias)
		for r := lo; r < hi; r++ {
			kernel.Axpy(o.epsilon[r], dx[r*c:(r+1)*c], strength)
			add(bias, dx[r*c:(r+1)*c])
		}
	})
	sumBlocks(g.dstrength.Data().([]float32), strengths)
	sumBlocks(g.dbias.Data().([]float32), biases)
	return g.dx, nil
}
