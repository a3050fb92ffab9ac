package kernel

import (
	"fmt"
	"math"
)

// Attention is multi-head self-attention of a batch of images: for each image and head P = softmax(q·kᵀ/√width) over the
// keys, and y = P·v. A row of qkv has a token's queries, then its keys, then its values, each heads·width elements, head
// after head; a row of y has the outputs of the heads. Errors are those of [Gemm] and [Softmax].
func Attention(y, qkv []float32, tokens, heads, width int) {
	h := newHeads("Attention", len(y), len(qkv), tokens, heads, width)
	recordProductFLOPs(h.batch*heads*tokens, tokens, 2*width)
	attention := active.Load().attention
	h.eachHead(func(image, i int) {
		head, at := h.head(qkv, image, i), h.outputOffset(image, i)
		head.prefetch[0], head.prefetch[1] = h.prefetchRegion(qkv, image, i), h.prefetchRegion(y, image, i)
		attention(&head, y[at:], h.dim)
	})
}

// AttentionGrad sets dqkv to the gradient at qkv of [Attention], for the gradient dy at its result. It computes P again
// instead of keeping it. In a network of many tokens, P of all heads takes more memory than everything else together.
func AttentionGrad(dqkv, dy, qkv []float32, tokens, heads, width int) {
	checkSameLength("AttentionGrad", len(dqkv), len(qkv))
	h := newHeads("AttentionGrad", len(dy), len(qkv), tokens, heads, width)
	recordProductFLOPs(h.batch*heads*tokens, tokens, 4*width)
	grad := active.Load().attentionGrad
	h.eachHead(func(image, i int) {
		head, at := h.head(qkv, image, i), h.outputOffset(image, i)
		head.prefetch = [3][]float32{h.prefetchRegion(qkv, image, i), h.prefetchRegion(dy, image, i), h.prefetchRegion(dqkv, image, i)}
		q := h.queryOffset(image, i)
		grad(&head, dqkv[q:], dqkv[q+h.dim:], dqkv[q+2*h.dim:], dy[at:], h.dim)
	})
}

// heads are the attention heads of a batch of images.
type heads struct{ batch, tokens, heads, width, dim int }

func newHeads(name string, outputs, inputs, tokens, n, width int) heads {
	if tokens < 1 || n < 1 || width < 1 || outputs%(tokens*n*width) != 0 || inputs != 3*outputs {
		panic(fmt.Sprintf("kernel.%s: %d inputs and %d outputs for %d tokens and %d heads of %d", name, inputs, outputs, tokens, n, width))
	}
	return heads{outputs / (tokens * n * width), tokens, n, width, n * width}
}

// eachHead calls f for every head of every image. Heads of an image share cache lines, so one goroutine takes them all, unless
// there are few images.
func (h *heads) eachHead(f func(image, head int)) {
	grain := h.heads
	if h.batch < 4*Threads() {
		grain = 1
	}
	Parallel(h.batch*h.heads, grain, func(lo, hi int) {
		for i := lo; i < hi; i++ {
			f(i/h.heads, i%h.heads)
		}
	})
}

// queryOffset returns where the queries of a head begin in qkv, and outputOffset where its output does in y.
func (h *heads) queryOffset(image, head int) int  { return image*h.tokens*3*h.dim + head*h.width }
func (h *heads) outputOffset(image, head int) int { return image*h.tokens*h.dim + head*h.width }

// prefetchRegion returns the memory that a head prefetches, from the image that most likely comes next on its goroutine. Each head
// of an image prefetches another part.
func (h *heads) prefetchRegion(x []float32, image, head int) []float32 {
	size := len(x) / h.batch
	return x[min(image+Threads(), h.batch-1)*size+head*size/h.heads:]
}

// head is one head of one image. Kernels may prefetch the memory in prefetch.
type head struct {
	tokens, width int
	q, k, v       []float32 // a row for each token, ld apart
	ld            int
	scale         float32
	prefetch      [3][]float32
}

func (h *heads) head(qkv []float32, image, i int) head {
	q := h.queryOffset(image, i)
	return head{tokens: h.tokens, width: h.width, q: qkv[q:], k: qkv[q+h.dim:], v: qkv[q+2*h.dim:], ld: 3 * h.dim,
		scale: float32(1 / math.Sqrt(float64(h.width)))}
}

// The portable functions compute the formulas as they are written, with general products.

// headProduct is [GemmSerial] for the products of a head, which Attention and AttentionGrad have already counted.
func headProduct(transA, transB bool, m, n, k int, alpha float32, a []float32, lda int, b []float32, ldb int, c []float32, ldc int) {
	active.Load().gemm(product{transA, transB, m, n, k, alpha, a, lda, b, ldb, 0, c, ldc, nil}, 1)
}

func attentionPortable(h *head, y []float32, ldy int) {
	buf := getScratch(h.tokens * h.tokens)
	defer buf.put()
	p := buf.x[:h.tokens*h.tokens]
	h.probabilities(p)
	headProduct(false, false, h.tokens, h.width, h.tokens, 1, p, h.tokens, h.v, h.ld, y, ldy)
}

// probabilities sets p, tokens × tokens, to softmax(scale·q·kᵀ).
func (h *head) probabilities(p []float32) {
	headProduct(false, true, h.tokens, h.tokens, h.width, h.scale, h.q, h.ld, h.k, h.ld, p, h.tokens)
	Softmax(p, p, h.tokens, h.tokens)
}

// attentionGradPortable computes dv = Pᵀ·dy, dP = dy·vᵀ, dS = P∘(dP - rowsum(P∘dP)), dq = scale·dS·k and dk = scale·dSᵀ·q.
func attentionGradPortable(h *head, dq, dk, dv, dy []float32, ldy int) {
	t, d := h.tokens, h.width
	buf := getScratch(2 * t * t)
	defer buf.put()
	p, s := buf.x[:t*t], buf.x[t*t:2*t*t]
	h.probabilities(p)
	headProduct(true, false, t, d, t, 1, p, t, dy, ldy, dv, h.ld)
	headProduct(false, true, t, t, d, 1, dy, ldy, h.v, h.ld, s, t)
	SoftmaxGrad(s, p, t, t)
	headProduct(false, false, t, d, t, h.scale, s, t, h.k, h.ld, dq, h.ld)
	headProduct(true, false, t, d, t, h.scale, s, t, h.q, h.ld, dk, h.ld)
}
