package nn

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// wideNet is an encoder layer whose weights are much larger than its batch, with every kind of linear layer.
type wideNet struct {
	params  *Params
	clock   *Clock
	program *Program
	x, loss *Tensor
	weights []*Trainable
}

func newWideNet(t *testing.T, threshold int) *wideNet {
	t.Helper()
	defer func(before int) { minDeferredWeights = before }(minDeferredWeights)
	minDeferredWeights = threshold
	const batch, tokens, dim = 2, 3, 32
	w := &wideNet{params: NewParams(1), clock: &Clock{Seed: 1}}
	n := NewNet(w.params, NewWorkspace(), w.clock)
	w.x = n.Input("x", batch*tokens, dim)
	labels := n.Labels("labels", batch)
	x := n.Linear(w.x, "embed", dim, Dropout(0.2))
	h := n.Linear(n.LayerNorm(x, "norm1"), "qkv", 3*dim, ClassColumns(dim, tokens))
	x = n.Linear(n.ClassAttention(h, "attention", tokens, 2), "projection", dim, Dropout(0.2), ClassResidual(x, tokens))
	h = n.Linear(n.LayerNorm(x, "norm2"), "mlp1", 40, GELU(), Dropout(0.2))
	x = n.Linear(h, "mlp2", dim, Dropout(0.2), Residual(x))
	x = n.Linear(x, "plain residual", dim, Residual(x)) // Gorgonia sums the gradient of x
	x = n.Linear(n.Linear(x, "shared", dim), "shared", dim)
	w.loss = n.CrossEntropy(n.Linear(x, "head", 4), labels, "loss")
	var err error
	if w.weights, err = n.Differentiate(w.loss); err != nil {
		t.Fatal(err)
	}
	if w.program, err = n.Compile(); err != nil {
		t.Fatal(err)
	}
	Normal(1)(w.program.InputBuffer(w.x), NewRand(2))
	return w
}

func (w *wideNet) step(t *testing.T, o Optimizer) (finite bool) {
	t.Helper()
	w.clock.Step++
	finite, err := w.program.Train(w.loss, w.weights, o)
	if err != nil {
		t.Fatal(err)
	}
	return finite
}

func (w *wideNet) deferred() (names []string) {
	for _, weight := range w.weights {
		if weight.deferredGradOp() != nil {
			names = append(names, strings.TrimSuffix(weight.Name(), ".weight"))
		}
	}
	return names
}

// TestDeferredGradientsTrainAlike also guards the memory of wide models: their gradients are never written.
func TestDeferredGradientsTrainAlike(t *testing.T) {
	stored, deferred := newWideNet(t, math.MaxInt), newWideNet(t, 200)
	a, b := NewAdam(1e-3), NewAdam(1e-3)
	for range 3 {
		if !stored.step(t, a) || !deferred.step(t, b) {
			t.Fatal("a step is not finite")
		}
	}
	if got, want := deferred.deferred(), []string{"embed", "qkv", "projection", "mlp1", "mlp2"}; !slices.Equal(got, want) {
		t.Errorf("deferred gradients: %v, want %v", got, want)
	}
	for i, w := range deferred.weights {
		if g := w.deferredGradOp(); g != nil && slices.ContainsFunc(elementsOrNil(g.dw), func(v float32) bool { return v != 0 }) {
			t.Errorf("the gradient of %s was stored", w.Name())
		}
		got, err := w.Grad()
		if err != nil {
			t.Fatal(err)
		}
		want, err := stored.weights[i].Grad()
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got, want) || !slices.Equal(w.Data(), stored.weights[i].Data()) {
			t.Errorf("%s or its gradient differs from the training with stored gradients", w.Name())
		}
	}
}

func TestOnlyAdamDefersGradients(t *testing.T) {
	w := newWideNet(t, 200)
	w.step(t, &SGD{LearningRate: 1e-3})
	if names := w.deferred(); names != nil {
		t.Errorf("SGD defers %v", names)
	}
	w.step(t, NewAdam(1e-3))
	if err := w.program.Run(); err != nil {
		t.Fatal(err)
	}
	if names := w.deferred(); names != nil {
		t.Errorf("Run defers %v", names)
	}
}

// TestDeferredOverflowChangesNoWeight has finite factors whose product is not finite.
func TestDeferredOverflowChangesNoWeight(t *testing.T) {
	defer func(before int) { minDeferredWeights = before }(minDeferredWeights)
	minDeferredWeights = 1
	params := NewParams(1)
	n := NewNet(params, NewWorkspace(), &Clock{})
	x := n.Input("x", 2, 16)
	h := n.Linear(x, "wide", 16, Weights(Zeros))
	loss := n.CrossEntropy(n.Linear(h, "head", 2, Weights(Normal(1e10))), n.Labels("labels", 2), "loss")
	weights, err := n.Differentiate(loss)
	if err != nil {
		t.Fatal(err)
	}
	p, err := n.Compile()
	if err != nil {
		t.Fatal(err)
	}
	copy(p.InputBuffer(x), slices.Repeat([]float32{1e35}, 32))
	if finite, err := p.Train(loss, weights, NewAdam(1)); finite || err != nil {
		t.Fatalf("finite is %t, error %v; want an overflow", finite, err)
	}
	if !IsFinite(weights[0].Data()) || slices.Max(weights[1].Data()) != 0 {
		t.Error("weights were updated")
	}
	if got := p.DescribeFirstNonFinite(); !strings.Contains(got, "dW of linear wide") {
		t.Errorf("the first tensor that is not finite is %q, want the gradient of the wide layer", got)
	}
}
