package nn

import "gorgonia.org/gorgonia"

// deviceAttention is attention on a device. Each product is over all heads of some images. The queries are those of all tokens, or
// only those of the class tokens.
type deviceAttention struct {
	space                              *Workspace
	batch, tokens, queries, heads, dim int
}

// maxScores is how many scores are kept at a time, unless a single image has more. maxBatch is how many
// matrices CUDA takes in one launch.
const (
	maxScores = 1 << 26
	maxBatch  = 1<<16 - 1
)

// eachPart calls f for parts of the batch, with its probabilities: queries × tokens for each head. They are softmax(q·kᵀ/√d).
func (h *deviceAttention) eachPart(d Recorder, qkv []float32, f func(image, images int, p matrices)) {
	scores := h.heads * h.queries * h.tokens
	for image, part := 0, max(1, min(maxScores/scores, maxBatch/h.heads)); image < h.batch; image += part {
		images := min(part, h.batch-image)
		p := matrices{x: h.space.floats("attention.p", images*scores), row: h.tokens, outer: scores, inner: h.queries * h.tokens}
		q, k := h.columns(qkv, image, 0), h.columns(qkv, image, 1)
		h.product(d, images, product{tb: true, m: h.queries, n: h.tokens, k: h.dim / h.heads, alpha: scoreScale(h.dim / h.heads), a: q, b: k, c: p})
		d.Launch("softmax", teamPerRowGrid(images*h.heads*h.queries), p.x, images*h.heads*h.queries, h.tokens)
		f(image, images, p)
	}
}

// columns are the queries (0), keys (1) or values (2) of each head, from an image on.
func (h *deviceAttention) columns(qkv []float32, image, which int) matrices {
	of := 3 * h.dim * h.tokens // elements of an image
	return matrices{x: qkv, at: image*of + which*h.dim, row: 3 * h.dim, outer: of, inner: h.dim / h.heads}
}

// results are the results of each head, from an image on.
func (h *deviceAttention) results(y []float32, image int) matrices {
	of := h.dim * h.queries
	return matrices{x: y, at: image * of, row: h.dim, outer: of, inner: h.dim / h.heads}
}

func (h *deviceAttention) product(d Recorder, images int, p product) {
	p.outer, p.inner = images, h.heads
	p.launch(d)
}

// forward computes o = p·v.
func (h *deviceAttention) forward(d Recorder, y, qkv []float32) {
	h.eachPart(d, qkv, func(image, images int, p matrices) {
		h.product(d, images, product{m: h.queries, n: h.dim / h.heads, k: h.tokens, alpha: 1, a: p, b: h.columns(qkv, image, 2), c: h.results(y, image)})
	})
}

// backward computes what attentionGrad does.
func (h *deviceAttention) backward(d Recorder, dqkv, dy, qkv []float32) {
	if h.queries < h.tokens { // the other queries have no gradient
		d.Launch("fill", elementGrid(len(dqkv)), dqkv, float32(0), len(dqkv))
	}
	size, scale := h.dim/h.heads, scoreScale(h.dim/h.heads)
	h.eachPart(d, qkv, func(image, images int, p matrices) {
		s := p
		s.x = h.space.floats("attention.dp", len(p.x))
		do := h.results(dy, image)
		h.product(d, images, product{ta: true, m: h.tokens, n: size, k: h.queries, alpha: 1, a: p, b: do, c: h.columns(dqkv, image, 2)})
		h.product(d, images, product{tb: true, m: h.queries, n: h.tokens, k: size, alpha: 1, a: do, b: h.columns(qkv, image, 2), c: s})
		d.Launch("softmax_dx", teamPerRowGrid(images*h.heads*h.queries), s.x, p.x, images*h.heads*h.queries, h.tokens)
		h.product(d, images, product{m: h.queries, n: size, k: h.tokens, alpha: scale, a: s, b: h.columns(qkv, image, 1), c: h.columns(dqkv, image, 0)})
		h.product(d, images, product{ta: true, m: h.tokens, n: size, k: h.queries, alpha: scale, a: s, b: h.columns(qkv, image, 0), c: h.columns(dqkv, image, 1)})
	})
}

func (a *attention) onDevice() *deviceAttention {
	return &deviceAttention{space: a.net.space, batch: a.batch, tokens: a.tokens, queries: a.tokens, heads: a.heads, dim: a.dim}
}

func (a *attention) launch(d Recorder, in *inputs) gorgonia.Value {
	a.onDevice().forward(d, a.y.Data().([]float32), in.at(0, a.batch*a.tokens*3*a.dim))
	return a.y
}

func (g *attentionGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	a, rows := g.fwd, g.fwd.batch*g.fwd.tokens
	a.onDevice().backward(d, g.dqkv.Data().([]float32), in.at(0, rows*a.dim), in.at(1, rows*3*a.dim))
	return g.dqkv
}

func (a *classAttention) onDevice() *deviceAttention {
	return &deviceAttention{space: a.net.space, batch: a.batch, tokens: a.tokens, queries: 1, heads: a.heads, dim: a.dim}
}

func (a *classAttention) launch(d Recorder, in *inputs) gorgonia.Value {
	a.onDevice().forward(d, a.y.Data().([]float32), in.at(0, a.batch*a.tokens*3*a.dim))
	return a.y
}

func (g *classAttentionGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	a := g.fwd
	a.onDevice().backward(d, g.dqkv.Data().([]float32), in.at(0, a.batch*a.dim), in.at(1, a.batch*a.tokens*3*a.dim))
	return g.dqkv
}
