package nn

import (
	"fmt"
	"math"

	"gorgonia.org/gorgonia"
)

// Tensor stands for an input of a net, or for the result of one of its operations. The
// net's [Program] reads and writes its elements.
type Tensor struct{ node *gorgonia.Node }

// Program is a compiled net, to be run over and over.
type Program struct {
	net     *Net
	machine gorgonia.VM
}

// Compile compiles the net. No operation can be added afterwards.
func (n *Net) Compile() (*Program, error) {
	if n.err != nil {
		return nil, n.err
	}
	code, locations, err := gorgonia.Compile(n.graph)
	if err != nil {
		return nil, fmt.Errorf("compiling a graph: %w", err)
	}
	return &Program{net: n, machine: gorgonia.NewTapeMachine(n.graph, gorgonia.WithPrecompiled(code, locations))}, nil
}

// Run computes all results from the inputs and the weights as they are.
func (p *Program) Run() error {
	if d := p.net.space.Device; d != nil {
		return p.runOn(d)
	}
	p.machine.Reset()
	return p.machine.RunAll()
}

// Train runs the program and updates the weights by their gradients. If the loss or a gradient is not finite,
// the weights stay as they are. On a device, [Sequence.Train] is faster.
func (p *Program) Train(loss *Tensor, weights []*Trainable, o Optimizer) (finite bool, err error) {
	_, adam := o.(*Adam)
	setGradientDeferral(weights, adam)
	defer setGradientDeferral(weights, false)
	if err := p.Run(); err != nil {
		return false, err
	}
	l, err := p.Scalar(loss)
	if err != nil || math.IsNaN(l) || math.IsInf(l, 0) {
		return false, err
	}
	if finite, err = FiniteGradients(weights); err != nil || !finite {
		return false, err
	}
	return true, o.Step(weights)
}

// InputBuffer returns the elements of an input, for the caller to fill before the next run. They
// keep their values from run to run.
func (p *Program) InputBuffer(input *Tensor) []float32 { return input.node.Value().Data().([]float32) }

// LabelBuffer is [Program.InputBuffer] for an input that [Net.Labels] made.
func (p *Program) LabelBuffer(input *Tensor) []int32 { return input.node.Value().Data().([]int32) }

// CopyToInput copies a tensor of another net, as that net's last run left it, into an input. The copy serves the next run
// only. On a device, nothing goes through the CPU's memory.
func (p *Program) CopyToInput(input, from *Tensor, of *Program) {
	x, y := p.InputBuffer(input), of.net.value(from.node).Data().([]float32)
	if d := p.net.space.Device; d != nil {
		d.Launch("copy", elementGrid(len(x)), x, y, len(x))
		p.net.copiedInputs = append(p.net.copiedInputs, input.node)
		return
	}
	copy(x, y)
}

// Read returns the elements that a tensor had in the last run. They are valid until another
// net computes in the same workspace. If the download from a device fails, the next run
// returns the error.
func (p *Program) Read(t *Tensor) []float32 {
	x := p.net.value(t.node).Data().([]float32)
	_ = p.net.download(x) // the device keeps the error for the next run
	return x
}

// Scalar returns the number that a scalar, a loss for instance, had in the last run.
func (p *Program) Scalar(t *Tensor) (float64, error) {
	v := p.net.value(t.node)
	if v == nil {
		return 0, fmt.Errorf("%v has no value: run its net first", t.node)
	}
	if err := p.net.download(v.Data()); err != nil {
		return 0, err
	}
	x, err := scalar(v)
	return float64(x), err
}
