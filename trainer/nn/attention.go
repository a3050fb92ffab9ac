package nn

import (
	"fmt"
	"math"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// Attention is multi-head scaled dot-product self-attention (Vaswani et al. 2017,
// equation 1) on packed queries, keys and values: qkv is (batch·tokens) × 3·dim,
// its columns q, k and v in this order and each divided among the heads. For each
// image and head, with d = dim/heads,
//
//	P = softmax(q·kᵀ/√d),  o = P·v
//
// and the result, (batch·tokens) × dim, has the heads' outputs side by side. The
// projections before and after it are [Net.Linear].
func (n *Net) Attention(qkv *Tensor, name string, tokens, heads int) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "attention " + name
	rows, cols, err := matrixShape(qkv.node)
	if err == nil {
		err = checkHeads(rows, cols, tokens, heads)
	}
	if err != nil {
		return n.fail(label, err)
	}
	op := &attention{forwardOp: n.newForwardOp(label, name, tensor.Shape{rows, cols / 3}, qkv.node),
		batch: rows / tokens, tokens: tokens, heads: heads, dim: cols / 3,
		y: n.space.tensor(name+".out", rows, cols/3)}
	return n.apply(label, op, qkv.node)
}

// checkHeads reports a matrix that cannot be the queries, keys and values of the given numbers of tokens and heads.
func checkHeads(rows, cols, tokens, heads int) error {
	switch {
	case tokens <= 0 || rows%tokens != 0:
		return fmt.Errorf("%d rows are not a multiple of the %d tokens of an image", rows, tokens)
	case heads <= 0 || cols%(3*heads) != 0:
		return fmt.Errorf("%d columns are not q, k and v of %d heads", cols, heads)
	}
	return nil
}

type attention struct {
	forwardOp
	batch, tokens, heads, dim int
	y                         *tensor.Dense
}

// scoreScale is what scores of d elements are multiplied by.
func scoreScale(d int) float32 { return float32(1 / math.Sqrt(float64(d))) }

// Do computes the attention of every head.
func (a *attention) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	qkv := in.at(0, a.batch*a.tokens*3*a.dim)
	if in.err != nil {
		return nil, a.errMismatch(in.err)
	}
	kernel.Attention(a.y.Data().([]float32), qkv, a.tokens, a.heads, a.dim/a.heads)
	return a.y, nil
}

// SymDiff adds the backward operation.
func (a *attention) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &attentionGrad{fwd: a, dqkv: a.tensor(".dqkv", a.batch*a.tokens, 3*a.dim)}
	return a.addBackwardOp(op, []gradient{{"dqkv", op.dqkv}}, grad, in[0], output)
}

type attentionGrad struct {
	baseOp
	fwd  *attention
	dqkv *tensor.Dense
}

// Do computes the gradient at qkv. Its last input is the forward result, which only makes it run after the forward
// operation.
func (g *attentionGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	a, in := g.fwd, inputs{values: values}
	rows := a.batch * a.tokens
	dy, qkv := in.at(0, rows*a.dim), in.at(1, rows*3*a.dim)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	kernel.AttentionGrad(g.dqkv.Data().([]float32), dy, qkv, a.tokens, a.heads, a.dim/a.heads)
	return g.dqkv, nil
}

// dot is Σ x·y for short vectors, in four sums: one would wait for its own last addition.
func dot(x, y []float32) float32 {
	y = y[:len(x)]
	var s0, s1, s2, s3 float32
	i := 0
	for ; i+4 <= len(x); i += 4 {
		a, b := x[i:i+4:i+4], y[i:i+4:i+4]
		s0 += a[0] * b[0]
		s1 += a[1] * b[1]
		s2 += a[2] * b[2]
		s3 += a[3] * b[3]
	}
	for ; i < len(x); i++ {
		s0 += x[i] * y[i]
	}
	return (s0 + s1) + (s2 + s3)
}
