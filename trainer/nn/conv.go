package nn

import (
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// ConvSpec describes a convolution or a transposed one.
type ConvSpec struct {
	Out                 int // channels of the result
	Kernel, Stride, Pad int
	Bias                bool
	Activation          Activation // of the result; none by default
	Init                Init       // of the weights; [XavierUniform] by default. The bias starts at 0.

	// Frozen says that this net computes no gradients of the weights.
	Frozen bool
	// Reuse takes the result that another net has computed, instead of computing it again. The
	// other net has the same workspace and an operation of this name with the same input, and
	// runs before this net.
	Reuse bool
}

// Conv is a convolution over images of batch × height × width × channels: the result
// has (height + 2·Pad - Kernel)/Stride + 1 rows, columns likewise, and Out channels.
// The weights are name+".weight" (Kernel × Kernel × channels × Out) and, if there is
// one, name+".bias".
func (n *Net) Conv(x *Tensor, name string, s ConvSpec) *Tensor {
	return n.conv(x, name, "convolution ", false, s)
}

// ConvTranspose is the transpose of a convolution (Zeiler et al. 2010), which
// enlarges: the result has (height-1)·Stride - 2·Pad + Kernel rows, columns likewise,
// and Out channels. The weights are name+".weight", Kernel × Kernel × Out × channels,
// those of the convolution that it transposes, and name+".bias".
func (n *Net) ConvTranspose(x *Tensor, name string, s ConvSpec) *Tensor {
	return n.conv(x, name, "transposed convolution ", true, s)
}

func (n *Net) conv(x *Tensor, name, kind string, transposed bool, s ConvSpec) *Tensor {
	if n.err != nil {
		return nil
	}
	label := kind + name
	shape := x.node.Shape()
	if len(shape) != 4 {
		return n.fail(label, fmt.Errorf("input has shape %v, want batch × height × width × channels", shape))
	}
	if err := s.Activation.check(); err != nil {
		return n.fail(label, err)
	}
	windowOf := convWindow
	if transposed {
		windowOf = transposedWindow
	}
	win, err := windowOf(shape[0], shape[1], shape[2], shape[3], s.Out, s.Kernel, s.Stride, s.Pad)
	if err != nil {
		return n.fail(label, err)
	}
	if s.Init == nil {
		area := s.Kernel * s.Kernel
		s.Init = XavierUniform(area*shape[3], area*s.Out)
	}

	nodes := gorgonia.Nodes{x.node, n.weightOf(s.Frozen, name+".weight", s.Init, s.Kernel, s.Kernel, win.fineC, win.coarseC)}
	if s.Bias {
		nodes = append(nodes, n.weightOf(s.Frozen, name+".bias", Zeros, s.Out))
	}
	if n.err != nil {
		return nil
	}
	op := &conv{window: win, transposed: transposed, act: s.Activation, bias: s.Bias, reuse: s.Reuse, needsGrad: n.needsGradients(nodes...)}
	result := tensor.Shape{win.batch, win.coarseH, win.coarseW, win.coarseC}
	if transposed {
		result = tensor.Shape{win.batch, win.fineH, win.fineW, win.fineC}
	}
	op.forwardOp = n.newForwardOp(label, name, result, nodes...)
	op.y = n.space.tensor(name+".out", result...)
	return n.apply(label, op, nodes...)
}

// conv computes y = act(x∗W + b), or the same with the transposed convolution.
type conv struct {
	forwardOp
	window
	transposed, bias bool
	reuse            bool
	act              Activation
	needsGrad        []bool // which inputs get gradients
	y                *tensor.Dense
}

// sizes returns the lengths of x, W and y.
func (c *conv) sizes() (x, w, y int) {
	x, y = c.batch*c.fineLen(), c.batch*c.coarseLen()
	if c.transposed {
		x, y = y, x
	}
	return x, c.taps() * c.coarseC, y
}

// Do computes the layer.
func (c *conv) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	if c.reuse {
		return c.y, nil
	}
	in := inputs{values: values}
	nx, nw, _ := c.sizes()
	x, w := in.at(0, nx), in.at(1, nw)
	var b []float32
	if c.bias {
		b = in.at(2, c.result[3])
	}
	if in.err != nil {
		return nil, c.errMismatch(in.err)
	}
	y := c.y.Data().([]float32)
	if c.transposed {
		c.convolveTransposed(y, x, w, c.net.space, c.biasAndActivationFunc(y, b))
	} else {
		c.convolve(y, x, w, c.net.space, c.biasAndActivationFunc(y, b))
	}
	return c.y, nil
}

