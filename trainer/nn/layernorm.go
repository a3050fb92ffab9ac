package nn

import (
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// layerNormEpsilon keeps the normalisation of a constant row finite; PyTorch's default.
const layerNormEpsilon = 1e-5

// LayerNorm normalises each row of x to mean 0 and variance 1 and then scales and
// shifts each column: y = γ·(x-μ)/sqrt(σ²+ε) + β (Ba, Kiros and Hinton 2016). The
// weights are named name+".gamma" and name+".beta".
func (n *Net) LayerNorm(x *Tensor, name string) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "layer norm " + name
	rows, cols, err := matrixShape(x.node)
	if err != nil {
		return n.fail(label, err)
	}
	gamma, beta := n.weight(name+".gamma", Ones, cols), n.weight(name+".beta", Zeros, cols)
	if n.err != nil {
		return nil
	}
	op := &layerNorm{forwardOp: n.newForwardOp(label, name, tensor.Shape{rows, cols}, x.node, gamma, beta), rows: rows, cols: cols,
		mean: n.space.floats(name+".mean", rows), rstd: n.space.floats(name+".rstd", rows),
		y: n.space.tensor(name+".out", rows, cols)}
	y := n.apply(label, op, x.node, gamma, beta)
	if y != nil {
		n.norms = append(n.norms, norm{x: x.node, y: y.node, op: op})
	}
	return y
}

// norm is a layer normalisation of a net, by its nodes.
type norm struct {
	x, y *gorgonia.Node
	op   *layerNorm
}

// findResidualCarrier returns a layer normalisation of x that h is computed from, or nil. It can carry
// the gradient of a residual x that is added to a function of h. x feeds both the
// normalisation and the residual, so its gradient is a sum. The backward pass of the
// normalisation adds the residual's part on the way, where Gorgonia would add whole
// matrices in a pass of their own. The residual's gradient is known by then, because h is
// computed from the normalisation.
func (n *Net) findResidualCarrier(x, h *gorgonia.Node) *layerNorm {
	for _, candidate := range n.norms {
		if candidate.x == x && n.dependsOn(h, candidate.y) {
			return candidate.op
		}
	}
	return nil
}

// dependsOn reports whether y is computed from x, or is x.
func (n *Net) dependsOn(y, x *gorgonia.Node) bool {
	seen := map[int64]bool{}
	open := []int64{y.ID()}
	for len(open) > 0 {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if id == x.ID() {
			return true
		}
		if seen[id] {
			continue
		}
		seen[id] = true
		for inputs := n.graph.From(id); inputs.Next(); {
			open = append(open, inputs.Node().ID())
		}
	}
	return false
}

// residualGrad is the gradient of a residual that the backward pass of a normalisation of the
// same x adds to its own: row r belongs to row r·every of x.
type residualGrad struct {
	grad  *gorgonia.Node
	every int
}

// layerNorm keeps mean and 1/sqrt(σ²+ε) of each row for the backward pass.
type layerNorm struct {
	forwardOp
	rows, cols    int
	mean, rstd    []float32
	y             *tensor.Dense
	residualGrads []residualGrad // collected while the graph is differentiated
}

// Do normalises row by row.
func (l *layerNorm) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x := in.at(0, l.rows*l.cols)
	gamma := in.at(1, l.cols)
	beta := in.at(2, l.cols)
	if in.err != nil {
		return nil, l.errMismatch(in.err)
	}
	y := l.y.Data().([]float32)
	eachBlock(l.rows, func(_, lo, hi int) {
		for r := lo; r < hi; r++ {
			at, end := r*l.cols, (r+1)*l.cols
			l.mean[r], l.rstd[r] = kernel.Normalize(y[at:end], x[at:end], gamma, beta, layerNormEpsilon)
		}
	})
	return l.y, nil
}

// SymDiff adds the backward operation and the picks of the weights' gradients.
func (l *layerNorm) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	inputs := gorgonia.Nodes{grad, in[0], in[1], output}
	for _, c := range l.residualGrads {
		inputs = append(inputs, c.grad)
	}
	op := &layerNormGrad{fwd: l,
		dx:     l.tensor(".dx", l.rows, l.cols),
		dgamma: l.tensor(".dgamma", l.cols),
		dbeta:  l.tensor(".dbeta", l.cols)}
	return l.addBackwardOp(op, []gradient{{"dx", op.dx}, {"dγ", op.dgamma}, {"dβ", op.dbeta}}, inputs...)
}

// layerNormGrad computes dx and fills dγ and dβ. Its fourth input is the forward result,
// which only makes it run after the forward operation. The carried gradients follow.
type layerNormGrad struct {
	baseOp
	fwd               *layerNorm
	dx, dgamma, dbeta *tensor.Dense
}

// Do computes, with x̂ the normalised row and g = γ·dy,
// dx = (g - mean(g) - x̂·mean(g·x̂)) / sqrt(σ²+ε), dγ = Σ dy·x̂ and dβ = Σ dy. Then it adds
// the carried gradients to dx.
func (g *layerNormGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	l, in := g.fwd, inputs{values: values}
	dy := in.at(0, l.rows*l.cols)
	x := in.at(1, l.rows*l.cols)
	gamma := in.at(2, l.cols)
	residuals := make([][]float32, len(l.residualGrads))
	for i, c := range l.residualGrads {
		residuals[i] = in.at(4+i, l.rows/c.every*l.cols)
	}
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dx := g.dx.Data().([]float32)
	partialGamma := l.net.space.floats("layernorm.dgamma", rowBlockCount(l.rows)*l.cols)
	partialBeta := l.net.space.floats("layernorm.dbeta", rowBlockCount(l.rows)*l.cols)
	eachBlock(l.rows, func(block, lo, hi int) {
		dgamma := partialGamma[block*l.cols : (block+1)*l.cols]
		dbeta := partialBeta[block*l.cols : (block+1)*l.cols]
		clear(dgamma)
		clear(dbeta)
		for r := lo; r < hi; r++ {
			at, end := r*l.cols, (r+1)*l.cols
			kernel.NormalizeGrad(dx[at:end], x[at:end], dy[at:end], gamma, dgamma, dbeta, l.mean[r], l.rstd[r])
			for i, c := range l.residualGrads {
				if r%c.every == 0 {
					kernel.Add(dx[at:end], dx[at:end], residuals[i][r/c.every*l.cols:][:l.cols])
				}
			}
		}
	})
	sumBlocks(g.dgamma.Data().([]float32), partialGamma)
	sumBlocks(g.dbeta.Data().([]float32), partialBeta)
	return g.dx, nil
}
