package nn

import (
	"fmt"
	"slices"

	"gorgonia.org/gorgonia"
)

// Sequence is a step that a device computes as one recording, while the CPU prepares the next: runs of nets and updates of
// weights. The function that [Sequence.Start] gets describes them with the other methods, and with [Trainable.Accumulate].
//
// Without a device, each method computes at once. Only Fill, CheckFinite and Update need a device.
type Sequence struct {
	device Device // nil: the CPU computes

	uploads  []func() (any, error) // each returns memory that the CPU writes for each step
	clocks   []*Clock              // whose keys are among the uploads
	provided []*gorgonia.Node      // inputs that are among the uploads, or that the step sets itself

	// nonFinite is 1 once a check has failed. It is never reset, because the next step may have started before the CPU
	// learns of the failure, and must not update any weight either.
	nonFinite []float32
	snapshots [][]float32
}

// NewSequence returns a sequence on a device; nil means the CPU.
func NewSequence(d Device) *Sequence {
	return &Sequence{device: d, nonFinite: make([]float32, 1)}
}

// Start starts the step, after which the inputs of its nets may be filled for the next one. wait returns the step's snapshots,
// in the order in which they were taken, or the error of starting it. With a device, describe is called the first time only.
func (s *Sequence) Start(describe func() error) (wait func() (snapshots [][]float32, err error)) {
	if s.device == nil {
		s.snapshots = nil
		err := describe()
		snapshots := s.snapshots
		return func() ([][]float32, error) { return snapshots, err }
	}
	err := s.upload(s.uploads...)
	if err == nil {
		err = s.device.Run(s, describe)
	}
	if err != nil {
		return func() ([][]float32, error) { return nil, err }
	}
	return s.device.Fetch(s.snapshots...)
}

func (s *Sequence) upload(sources ...func() (any, error)) (err error) {
	memory := make([]any, len(sources))
	for i, source := range sources {
		if memory[i], err = source(); err != nil {
			return err
		}
	}
	return s.device.Upload(memory...)
}

// uploadBeforeEachStep uploads what the sources return before each step. It does so now for this step, which is computed after it is recorded.
func (s *Sequence) uploadBeforeEachStep(sources ...func() (any, error)) error {
	s.uploads = append(s.uploads, sources...)
	return s.upload(sources...)
}

// Run runs a net. Its inputs are those written before the step, unless the sequence has set them.
func (s *Sequence) Run(p *Program) error {
	if s.device == nil {
		return p.Run()
	}
	var sources []func() (any, error)
	for _, x := range p.net.inputs {
		if !slices.Contains(s.provided, x) {
			s.provided = append(s.provided, x)
			sources = append(sources, func() (any, error) { return x.Value().Data(), nil })
		}
	}
	if clock := p.net.clock; clock != nil && !slices.Contains(s.clocks, clock) {
		s.clocks = append(s.clocks, clock)
		sources = append(sources, func() (any, error) { return clock.deviceRandomKey(), nil })
	}
	if err := s.uploadBeforeEachStep(sources...); err != nil {
		return err
	}
	return p.net.launchAll(s.device)
}

// Train is [Program.Train] as a part of the step. [Sequence.SnapshotChecks] tells whether the weights were updated.
func (s *Sequence) Train(p *Program, loss *Tensor, weights []*Trainable, o Optimizer) error {
	if s.device == nil {
		finite, err := p.Train(loss, weights, o)
		s.nonFinite[0] = 0
		if !finite {
			s.nonFinite[0] = 1
		}
		return err
	}
	if err := s.Run(p); err != nil {
		return err
	}
	if err := s.CheckFinite(p, loss, weights); err != nil {
		return err
	}
	return s.Update(o, weights)
}

// Fill sets all elements of an input.
func (s *Sequence) Fill(p *Program, input *Tensor, v float32) {
	x := p.InputBuffer(input)
	s.provided = append(s.provided, input.node)
	s.device.Launch("fill", elementGrid(len(x)), x, v, len(x))
}

// CopyToInput copies a tensor of another net, as it is at this point of the step, into an input. If the tensor has several
// rows for each row of the input, such as the tokens of an image, the first of them is copied.
func (s *Sequence) CopyToInput(p *Program, input, from *Tensor, of *Program) {
	x, y := p.InputBuffer(input), elements(of.net.value(from.node))
	rows, every := input.node.Shape()[0], len(y)/len(x)
	cols := len(x) / rows
	if s.device == nil {
		for r := range rows {
			copy(x[r*cols:(r+1)*cols], y[r*every*cols:])
		}
		return
	}
	s.provided = append(s.provided, input.node)
	s.device.Launch("copy_rows", matrixGrid(rows, cols), x, y, 1, every, cols)
}

// Snapshot adds to the step's results the elements that tensors have at this point of the step.
func (s *Sequence) Snapshot(p *Program, tensors ...*Tensor) {
	for _, t := range tensors {
		s.snapshot(elements(p.net.value(t.node)))
	}
}

// SnapshotChecks adds to the step's results one element, which is 0 if all checks up to this point have passed.
func (s *Sequence) SnapshotChecks() { s.snapshot(s.nonFinite) }

func (s *Sequence) snapshot(x []float32) {
	y := slices.Clone(x)
	if s.device != nil {
		s.device.Launch("copy", elementGrid(len(x)), y, x, len(x))
	}
	s.snapshots = append(s.snapshots, y)
}

// CheckFinite checks that a loss of the last run and its gradients are finite. If they are not, no later update changes
// anything, in this step or another.
func (s *Sequence) CheckFinite(p *Program, loss *Tensor, weights []*Trainable) error {
	s.device.Launch("find_bad", elementGrid(1), s.nonFinite, p.net.value(loss.node).Data(), 1)
	return flagNonFiniteGradients(s.device, s.nonFinite, weights)
}

// Update updates the weights by their gradients, unless a check has failed.
func (s *Sequence) Update(o Optimizer, weights []*Trainable) error {
	u, ok := o.(updater)
	if !ok {
		return fmt.Errorf("devices have no kernel for optimizer %T", o)
	}
	if err := s.uploadBeforeEachStep(func() (any, error) { return u.beginStep(weights) }); err != nil {
		return err
	}
	return launchUpdates(s.device, u, weights, s.nonFinite)
}
