package dcgan

import (
	"fmt"

	"swath/trainer/nn"
)

// deviceStep is a whole training step on a device, as one recording. It keeps copies of the results, because later parts of
// the step overwrite the tensors of earlier parts.
type deviceStep struct {
	*nn.Sequence
	real, generated, updated discriminatorResult // on real images; on generated images; on generated images after the discriminator's update
}

// discriminatorResult is the result of a run of the discriminator. bad[0] is 0 if everything was finite up to this run.
type discriminatorResult struct{ loss, logits, bad []float32 }

// updateOnDevice does the same as update, on a device.
func (m *Model) updateOnDevice() (r Result, err error) {
	copy(m.step.input(), m.generator.input())
	t := m.deviceStep
	finite, err := t.Do(m.record)
	if err != nil {
		return r, fmt.Errorf("running a step: %w", err)
	}
	if t.generated.bad[0] != 0 { // no weight was updated: update repeats the step part by part, and finds what is not finite
		return m.update()
	}
	r = Result{LossD: float64(t.real.loss[0]) + float64(t.generated.loss[0]), LossG: float64(t.updated.loss[0]),
		DX: meanProbability(t.real.logits), DGZ1: meanProbability(t.generated.logits), DGZ2: meanProbability(t.updated.logits)}
	if !finite {
		return r, m.step.finite("the generator's loss", r.LossG, m.g.Weights)
	}
	return r, nil
}

// record records the operations of update.
func (m *Model) record() (err error) {
	t, d := m.deviceStep, &m.discriminator
	if err := t.Run(m.generator.Program); err != nil {
		return err
	}
	t.Fill(d.Program, d.targets, 1)
	if t.real, err = t.discriminate(d, m.d.Weights); err != nil {
		return err
	}
	if err := accumulate(m.d.Weights, true); err != nil {
		return err
	}
	t.Take(d.Program, d.in, m.generator.out, m.generator.Program)
	t.Fill(d.Program, d.targets, 0)
	if t.generated, err = t.discriminate(d, m.d.Weights); err != nil {
		return err
	}
	if err := accumulate(m.d.Weights, false); err != nil {
		return err
	}
	if err := t.Update(m.d.Optimizer, m.d.Weights); err != nil {
		return err
	}
	if t.updated, err = t.discriminate(&m.step, m.g.Weights); err != nil {
		return err
	}
	for _, l := range m.g.learners {
		if err := t.Update(l.Optimizer, l.Weights); err != nil {
			return err
		}
	}
	return nil
}

// discriminate runs a graph that ends in the discriminator's loss, and keeps its results.
func (t *deviceStep) discriminate(g *graph, weights []*nn.Trainable) (j discriminatorResult, err error) {
	if err := t.Run(g.Program); err != nil {
		return j, err
	}
	j.loss, j.logits = t.Keep(g.Program, g.loss), t.Keep(g.Program, g.logits)
	j.bad, err = t.Check(g.Program, g.loss, weights)
	return j, err
}
