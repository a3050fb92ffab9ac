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
	a := n.newAttention("attention "+name, name, qkv, tokens, tokens, heads)
	if a == nil {
		return nil
	}
	return n.apply(a.label, a, qkv.node)
}

// newAttention returns nil after an error, which the net then has.
func (n *Net) newAttention(label, name string, qkv *Tensor, tokens, queries, heads int) *attention {
	if n.err != nil {
		return nil
	}
	rows, cols, err := matrixShape(qkv.node)
	switch {
	case err != nil:
	case tokens <= 0 || rows%tokens != 0:
		err = fmt.Errorf("%d rows are not a multiple of the %d tokens of an image", rows, tokens)
	case heads <= 0 || cols%(3*heads) != 0:
		err = fmt.Errorf("%d columns are not q, k and v of %d heads", cols, heads)
	}
	if err != nil {
		n.fail(label, err)
		return nil
	}
	batch, dim := rows/tokens, cols/3
	return &attention{forwardOp: n.newForwardOp(label, name, tensor.Shape{batch * queries, dim}, qkv.node),
		batch: batch, tokens: tokens, queries: queries, heads: heads, dim: dim,
		y: n.space.tensor(name+".out", batch*queries, dim)}
}

// attention has the queries of all tokens, or in a [classAttention] only those of the class tokens.
type attention struct {
	forwardOp
	batch, tokens, queries, heads, dim int
	y                                  *tensor.Dense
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
	op := a.newGrad()
	return a.addBackwardOp(op, []gradient{{"dqkv", op.dqkv}}, grad, in[0], output)
}

func (a *attention) newGrad() *attentionGrad {
	return &attentionGrad{fwd: a, dqkv: a.tensor(".dqkv", a.batch*a.tokens, 3*a.dim)}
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
