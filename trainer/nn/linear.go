package nn

import (
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// LinearOption adds an operation that often follows a linear layer. Done together with the
// layer, row by row, it costs less than in a pass of its own.
type LinearOption func(*linearConfig)

type linearConfig struct {
	gelu           bool
	dropout        float64
	residual       *Tensor
	residualStride int // row r of the result gets row r·residualStride of the residual
	init           Init
	class          columns
}

// GELU applies the Gaussian error linear unit x·Φ(x) (Hendrycks and Gimpel 2016), exactly.
func GELU() LinearOption { return func(c *linearConfig) { c.gelu = true } }

// Dropout drops an element of the result with probability p, after the activation.
func Dropout(p float64) LinearOption { return func(c *linearConfig) { c.dropout = p } }

// Residual adds x, which has the result's shape, after everything else.
func Residual(x *Tensor) LinearOption {
	return func(c *linearConfig) { c.residual, c.residualStride = x, 1 }
}

// ClassResidual adds the first token of each image of x after everything else. x has
// tokens rows for each row of the result.
func ClassResidual(x *Tensor, tokens int) LinearOption {
	return func(c *linearConfig) { c.residual, c.residualStride = x, tokens }
}

// ClassColumns computes the first cols columns of the result only for the first token of
// each image. In the rows of other tokens these columns are undefined, must not be read,
// and have no gradient. It cannot be combined with activation, dropout or residual.
func ClassColumns(cols, tokens int) LinearOption {
	return func(c *linearConfig) { c.class = columns{0, cols, tokens} }
}

// Weights sets how the weight matrix is initialised; [XavierUniform] by default. The bias starts at 0.
func Weights(init Init) LinearOption { return func(c *linearConfig) { c.init = init } }

// Linear returns x·W + b for x of rows × in, W of in × out and b of out, followed
// by what the options say, always in the order activation, dropout, residual. The
// weights are named name+".weight" and name+".bias".
func (n *Net) Linear(x *Tensor, name string, out int, options ...LinearOption) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "linear " + name
	rows, in, err := matrixShape(x.node)
	if err != nil {
		return n.fail(label, err)
	}
	if out <= 0 {
		return n.fail(label, fmt.Errorf("%d outputs, want at least 1", out))
	}
	config := linearConfig{init: XavierUniform(in, out)}
	for _, o := range options {
		o(&config)
	}
	w := n.weight(name+".weight", config.init, in, out)
	b := n.weight(name+".bias", Zeros, out)
	if n.err != nil {
		return nil
	}
	parts := []columns{{0, out, 1}}
	if classColumns := config.class; classColumns.every > 0 {
		if classColumns.to <= 0 || classColumns.to >= out || rows%classColumns.every != 0 || config.gelu || config.dropout > 0 || config.residual != nil {
			return n.fail(label, fmt.Errorf("cannot compute %d of %d columns for class tokens only: %d rows must be whole images of %d tokens, some columns must remain, and activation, dropout and residual are not allowed", classColumns.to, out, rows, classColumns.every))
		}
		parts = []columns{{classColumns.to, out, 1}, classColumns}
	}
	inputs := gorgonia.Nodes{x.node, w, b}
	var carrier *layerNorm
	if config.residual != nil {
		if s := config.residual.node.Shape(); len(s) != 2 || s[0] != rows*config.residualStride || s[1] != out {
			return n.fail(label, fmt.Errorf("residual has shape %v, want (%d, %d)", s, rows*config.residualStride, out))
		}
		carrier = n.findResidualCarrier(config.residual.node, x.node)
		if carrier == nil && config.residualStride > 1 {
			config.residual, config.residualStride = n.ClassToken(config.residual, name+".residual", config.residualStride), 1
			if n.err != nil {
				return nil
			}
		}
		inputs = append(inputs, config.residual.node)
	}

	op := &linear{forwardOp: n.newForwardOp(label, name, tensor.Shape{rows, out}, inputs...), rows: rows, in: in, out: out,
		gelu: config.gelu, residualStride: config.residualStride, parts: parts, carrier: carrier, y: n.space.tensor(name+".out", rows, out)}
	if op.mask, err = n.newMask(op.id, config.dropout); err != nil {
		return n.fail(label, err)
	}
	op.z = op.y.Data().([]float32)
	if config.gelu {
		op.z = n.space.floats(name+".z", rows*out)
	}
	return n.apply(label, op, inputs...)
}

// columns are the columns [from, to) of a matrix, in every row whose number is a multiple of every.
type columns struct{ from, to, every int }

// linear computes y = mask(gelu(x·W + b)) + residual.
type linear struct {
	forwardOp
	rows, in, out  int
	gelu           bool
	residualStride int        // row r of the result gets row r·residualStride of the residual; 0 without a residual
	parts          []columns  // what is computed; the first part is in every row and reaches to the last column
	carrier        *layerNorm // adds the residual's gradient to its own; nil if the residual gets a gradient as other inputs do
	mask           *mask
	z              []float32 // x·W + b, then the activation's derivative there, then dz; without an activation it is y itself
	y              *tensor.Dense
}

