package nn

import (
	"fmt"

	"swath/trainer/nn/kernel"
)

// What happens to weights and gradients between the runs of a net, on a device. bad is a flag of one element in the device's memory.
// A kernel sets it to 1 if a value is not finite, so that updates are skipped without a round trip to the CPU.

// recordingKey is the key of a recording: what is done, and for which weights or optimiser.
type recordingKey struct {
	what string
	of   any
}

// accumulateOn adds the gradient to the sum, or starts the sum with it.
func (t *Trainable) accumulateOn(d Device, grad []float32, start bool) {
	if start {
		d.Launch("copy", elementGrid(len(grad)), t.sum, grad, len(grad))
		return
	}
	d.Launch("add", elementGrid(len(grad)), t.sum, t.sum, grad, len(grad))
}

// areGradientsFiniteOn is [FiniteGradients].
func areGradientsFiniteOn(d Device, weights []*Trainable) (bool, error) {
	bad := weights[0].net.space.floats("gradients.bad", 1)
	err := d.Run(recordingKey{"finite", weights[0]}, func() error {
		d.Launch("fill", elementGrid(1), bad, float32(0), 1)
		return flagNonFiniteGradients(d, bad, weights)
	})
	if err == nil {
		err = d.Download(bad)
	}
	return bad[0] == 0, err
}

// flagNonFiniteGradients sets bad to 1 if a gradient is not finite.
func flagNonFiniteGradients(d Recorder, bad []float32, weights []*Trainable) error {
	for _, w := range weights {
		g, err := w.Grad()
		if err != nil {
			return err
		}
		d.Launch("find_bad", elementGrid(len(g)), bad, g, len(g))
	}
	return nil
}

// updater is an optimiser that devices compute.
type updater interface {
	Optimizer
	// beginStep begins a step, and returns the numbers that change from step to step. They are always in the same memory, because
	// launches are replayed.
	beginStep(weights []*Trainable) ([]float32, error)
	// launch updates the i-th weight, unless bad[0] is not 0. bad may be nil.
	launch(d Recorder, i int, w, grad, bad []float32)
}

// stepOptimizerOnDevice is the optimiser's Step.
func stepOptimizerOnDevice(d Device, o updater, weights []*Trainable) error {
	constants, err := o.beginStep(weights)
	if err == nil {
		err = d.Upload(constants)
	}
	if err != nil {
		return err
	}
	return d.Run(recordingKey{"step", o}, func() error { return launchUpdates(d, o, weights, nil) })
}

func launchUpdates(d Recorder, o updater, weights []*Trainable, bad []float32) error {
	for i, weight := range weights {
		g, err := weight.TotalGrad()
		if err != nil {
			return err
		}
		o.launch(d, i, weight.Data(), g, bad)
	}
	return nil
}

func (a *Adam) beginStep(weights []*Trainable) ([]float32, error) {
	if _, err := a.stateVectors(weights); err != nil { // makes them
		return nil, fmt.Errorf("adam: %w", err)
	}
	a.step++
	c := kernel.AdamConstants(float32(a.LearningRate), float32(a.Beta1), float32(a.Beta2), float32(a.Epsilon), float32(a.WeightDecay), a.step)
	if a.constants == nil {
		a.constants = make([]float32, len(c))
	}
	copy(a.constants, c[:])
	return a.constants, nil
}

func (a *Adam) launch(d Recorder, i int, w, g, bad []float32) {
	d.Launch("adam", elementGrid(len(w)), w, a.m[i], a.v[i], g, a.constants, bad, len(w))
}

func (s *SGD) beginStep(weights []*Trainable) ([]float32, error) {
	if _, err := s.stateVectors(weights); err != nil {
		return nil, fmt.Errorf("sgd: %w", err)
	}
	if s.constants == nil {
		s.constants = make([]float32, 3)
	}
	copy(s.constants, []float32{float32(s.LearningRate), float32(s.Momentum), float32(s.WeightDecay)})
	return s.constants, nil
}

func (s *SGD) launch(d Recorder, i int, w, g, bad []float32) {
	d.Launch("sgd", elementGrid(len(w)), w, s.u[i], g, s.constants, bad, len(w))
}
