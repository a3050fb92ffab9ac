package dcgan

import (
	"fmt"

	"swath/trainer/nn"
)

// deviceStep is a whole training step on a device, as one recording. It keeps copies of the results, because later parts of
// the step overwrite the tensors of earlier parts.
type deviceStep struct {
	*nn.Sequence
	onReal, onGenerated, afterUpdate discriminatorResult // on real images; on generated images; on generated images after the discriminator's update
}

// discriminatorResult is the result of a run of the discriminator. nonFinite[0] is 0 if everything was finite up to this run.
type discriminatorResult struct{ loss, logits, nonFinite []float32 }

// updateOnDevice does the same as updateNetworks, on a device.
func (m *Model) updateOnDevice() (r Result, err error) {
	copy(m.generatorStep.input(), m.generator.input())
	sequence := m.deviceStep
	finite, err := sequence.Do(m.recordDeviceStep)
	if err != nil {
		return r, fmt.Errorf("running a step: %w", err)
	}
	if sequence.onGenerated.nonFinite[0] != 0 { // no weight was updated: updateNetworks repeats the step part by part, and finds what is not finite
		return m.updateNetworks()
	}
	r = Result{LossD: float64(sequence.onReal.loss[0]) + float64(sequence.onGenerated.loss[0]), LossG: float64(sequence.afterUpdate.loss[0]),
		DX: meanProbability(sequence.onReal.logits), DGZ1: meanProbability(sequence.onGenerated.logits), DGZ2: meanProbability(sequence.afterUpdate.logits)}
	if !finite {
		return r, m.generatorStep.checkFinite("the generator's loss", r.LossG, m.g.Weights)
	}
	return r, nil
}

// recordDeviceStep records the operations of updateNetworks.
func (m *Model) recordDeviceStep() (err error) {
	sequence := m.deviceStep
	d := &m.discriminator
	if err := sequence.Run(m.generator.Program); err != nil {
		return err
	}
	sequence.Fill(d.Program, d.targets, 1)
	if sequence.onReal, err = sequence.runDiscriminator(d, m.d.Weights); err != nil {
		return err
	}
	if err := accumulateGradients(m.d.Weights, true); err != nil {
		return err
	}
	sequence.CopyToInput(d.Program, d.in, m.generator.out, m.generator.Program)
	sequence.Fill(d.Program, d.targets, 0)
	if sequence.onGenerated, err = sequence.runDiscriminator(d, m.d.Weights); err != nil {
		return err
	}
	if err := accumulateGradients(m.d.Weights, false); err != nil {
		return err
	}
	if err := sequence.Update(m.d.Optimizer, m.d.Weights); err != nil {
		return err
	}
	if sequence.afterUpdate, err = sequence.runDiscriminator(&m.generatorStep, m.g.Weights); err != nil {
		return err
	}
	for _, l := range m.g.learners {
		if err := sequence.Update(l.Optimizer, l.Weights); err != nil {
			return err
		}
	}
	return nil
}

// runDiscriminator runs a graph that ends in the discriminator's loss, and keeps its results.
func (t *deviceStep) runDiscriminator(g *graph, weights []*nn.Trainable) (result discriminatorResult, err error) {
	if err := t.Run(g.Program); err != nil {
		return result, err
	}
	result.loss, result.logits = t.Snapshot(g.Program, g.loss), t.Snapshot(g.Program, g.logits)
	result.nonFinite, err = t.CheckFinite(g.Program, g.loss, weights)
	return result, err
}
