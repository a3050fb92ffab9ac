package nn

import (
	"slices"

	"gorgonia.org/gorgonia"
)

// weightOf returns the node of a weight. A frozen operation gets the weight as a plain
// input, for which the net computes no gradient. That is how a generator is trained
// through a discriminator whose weights another net trains.
func (n *Net) weightOf(frozen bool, name string, init Init, shape ...int) *gorgonia.Node {
	if !frozen {
		return n.weight(name, init, shape...)
	}
	p, err := n.params.Get(name, init, shape...)
	if err != nil {
		n.fail("making a weight", err)
		return nil
	}
	return gorgonia.NodeFromAny(n.graph, p.value, gorgonia.WithName(name))
}

// needsGradients reports for each input of an operation whether it gets a gradient. Results of
// other operations and the net's own weights do. Data and frozen weights do not.
func (n *Net) needsGradients(inputs ...*gorgonia.Node) []bool {
	want := make([]bool, len(inputs))
	for i, x := range inputs {
		want[i] = x.Op() != nil || slices.ContainsFunc(n.weights, func(t *Trainable) bool { return t.node == x })
	}
	return want
}
