package dcgan

import (
	"cmp"
	"fmt"

	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// The snapshots of a step on a device, in the order in which recordDeviceStep takes them.
const (
	lossOnReal = iota
	logitsOnReal
	lossOnGenerated
	logitsOnGenerated
	discriminatorChecks
	lossAfterUpdate // on generated images, after the discriminator's update
	logitsAfterUpdate
	allChecks
)

// startOnDevice starts on a device what updateNetworks does. prepare writes the step's inputs again.
func (m *Model) startOnDevice(prepare func() error) (wait func() (Result, error)) {
	finish := m.deviceStep.Start(m.recordDeviceStep)
	return func() (Result, error) {
		s, err := finish()
		switch {
		case err != nil:
			return Result{}, fmt.Errorf("running a step: %w", err)
		case s[discriminatorChecks][0] != 0:
			return Result{}, m.explainDivergence(prepare, m.differentiateDiscriminator)
		case s[allChecks][0] != 0:
			return Result{}, m.explainDivergence(prepare, m.differentiateGenerator)
		}
		return Result{
			LossD: float64(s[lossOnReal][0]) + float64(s[lossOnGenerated][0]), LossG: float64(s[lossAfterUpdate][0]),
			DX: meanProbability(s[logitsOnReal]), DGZ1: meanProbability(s[logitsOnGenerated]), DGZ2: meanProbability(s[logitsAfterUpdate]),
		}, nil
	}
}

// explainDivergence repeats the part of a step that was not finite, because later parts and the next step have overwritten its
// tensors. No weight has changed since that part.
func (m *Model) explainDivergence(prepare func() error, part func(*Result) error) error {
	if err := prepare(); err != nil {
		return err
	}
	if err := m.generator.Run(); err != nil {
		return fmt.Errorf("running the generator: %w", err)
	}
	return cmp.Or(part(&Result{}), fmt.Errorf("%w: a loss or a gradient was not finite", protocol.ErrDiverged))
}

// recordDeviceStep records the operations of updateNetworks.
func (m *Model) recordDeviceStep() error {
	sequence := m.deviceStep
	d, g := &m.discriminator, &m.generatorStep
	if err := sequence.Run(m.generator.Program); err != nil {
		return err
	}
	if err := m.recordLoss(d, 1, m.d.Weights); err != nil {
		return err
	}
	if err := accumulateGradients(m.d.Weights, true); err != nil {
		return err
	}
	sequence.CopyToInput(d.Program, d.in, m.generator.out, m.generator.Program)
	if err := m.recordLoss(d, 0, m.d.Weights); err != nil {
		return err
	}
	if err := accumulateGradients(m.d.Weights, false); err != nil {
		return err
	}
	sequence.SnapshotChecks()
	if err := sequence.Update(m.d.Optimizer, m.d.Weights); err != nil {
		return err
	}
	sequence.CopyToInput(g.Program, g.in, m.generator.in, m.generator.Program)
	if err := m.recordLoss(g, 1, m.g.Weights); err != nil {
		return err
	}
	sequence.SnapshotChecks()
	for _, l := range m.g.learners {
		if err := sequence.Update(l.Optimizer, l.Weights); err != nil {
			return err
		}
	}
	return nil
}

// recordLoss records a run of a graph that ends in the discriminator's loss for a target, with snapshots of the loss and the logits.
func (m *Model) recordLoss(g *graph, target float32, weights []*nn.Trainable) error {
	sequence := m.deviceStep
	sequence.Fill(g.Program, g.targets, target)
	if err := sequence.Run(g.Program); err != nil {
		return err
	}
	sequence.Snapshot(g.Program, g.loss, g.logits)
	return sequence.CheckFinite(g.Program, g.loss, weights)
}