// Do computes the matrix product, and then the options on each of its rows.
func (l *linear) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x := in.at(0, l.rows*l.in)
	w := in.at(1, l.in*l.out)
	b := in.at(2, l.out)
	var residual []float32
	if l.residualStride > 0 {
		residual = in.at(3, l.rows*l.residualStride*l.out)
	}
	if in.err != nil {
		return nil, l.errMismatch(in.err)
	}
	z, y := l.z, l.y.Data().([]float32)
	finishRows := func(lo, hi int) {
		for r := lo; r < hi; r++ {
			zr, yr := z[r*l.out:(r+1)*l.out], y[r*l.out:(r+1)*l.out]
			if l.gelu { // with an activation every column is computed
				kernel.BiasGELU(yr, zr, b)
			} else {
				first := l.firstComputedColumn(r)
				kernel.Add(zr[first:], zr[first:], b[first:])
			}
			if l.mask != nil {
				l.mask.applyToRow(yr, yr, r)
			}
			if l.residualStride > 0 {
				kernel.Add(yr, yr, residual[r*l.residualStride*l.out:][:l.out])
			}
		}
	}
	for i := len(l.parts) - 1; i >= 0; i-- { // the first part comes last: it completes each row, which finishRows needs
		part, done := l.parts[i], finishRows
		if i > 0 {
			done = nil
		}
		kernel.GemmThen(false, false, l.rows/part.every, part.to-part.from, l.in, 1, x, part.every*l.in, w[part.from:], l.out, 0, z[part.from:], part.every*l.out, done)
	}
	return l.y, nil
}

// firstComputedColumn is the first column that is computed in row r.
func (l *linear) firstComputedColumn(r int) int {
	if from := l.parts[0].from; from > 0 && r%l.parts[1].every != 0 {
		return from
	}
	return 0
}

// DiffWRT says that the layer is differentiable with regard to all inputs, except for a
// residual whose gradient the carrier adds.
func (l *linear) DiffWRT(n int) []bool {
	d := l.forwardOp.DiffWRT(n)
	if l.carrier != nil {
		d[3] = false
	}
	return d
}

// SymDiff adds the backward operation and the picks of the weights' gradients.
// The gradient of a residual is the incoming one, unchanged.
func (l *linear) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &linearGrad{fwd: l, dy: grad,
		dx: l.tensor(".dx", l.rows, l.in),
		dw: l.tensor(".dw", l.in, l.out),
		db: l.tensor(".db", l.out)}
	grads, err := l.addBackwardOp(op, []gradient{{"dx", op.dx}, {"dW", op.dw}, {"db", op.db}}, grad, in[0], in[1], output)
	if err != nil {
		return nil, err
	}
	switch {
	case l.carrier != nil:
		l.carrier.residualGrads = append(l.carrier.residualGrads, residualGrad{grad, l.residualStride})
		grads = append(grads, nil)
	case l.residualStride > 0:
		grads = append(grads, grad)
	}
	return grads, nil
}

// linearGrad computes dx, and fills dw and db. It reads the activation's derivative from the
// forward operation's own memory. Its last input is the forward result, which only makes it
// run after the forward operation.
type linearGrad struct {
	baseOp
	fwd        *linear
	dy         *gorgonia.Node
	dx, dw, db *tensor.Dense

	// If defers is set, Do leaves the factors of dw in pendingFactors instead of computing it. See deferredgradient.go.
	defers         bool
	pendingFactors *factors
}

// Do computes dz, the gradient at x·W + b, then dW = xᵀ·dz, db = Σ dz, dx = dz·Wᵀ.
func (g *linearGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	l, in := g.fwd, inputs{values: values}
	dy := in.at(0, l.rows*l.out)
	x := in.at(1, l.rows*l.in)
	w := in.at(2, l.in*l.out)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dz := dy
	switch {
	case l.gelu: // nothing reads the derivative afterward
		dz = l.z
	case l.mask != nil && g.defers:
		dz = l.floats(".dz", l.rows*l.out)
	case l.mask != nil:
		// Scratch of one Do call, so all layers of the net share it.
		dz = l.net.space.floats("linear.dz", l.rows*l.out)
	}
	partial := l.net.space.floats("linear.partial", rowBlockCount(l.rows)*l.out)
	eachBlock(l.rows, func(block, lo, hi int) {
		sum := partial[block*l.out : (block+1)*l.out]
		clear(sum)
		for r := lo; r < hi; r++ {
			zr, from := dz[r*l.out:(r+1)*l.out], dy[r*l.out:(r+1)*l.out]
			if l.gelu {
				kernel.Mul(zr, from, zr)
				from = zr
			}
			if l.mask != nil {
				l.mask.applyToRow(zr, from, r)
			}
			first := l.firstComputedColumn(r)
			kernel.Add(sum[first:], sum[first:], zr[first:])
		}
	})
	sumBlocks(g.db.Data().([]float32), partial)
	g.pendingFactors = nil
	if g.defers {
		g.pendingFactors = &factors{x, dz}
	} else {
		g.computeWeightGradient(factors{x, dz})
	}
	dx := g.dx.Data().([]float32)
	for i, c := range l.parts {
		n, beta := c.to-c.from, float32(min(i, 1)) // all but the first part add to dx
		kernel.Gemm(false, true, l.rows/c.every, l.in, n, 1, dz[c.from:], c.every*l.out, w[c.from:], l.out, beta, dx, c.every*l.in)
	}
	return g.dx, nil
}

// computeWeightGradient sets dw to xᵀ·dz.
func (g *linearGrad) computeWeightGradient(f factors) {
	l, dw := g.fwd, g.dw.Data().([]float32)
	for _, c := range l.parts {
		kernel.Gemm(true, false, l.in, c.to-c.from, l.rows/c.every, 1, f.x, c.every*l.in, f.dz[c.from:], c.every*l.out, 0, dw[c.from:], l.out)
	}
}
