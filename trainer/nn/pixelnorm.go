package nn

import (
	"math"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// pixelNormEpsilon keeps the normalisation of a zero vector finite; that of the paper.
const pixelNormEpsilon = 1e-8

// PixelNorm divides each row of x by the root of its mean square (Karras et al. 2018,
// section 4.2): what StyleGAN does to z before the mapping network.
func (n *Net) PixelNorm(x *Tensor, name string) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "pixel norm " + name
	rows, cols, err := matrixShape(x.node)
	if err != nil {
		return n.fail(label, err)
	}
	op := &pixelNorm{forwardOp: n.newForwardOp(label, name, x.node.Shape().Clone(), x.node), rows: rows, cols: cols, y: n.space.tensor(name+".out", rows, cols)}
	return n.apply(label, op, x.node)
}

type pixelNorm struct {
	forwardOp
	rows, cols int
	y          *tensor.Dense
}

// inverseRMS is 1/sqrt(mean(x²) + ε) of one row.
func (p *pixelNorm) inverseRMS(x []float32) float64 {
	return 1 / math.Sqrt(kernel.Dot(x, x)/float64(p.cols)+pixelNormEpsilon)
}

// Do normalises row by row.
func (p *pixelNorm) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x := in.at(0, p.rows*p.cols)
	if in.err != nil {
		return nil, p.errMismatch(in.err)
	}
	y := p.y.Data().([]float32)
	for at := 0; at < len(x); at += p.cols {
		row := x[at : at+p.cols]
		kernel.Scale(y[at:at+p.cols], float32(p.inverseRMS(row)), row)
	}
	return p.y, nil
}

// SymDiff adds the backward operation.
func (p *pixelNorm) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &pixelNormGrad{fwd: p, dx: p.tensor(".dx", p.rows, p.cols)}
	return p.addBackwardOp(op, []gradient{{"dx", op.dx}}, grad, in[0], output)
}

type pixelNormGrad struct {
	baseOp
	fwd *pixelNorm
	dx  *tensor.Dense
}

// Do computes, with s = 1/sqrt(mean(x²) + ε) and y = s·x, dx = s·(dy - y·mean(dy·y)).
func (g *pixelNormGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	p, in := g.fwd, inputs{values: values}
	n := p.rows * p.cols
	dy := in.at(0, n)
	x := in.at(1, n)
	y := in.at(2, n)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dx := g.dx.Data().([]float32)
	for at := 0; at < n; at += p.cols {
		end := at + p.cols
		s := p.inverseRMS(x[at:end])
		kernel.Scale(dx[at:end], float32(s), dy[at:end])
		kernel.Axpy(float32(-s*kernel.Dot(dy[at:end], y[at:end])/float64(p.cols)), y[at:end], dx[at:end])
	}
	return g.dx, nil
}
