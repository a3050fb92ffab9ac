package trainer

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"swath/trainer/checkpoint"
	"swath/trainer/device"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// The self-check compares a GPU with the CPU before it trains, because a wrong kernel or driver reports no error.
//
// It must accept every correct GPU and still notice an error of a percent in one kernel. So it avoids whatever would
// amplify rounding:
//
//   - The model trains in float32. In bf16, rounding flips ReLUs and changes gradients by percents. The precision only
//     selects the kernel for matrix products, and [CheckMatrixProducts] checks that kernel separately and just as strictly.
//   - The optimizer starts from a state with history. Adam's first step is the sign of the gradient, which turns a
//     rounding error near 0 into a full step.
//   - Sizes, seed and learning rate are fixed, whatever the trial's are. A test ensures that no ReLU is near its kink.

// ErrWrongResults says that a GPU failed the self-check. It is a fault of the machine, so the trial may be retried.
var ErrWrongResults = errors.New("wrong results")

// selfCheckTolerance is the largest difference from the CPU, relative to a tensor's largest element. The order of sums and
// approximate exponentials and reciprocals account for less than a twentieth of it.
const selfCheckTolerance = 3e-4

// Miniature is a small model with the same operations and optimizers as a trial's model.
type Miniature struct {
	Params   *nn.Params
	Learners []Learner
	// Step trains on a batch drawn from r, and returns the losses.
	Step func(r *nn.Rand) ([]float32, error)
	// Evaluate runs the evaluation graphs on a batch drawn from r, and returns their output.
	Evaluate func(r *nn.Rand) ([]float32, error)
}

// NewMiniature builds a miniature on a device; nil means the CPU. It shares no state with any other model.
type NewMiniature func(nn.Device) (Miniature, error)

// CheckMatrixProducts compares a GPU's matrix products in a precision with the CPU's. It leaves the GPU in that precision.
func CheckMatrixProducts(gpu *device.Device, precision string) error {
	if err := setPrecision(precision, gpu); err != nil {
		return err
	}
	got, want, err := nn.SampleProducts(gpu, precision)
	if err != nil {
		return err
	}
	return compareValues("a matrix product in "+precision, got, want)
}

// CheckTraining trains a miniature on a GPU and on the CPU, and compares losses, gradients, weights and optimizer state.
// It leaves the GPU in float32.
func CheckTraining(gpu *device.Device, build NewMiniature) error {
	if err := setPrecision(float32Precision, gpu); err != nil {
		return err
	}
	want, err := trainMiniature(nil, build)
	if err != nil {
		return fmt.Errorf("on the CPU: %w", err)
	}
	got, err := trainMiniature(gpu, build)
	if errors.Is(err, protocol.ErrDiverged) { // not wrapped, because the trial's parameters are not to blame
		return fmt.Errorf("%w: a training step is not finite, but it is on the CPU", ErrWrongResults)
	}
	if err != nil {
		return err
	}
	if err := compareObservations(got, want); err != nil {
		return err
	}
	sums, wantSums, err := nn.SampleLongSums(gpu)
	if err != nil {
		return err
	}
	return compareValues("a sum over many rows", sums, wantSums)
}

// observation is a tensor that the self-check compares.
type observation struct {
	label  string
	values []float32
	// baseline is set if only the change from these values counts. An update is tiny beside its weight.
	baseline []float32
	// gradientScale is the size of the largest gradient of the same step. A gradient that is 0 in theory consists of rounding
	// errors on that scale.
	gradientScale float64
}

// trainMiniature trains a miniature for two steps. The first records a graph, and the second replays it with new inputs.
func trainMiniature(d nn.Device, build NewMiniature) ([]observation, error) {
	m, err := build(d)
	if err != nil {
		return nil, err
	}
	r := nn.NewRand(1)
	if err := m.randomizeState(r); err != nil {
		return nil, err
	}
	before, err := m.state()
	if err != nil {
		return nil, err
	}
	var all []observation
	for range 2 {
		losses, err := m.Step(r)
		if err != nil {
			return nil, err
		}
		gradients, err := m.gradients(d)
		if err != nil {
			return nil, err
		}
		all = append(append(all, observation{label: "the loss", values: losses}), gradients...)
	}
	after, err := m.state()
	if err != nil {
		return nil, err
	}
	for i := range after {
		after[i].baseline = before[i].values
	}
	output, err := m.Evaluate(r)
	return append(append(all, after...), observation{label: "the model's output", values: output}), err
}

// randomizeState moves the model to a state like one in the middle of training. Initial zeros and ones would hide errors in the
// kernels that use them.
func (m Miniature) randomizeState(r *nn.Rand) error {
	for _, l := range m.Learners {
		for _, w := range l.Weights {
			for i, x := range w.Data() {
				w.Data()[i] = x + float32(0.1*r.Normal())
			}
		}
		state, err := l.Optimizer.State(l.Weights)
		if err != nil {
			return err
		}
		state.Step = 100
		for _, v := range state.Vectors {
			for i := range v.Data {
				v.Data[i] = float32(1e-3 * (1 + r.Uniform())) // positive, as Adam's second moment must be
			}
		}
		if err := l.Optimizer.SetState(l.Weights, state); err != nil {
			return err
		}
	}
	return m.Params.Upload()
}

func (m Miniature) gradients(d nn.Device) (all []observation, err error) {
	largest := 0.0
	for _, l := range m.Learners {
		for _, w := range l.Weights {
			g, err := w.TotalGrad()
			if err == nil && d != nil {
				err = d.Download(g)
			}
			if err != nil {
				return nil, err
			}
			all = append(all, observation{label: "the gradient of " + w.Name(), values: slices.Clone(g)})
			largest = max(largest, maxAbs(g))
		}
	}
	for i := range all {
		all[i].gradientScale = largest
	}
	return all, nil
}

// state returns a copy of what a checkpoint would contain.
func (m Miniature) state() (all []observation, err error) {
	var c checkpoint.Checkpoint
	if _, err := SaveWeights(&c, m.Params, m.Learners...); err != nil {
		return nil, err
	}
	for _, t := range c.Tensors {
		all = append(all, observation{label: "the updated " + t.Name, values: slices.Clone(t.Data)})
	}
	return all, nil
}

func compareValues(what string, got, want []float32) error {
	return compareObservations([]observation{{values: got}}, []observation{{label: what, values: want}})
}

// compareObservations returns an error for the first observation that differs by more than the tolerance.
func compareObservations(got, want []observation) error {
	for i, w := range want {
		size := 0.0
		for j, x := range w.values {
			if w.baseline != nil {
				x -= w.baseline[j]
			}
			size = max(size, math.Abs(float64(x)))
		}
		// Beside a large element, float32 resolves a small change only coarsely.
		size = max(size, 1e-2*w.gradientScale, 1e-2*maxAbs(w.values))
		for j, x := range w.values {
			if g := got[i].values[j]; !(math.Abs(float64(g)-float64(x)) <= selfCheckTolerance*size) {
				return fmt.Errorf("%w: %s has %.6g where the CPU has %.6g", ErrWrongResults, w.label, g, x)
			}
		}
	}
	return nil
}

func maxAbs(values []float32) (size float64) {
	for _, x := range values {
		size = max(size, math.Abs(float64(x)))
	}
	return size
}
