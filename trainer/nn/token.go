package nn

import (
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// ClassToken reads the first token of each image: from x of (batch·tokens) × dim
// it returns batch × dim.
func (n *Net) ClassToken(x *Tensor, name string, tokens int) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "class token " + name
	rows, dim, err := matrixShape(x.node)
	if err != nil {
		return n.fail(label, err)
	}
	if tokens <= 0 || rows%tokens != 0 {
		return n.fail(label, fmt.Errorf("%d rows are not a multiple of the %d tokens of an image", rows, tokens))
	}
	batch := rows / tokens
	op := &classToken{forwardOp: n.newForwardOp(label, name, tensor.Shape{batch, dim}, x.node), batch: batch, tokens: tokens, dim: dim,
		y: n.space.tensor(name+".out", batch, dim)}
	return n.apply(label, op, x.node)
}

type classToken struct {
	forwardOp
	batch, tokens, dim int
	y                  *tensor.Dense
}

// Do copies a row of each image.
func (c *classToken) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x := in.at(0, c.batch*c.tokens*c.dim)
	if in.err != nil {
		return nil, c.errMismatch(in.err)
	}
	y := c.y.Data().([]float32)
	for i := range c.batch {
		copy(y[i*c.dim:(i+1)*c.dim], x[i*c.tokens*c.dim:])
	}
	return c.y, nil
}

// SymDiff adds the operation that puts the gradient back into the first rows.
func (c *classToken) SymDiff(_ gorgonia.Nodes, _, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &classTokenGrad{fwd: c, dx: c.tensor(".dx", c.batch*c.tokens, c.dim)}
	return c.addBackwardOp(op, []gradient{{"dx", op.dx}}, grad)
}

type classTokenGrad struct {
	baseOp
	fwd *classToken
	dx  *tensor.Dense
}

// Do writes the gradient of the class tokens, and zeros for all other tokens. The
// zeros are written each time, because Gorgonia may add other gradients to the tensor.
func (g *classTokenGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	c, in := g.fwd, inputs{values: values}
	dy := in.at(0, c.batch*c.dim)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dx := g.dx.Data().([]float32)
	image := c.tokens * c.dim
	kernel.Parallel(c.batch, 8, func(lo, hi int) {
		for i := lo; i < hi; i++ {
			n := copy(dx[i*image:(i+1)*image], dy[i*c.dim:(i+1)*c.dim])
			clear(dx[i*image+n : (i+1)*image])
		}
	})
	return g.dx, nil
}
