package nn

import (
	"math"

	"gorgonia.org/gorgonia"
	"swath/trainer/nn/kernel"
)

// The gradient of a linear layer's weights is the product xᵀ·dz. For a wide layer and a small batch, it is much larger
// than its two factors. [Program.Train] then defers the product: the backward pass only keeps the factors, and Adam
// multiplies them block by block while it updates the weights. The gradient takes no memory, and no weight changes before
// all gradients are known to be finite.

// minDeferredWeights is the number of weights from which a layer's gradient is deferred. Smaller ones stay in the cache anyway.
var minDeferredWeights = 1 << 19

// factors are the two factors of a deferred gradient.
type factors struct{ x, dz []float32 }

// findDeferrable returns the backward operation that computes the whole gradient of w, if that can be deferred, or nil.
func (n *Net) findDeferrable(w *Trainable) *linearGrad {
	p, ok := w.grad.Op().(*pick) // not so if several layers share w
	if !ok || n.space.Device != nil {
		return nil
	}
	for from := n.graph.From(w.grad.ID()); from.Next(); {
		node := from.Node().(*gorgonia.Node)
		g, ok := node.Op().(*linearGrad)
		if !ok || g.dw != p.out {
			continue
		}
		if l := g.fwd; l.in*l.out >= minDeferredWeights && l.rows*(l.in+l.out) < l.in*l.out && n.isNeverOverwritten(g.dy) {
			return g
		}
	}
	return nil
}

// isNeverOverwritten reports whether the value of node stays unchanged until the end of a run. The operations of this package never
// overwrite an input, but Gorgonia's own may, such as the sum of two gradients.
func (n *Net) isNeverOverwritten(node *gorgonia.Node) bool {
	for to := n.graph.To(node.ID()); to.Next(); {
		if to.Node().(*gorgonia.Node).Op().OverwritesInput() >= 0 {
			return false
		}
	}
	return true
}

// setGradientDeferral sets whether the following runs defer the gradients that can be deferred.
func setGradientDeferral(weights []*Trainable, on bool) {
	for _, w := range weights {
		if w.deferrable != nil {
			w.deferrable.defers = on && w.sum == nil
		}
	}
}

// deferredGradOp returns the operation that holds the factors of the weight's gradient, or nil if the gradient is stored.
func (t *Trainable) deferredGradOp() *linearGrad {
	if t.deferrable == nil || t.deferrable.pendingFactors == nil {
		return nil
	}
	return t.deferrable
}

// computeDeferredGrad computes the gradient and stores it, if it was deferred.
func (t *Trainable) computeDeferredGrad() {
	if g := t.deferredGradOp(); g != nil {
		g.computeWeightGradient(*g.pendingFactors)
		g.pendingFactors = nil
	}
}

// isProductKnownFinite reports whether the product is known to be finite. By the Cauchy-Schwarz inequality, neither an element nor
// a partial sum exceeds the product of the factors' norms. The margin covers rounding.
func (f *factors) isProductKnownFinite() bool {
	return math.Sqrt(kernel.Dot(f.x, f.x)*kernel.Dot(f.dz, f.dz)) < math.MaxFloat32/4
}

// applyAdam updates the layer's weights w by the deferred gradient.
func (g *linearGrad) applyAdam(w, m, v []float32, constants [8]float32) {
	l, f := g.fwd, g.pendingFactors
	for _, c := range l.parts {
		kernel.AdamProduct(w[c.from:], m[c.from:], v[c.from:], l.out, l.in, c.to-c.from, l.rows/c.every,
			f.x, c.every*l.in, f.dz[c.from:], c.every*l.out, constants)
	}
}
