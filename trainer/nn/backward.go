package nn

import (
	"errors"
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// gradient is one result of a backward operation, with its name for messages: "dW". Its
// tensor is nil where the gradient is not wanted.
type gradient struct {
	name string
	out  *tensor.Dense
}

// backwardOp is an operation that embeds a baseOp.
type backwardOp interface {
	gorgonia.Op
	base() *baseOp
}

// addBackwardOp adds the backward operation on the given inputs.
// results has a gradient for each input of the forward operation. The backward
// operation returns the first gradient that is wanted, and picks return the others.
func (f *forwardOp) addBackwardOp(op backwardOp, results []gradient, inputs ...*gorgonia.Node) (gorgonia.Nodes, error) {
	b := op.base()
	grads := make(gorgonia.Nodes, len(results))
	var node *gorgonia.Node
	var errs []error
	for i, r := range results {
		var err error
		switch {
		case r.out == nil:
			continue
		case node == nil:
			*b = f.net.newBaseOp(f.label+" backward", r.out.Shape().Clone(), inputs...)
			if node, err = gorgonia.ApplyOp(op, inputs...); err != nil {
				return nil, fmt.Errorf("%s: %w", b.label, err)
			}
			grads[i] = node
		default:
			if grads[i], err = f.net.pick(f.label+" "+r.name, node, r.out); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", b.label, err))
			}
		}
	}
	return grads, errors.Join(errs...)
}

// firstWantedGradient returns the first gradient that is wanted: what a backward operation returns.
func firstWantedGradient(results []gradient) *tensor.Dense {
	for _, r := range results {
		if r.out != nil {
			return r.out
		}
	}
	return nil
}
