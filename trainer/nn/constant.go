package nn

import (
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// Constant is a learned image, the same for every image of a batch: StyleGAN's input
// of the synthesis network (Karras, Laine and Aila 2019, section 3.2). The result is
// batch × size × size × channels; the weight, name+".constant", is drawn from the standard normal
// distribution, as in StyleGAN2. A uniform image would give the first styles no spatial pattern to select from.
func (n *Net) Constant(name string, batch, size, channels int) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "constant " + name
	w := n.weight(name+".constant", Normal(1), size, size, channels)
	if n.err != nil {
		return nil
	}
	result := tensor.Shape{batch, size, size, channels}
	op := &constant{forwardOp: n.newForwardOp(label, name, result, w), batch: batch, image: size * size * channels, y: n.space.tensor(name+".out", result...)}
	return n.apply(label, op, w)
}

type constant struct {
	forwardOp
	batch, image int // number of images, and elements of an image
	y            *tensor.Dense
}

// Do copies the image to each place of the batch.
func (o *constant) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	w := in.at(0, o.image)
	if in.err != nil {
		return nil, o.errMismatch(in.err)
	}
	y := o.y.Data().([]float32)
	for i := range o.batch {
		copy(y[i*o.image:], w)
	}
	return o.y, nil
}

// SymDiff adds the backward operation.
func (o *constant) SymDiff(in gorgonia.Nodes, _, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &constantGrad{fwd: o, dw: o.tensor(".dconstant", in[0].Shape()...)}
	return o.addBackwardOp(op, []gradient{{"dconstant", op.dw}}, grad)
}

type constantGrad struct {
	baseOp
	fwd *constant
	dw  *tensor.Dense
}

// Do sums the gradient over the batch.
func (g *constantGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	o, in := g.fwd, inputs{values: values}
	dy := in.at(0, o.batch*o.image)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dw := g.dw.Data().([]float32)
	kernel.Parallel(o.image, 1024, func(lo, hi int) {
		clear(dw[lo:hi])
		for i := range o.batch {
			kernel.Add(dw[lo:hi], dw[lo:hi], dy[i*o.image+lo:i*o.image+hi])
		}
	})
	return g.dw, nil
}
