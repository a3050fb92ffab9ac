package nn

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"gorgonia.org/gorgonia"
	"swath/trainer/nn/kernel"
)

// FiniteGradients reports whether no gradient of the last run holds a NaN or an infinity. It is cheap enough for every
// step: one pass over the gradients of the weights. A NaN or an infinity anywhere in a net shows in the loss or in them.
func FiniteGradients(weights []*Trainable) (bool, error) {
	if d := deviceOf(weights); d != nil {
		return areGradientsFiniteOn(d, weights)
	}
	for _, w := range weights {
		if g := w.deferredGradOp(); g != nil && g.pendingFactors.isProductKnownFinite() {
			continue
		}
		g, err := w.Grad()
		if err != nil {
			return false, err
		}
		if !IsFinite(g) {
			return false, nil
		}
	}
	return true, nil
}

// DescribeFirstNonFinite names the first tensor of the last run, in the order of computation, that holds a NaN or an infinity;
// "" if there is none. It looks at everything, which takes about as long as a run: call it when something is wrong,
// and before another net computes in the same workspace.
func (p *Program) DescribeFirstNonFinite() string {
	n := p.net
	for _, w := range n.weights {
		w.computeDeferredGrad()
		_ = n.download(w.Data()) // it is too late for another error
		if !IsFinite(w.Data()) {
			return "weight " + w.Name() + " " + describeNonFinite(w.Data())
		}
	}
	// Inputs come first. An operation is made after the operations that compute its inputs. So the inputs of the first bad
	// result in this order are good.
	type result struct {
		label string
		made  uint64
		data  []float32
	}
	var results []result
	for _, node := range n.graph.AllNodes() {
		data := elements(n.value(node))
		_ = n.download(data)
		op, ours := node.Op().(interface{ origin() (string, uint64) })
		switch {
		case data == nil: // no float32 elements, as for labels
		case ours:
			label, made := op.origin()
			results = append(results, result{label, made, data})
		case node.Op() == nil:
			results = append(results, result{"input " + node.Name(), 0, data})
		}
	}
	slices.SortFunc(results, func(a, b result) int { return cmp.Compare(a.made, b.made) })
	for _, r := range results {
		if !IsFinite(r.data) {
			return r.label + " " + describeNonFinite(r.data)
		}
	}
	return ""
}

// origin describes an operation's result for a message, and says when the operation was made, as a number.
func (b *baseOp) origin() (label string, made uint64) {
	if of, backward := strings.CutSuffix(b.label, " backward"); backward {
		return "the gradient through " + of, b.id
	}
	return "the result of " + b.label, b.id
}

// origin of a pick names the gradient that it picks. The label of a pick is an operation's label and "d" with the weight.
func (p *pick) origin() (label string, made uint64) {
	at := max(strings.LastIndex(p.label, " "), 0)
	return "the gradient" + p.label[at:] + " of " + p.label[:at], p.id
}

// elements returns the float32 numbers of a value; nil if it has none.
func elements(v gorgonia.Value) []float32 {
	if v == nil {
		return nil
	}
	switch d := v.Data().(type) {
	case []float32:
		return d
	case float32:
		return []float32{d}
	}
	return nil
}

// IsFinite reports whether x holds neither NaN nor infinity. The sum of x shows it: a NaN or an infinity makes the sum NaN or
// infinite, and finite numbers cannot, because their sum in float64 does not overflow.
func IsFinite(x []float32) bool {
	sum := kernel.Sum(x)
	return !math.IsNaN(sum) && !math.IsInf(sum, 0)
}

// describeNonFinite says what is wrong with x: "has 3 NaN and 1 Inf among 640 elements, the first at 12".
func describeNonFinite(x []float32) string {
	nan := 0
	inf := 0
	first := -1
	for i, v := range x {
		switch f := float64(v); {
		case math.IsNaN(f):
			nan++
		case math.IsInf(f, 0):
			inf++
		default:
			continue
		}
		if first < 0 {
			first = i
		}
	}
	if len(x) == 1 {
		return fmt.Sprintf("is %v", x[0])
	}
	return fmt.Sprintf("has %d NaN and %d Inf among %d elements, the first at %d", nan, inf, len(x), first)
}
