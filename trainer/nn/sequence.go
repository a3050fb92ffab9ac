package nn

import (
	"fmt"
	"slices"
)

// Sequence is a training step on a device, all in one recording: runs of nets and updates of weights. The function that
// [Sequence.Do] gets records them with the other methods, and with [Trainable.Accumulate].
type Sequence struct {
	device    Device
	nets      []*Program              // that run in it
	dirty     []func() ([]any, error) // each returns what the CPU may have changed since the last step
	nonFinite []float32               // 1 after the first check of the step that failed, else 0
	snapshots []any                   // downloaded after each step
}

// NewSequence returns a sequence on a device that has not yet recorded anything.
func NewSequence(d Device) *Sequence {
	bad := make([]float32, 1)
	return &Sequence{device: d, nonFinite: bad, snapshots: []any{bad}}
}

// Do computes the step. It calls record the first time only. finite says whether all checks passed.
func (s *Sequence) Do(record func() error) (finite bool, err error) {
	for _, fresh := range s.dirty {
		if err := s.upload(fresh); err != nil {
			return false, err
		}
	}
	err = s.device.Run(s, func() error {
		s.device.Launch("fill", elementGrid(1), s.nonFinite, float32(0), 1)
		return record()
	})
	if err == nil {
		err = s.device.Download(s.snapshots...)
	}
	return s.nonFinite[0] == 0, err
}

func (s *Sequence) upload(fresh func() ([]any, error)) error {
	changed, err := fresh()
	if err != nil {
		return err
	}
	return s.device.Upload(changed...)
}

// uploadBeforeEachStep uploads what fresh returns before each step. It does so now for this step, which is computed after it is recorded.
func (s *Sequence) uploadBeforeEachStep(fresh func() ([]any, error)) error {
	s.dirty = append(s.dirty, fresh)
	return s.upload(fresh)
}

// Run runs a net. Its inputs are those written before the step, unless the sequence changes them.
func (s *Sequence) Run(p *Program) error {
	if !slices.Contains(s.nets, p) {
		s.nets = append(s.nets, p)
		if err := s.uploadBeforeEachStep(func() ([]any, error) { return p.buffersToUpload(), nil }); err != nil {
			return err
		}
	}
	return p.net.launchAll(s.device)
}

// Fill sets all elements of an input.
func (s *Sequence) Fill(p *Program, input *Tensor, v float32) {
	x := p.InputBuffer(input)
	s.device.Launch("fill", elementGrid(len(x)), x, v, len(x))
}

// CopyToInput copies a tensor of another net, as it is at this point of the step, into an input.
func (s *Sequence) CopyToInput(p *Program, input, from *Tensor, of *Program) {
	x := p.InputBuffer(input)
	s.device.Launch("copy", elementGrid(len(x)), x, of.net.value(from.node).Data(), len(x))
}

// Snapshot returns memory that holds, after each step, the elements that a tensor has at this point of the step.
func (s *Sequence) Snapshot(p *Program, t *Tensor) []float32 {
	return s.snapshot(p.net.value(t.node).Data().([]float32))
}

func (s *Sequence) snapshot(x []float32) []float32 {
	y := make([]float32, len(x))
	s.device.Launch("copy", elementGrid(len(x)), y, x, len(x))
	s.snapshots = append(s.snapshots, y)
	return y
}

// CheckFinite checks that a loss of the last run and its gradients are finite. If they are not, later updates of the step change
// nothing. After a step the returned memory holds 0 if all checks up to this point passed.
func (s *Sequence) CheckFinite(p *Program, loss *Tensor, weights []*Trainable) (bad []float32, err error) {
	if err := flagNonFiniteGradients(s.device, s.nonFinite, weights); err != nil {
		return nil, err
	}
	s.device.Launch("find_bad", elementGrid(1), s.nonFinite, p.net.value(loss.node).Data(), 1)
	return s.snapshot(s.nonFinite), nil
}

// Update updates the weights by their gradients, unless a check of the step has failed.
func (s *Sequence) Update(o Optimizer, weights []*Trainable) error {
	u, ok := o.(updater)
	if !ok {
		return fmt.Errorf("devices have no kernel for optimizer %T", o)
	}
	err := s.uploadBeforeEachStep(func() ([]any, error) {
		constants, err := u.beginStep(weights)
		return []any{constants}, err
	})
	if err != nil {
		return err
	}
	return launchUpdates(s.device, u, weights, s.nonFinite)
}
