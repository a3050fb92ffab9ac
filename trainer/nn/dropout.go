package nn

import (
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// DropOut drops each element of x with probability p and scales the rest by
// 1/(1-p). In a net for evaluation, or with p = 0, it is x itself. Where it follows a
// linear layer, the option [Dropout] does the same in the layer's own pass.
func (n *Net) DropOut(x *Tensor, name string, p float64) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "dropout " + name
	rows, cols, err := matrixShape(x.node)
	if err != nil {
		return n.fail(label, err)
	}
	op := &dropout{forwardOp: n.newForwardOp(label, name, tensor.Shape{rows, cols}, x.node), rows: rows, cols: cols}
	if op.mask, err = n.newMask(op.id, p); err != nil {
		return n.fail(label, err)
	}
	if op.mask == nil {
		return x
	}
	op.y = n.space.tensor(name+".out", rows, cols)
	return n.apply(label, op, x.node)
}

// dropout is both passes: the backward pass applies the same mask to the gradient.
type dropout struct {
	forwardOp
	rows, cols int
	mask       *mask
	y          *tensor.Dense
}

// Do applies the mask to its first input.
func (d *dropout) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x := in.at(0, d.rows*d.cols)
	if in.err != nil {
		return nil, d.errMismatch(in.err)
	}
	y := d.y.Data().([]float32)
	eachBlock(d.rows, func(_, lo, hi int) {
		for r := lo; r < hi; r++ {
			d.mask.applyToRow(y[r*d.cols:(r+1)*d.cols], x[r*d.cols:(r+1)*d.cols], r)
		}
	})
	return d.y, nil
}

// SymDiff adds an operation that applies the same mask to the gradient.
func (d *dropout) SymDiff(_ gorgonia.Nodes, _, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &dropout{forwardOp: forwardOp{net: d.net, name: d.name + ".dx"}, rows: d.rows, cols: d.cols, mask: d.mask, y: d.tensor(".dx", d.rows, d.cols)}
	return d.addBackwardOp(op, []gradient{{"dx", op.y}}, grad)
}