// biasAndActivationFunc returns a function that adds the bias to pixels [lo, hi) of y and applies the activation, or nil if there is neither.
func (c *conv) biasAndActivationFunc(y, b []float32) func(lo, hi int) {
	if b == nil && c.act.kind == identity {
		return nil
	}
	channels := c.result[3]
	return func(lo, hi int) {
		block := y[lo*channels : hi*channels]
		if b != nil {
			for at := 0; at < len(block); at += channels {
				add(block[at:at+channels], b)
			}
		}
		c.act.apply(block)
	}
}

// DiffWRT says which inputs get gradients: neither data nor frozen weights.
func (c *conv) DiffWRT(int) []bool { return c.needsGrad }

// SymDiff adds the backward operation and the picks of the gradients that it does not return.
func (c *conv) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &convGrad{fwd: c}
	for i, part := range []struct {
		name string
		to   **tensor.Dense
	}{{".dx", &op.dx}, {".dw", &op.dw}, {".db", &op.db}} {
		if i < len(in) && c.needsGrad[i] {
			*part.to = c.tensor(part.name, in[i].Shape()...)
		}
	}
	op.results = []gradient{{"dx", op.dx}, {"dW", op.dw}, {"db", op.db}}[:len(in)]
	return c.addBackwardOp(op, op.results, grad, in[0], in[1], output)
}

// convGrad fills dx, dW and db, as far as they are wanted.
type convGrad struct {
	baseOp
	fwd        *conv
	dx, dw, db *tensor.Dense
	results    []gradient
}

// Do computes the gradients. dy is the fine grid of a transposed convolution, and the
// coarse grid of a convolution.
func (g *convGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	c, in := g.fwd, inputs{values: values}
	nx, nw, ny := c.sizes()
	dy := in.at(0, ny)
	x := in.at(1, nx)
	w := in.at(2, nw)
	y := in.at(3, ny)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dz := g.gradBeforeActivation(dy, y)
	dx, dw := elementsOrNil(g.dx), elementsOrNil(g.dw)
	if c.transposed {
		c.convolveAndWeightGrad(dx, dw, dz, x, w, c.net.space)
		return firstWantedGradient(g.results), nil
	}
	if dw != nil {
		c.weightGrad(dw, x, dz, c.net.space)
	}
	if dx != nil {
		c.convolveTransposed(dx, dz, w, c.net.space, nil)
	}
	return firstWantedGradient(g.results), nil
}

// elementsOrNil returns the elements of a tensor that may be nil.
func elementsOrNil(t *tensor.Dense) []float32 {
	if t == nil {
		return nil
	}
	return t.Data().([]float32)
}

// gradBeforeActivation returns dz, the gradient before the activation, and fills db with
// its sum over the pixels.
func (g *convGrad) gradBeforeActivation(dy, y []float32) []float32 {
	c := g.fwd
	if c.act.kind == identity && g.db == nil {
		return dy
	}
	channels, dz := c.result[3], dy
	rows := len(dy) / channels
	if c.act.kind != identity {
		// Scratch of one Do call, so all layers of the net share it.
		dz = c.net.space.floats("conv.dz", len(dy))
	}
	partial := c.net.space.floats("conv.partial", rowBlockCount(rows)*channels)
	eachBlock(rows, func(block, lo, hi int) {
		if c.act.kind != identity {
			at, end := lo*channels, hi*channels
			c.act.grad(dz[at:end], dy[at:end], y[at:end])
		}
		if g.db == nil {
			return
		}
		sum := partial[block*channels : (block+1)*channels]
		clear(sum)
		for r := lo; r < hi; r++ {
			add(sum, dz[r*channels:(r+1)*channels])
		}
	})
	if g.db != nil {
		sumBlocks(g.db.Data().([]float32), partial)
	}
	return dz
}
