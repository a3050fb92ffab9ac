package nn

import (
	"gorgonia.org/gorgonia"
	"swath/trainer/nn/kernel"
)

// ClassAttention is [Net.Attention] for the first token of each image alone, the class
// token. The result is batch × dim. It needs all keys and values, but only the class
// token's queries. In a last layer, of which nothing else is read, it saves nearly all work.
func (n *Net) ClassAttention(qkv *Tensor, name string, tokens, heads int) *Tensor {
	a := n.newAttention("class attention "+name, name, qkv, tokens, 1, heads)
	if a == nil {
		return nil
	}
	return n.apply(a.label, &classAttention{a, a.floats(".p", a.batch*heads*tokens)}, qkv.node)
}

type classAttention struct {
	*attention
	p []float32 // the class token's probabilities, for each image and head a row over the tokens
}

// Do computes p = softmax(q·kᵀ/√d) and o = p·v for each image and head.
func (a *classAttention) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	qkv := in.at(0, a.batch*a.tokens*3*a.dim)
	if in.err != nil {
		return nil, a.errMismatch(in.err)
	}
	y := a.y.Data().([]float32)
	d, ld := a.dim/a.heads, 3*a.dim
	kernel.Parallel(a.batch*a.heads, a.heads, func(lo, hi int) {
		for i := lo; i < hi; i++ {
			p := a.p[i*a.tokens : (i+1)*a.tokens]
			from, o := i/a.heads*a.tokens*ld+i%a.heads*d, y[i*d:(i+1)*d]
			classTokenAttentionWeights(p, qkv[from:], a.dim, d)
			clear(o)
			for t, w := range p {
				v := from + t*ld + 2*a.dim
				addScaled(o, w, qkv[v:v+d])
			}
		}
	})
	return a.y, nil
}

// classTokenAttentionWeights sets p, an element for each token, to softmax(q·kᵀ/√d), where q, of d
// elements, is the beginning of qkv, and the keys are those of the same head.
func classTokenAttentionWeights(p, qkv []float32, dim, d int) {
	q, s := qkv[:d], scoreScale(d)
	for t := range p {
		k := t*3*dim + dim
		p[t] = s * dot(q, qkv[k:k+d])
	}
	kernel.Softmax(p, p, 1, len(p))
}

// SymDiff adds the backward operation.
func (a *classAttention) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &classAttentionGrad{a.newGrad(), a.p}
	return a.addBackwardOp(op, []gradient{{"dqkv", op.dqkv}}, grad, in[0], output)
}

type classAttentionGrad struct {
	*attentionGrad
	p []float32
}

// Do computes what attentionGrad does, for one query: dv = p·do, ds = p∘(do·vᵀ - do·o),
// dq = ds·k/√d, dk = ds·q/√d. The gradient of the other queries is zero.
func (g *classAttentionGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	a, in := g.fwd, inputs{values: values}
	dy := in.at(0, a.batch*a.dim)
	qkv := in.at(1, a.batch*a.tokens*3*a.dim)
	y := in.at(2, a.batch*a.dim)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dqkv := g.dqkv.Data().([]float32)
	d, ld := a.dim/a.heads, 3*a.dim
	s := scoreScale(d)
	kernel.Parallel(a.batch*a.heads, a.heads, func(lo, hi int) {
		for i := lo; i < hi; i++ {
			p, do := g.p[i*a.tokens:(i+1)*a.tokens], dy[i*d:(i+1)*d]
			from := i/a.heads*a.tokens*ld + i%a.heads*d
			sum := dot(do, y[i*d:(i+1)*d])
			q, dq := qkv[from:from+d], dqkv[from:from+d]
			clear(dq)
			for t, w := range p {
				at := from + t*ld
				if t > 0 {
					clear(dqkv[at : at+d])
				}
				k, v := at+a.dim, at+2*a.dim
				ds := s * w * (dot(do, qkv[v:v+d]) - sum)
				setScaled(dqkv[v:v+d], w, do)
				setScaled(dqkv[k:k+d], ds, q)
				addScaled(dq, ds, qkv[k:k+d])
			}
		}
	})
	return g.dqkv, nil
}

// setScaled sets y to a·x, and addScaled adds it, for short vectors.
func setScaled(y []float32, a float32, x []float32) {
	y = y[:len(x)]
	for i, v := range x {
		y[i] = a * v
	}
}

func addScaled(y []float32, a float32, x []float32) {
	y = y[:len(x)]
	for i, v := range x {
		y[i] += a * v
	}
}

// ClassAttentionMap returns how much the class token of one image attends to each of its
// tokens, itself first: the mean over the heads. qkv are the image's queries, keys and
// values as [Net.Attention] takes them, tokens × 3·dim.
func ClassAttentionMap(qkv []float32, tokens, heads int) []float32 {
	dim := len(qkv) / (3 * tokens)
	d := dim / heads
	mean, p := make([]float32, tokens), make([]float32, tokens)
	for h := range heads {
		classTokenAttentionWeights(p, qkv[h*d:], dim, d)
		addScaled(mean, 1/float32(heads), p)
	}
	return mean
}
