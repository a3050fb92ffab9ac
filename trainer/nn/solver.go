package nn

import (
	"fmt"

	"swath/trainer/nn/kernel"
)

// Optimizer updates weights. A schedule sets its learning rate, and its state is part of a
// checkpoint.
type Optimizer interface {
	// Step updates the weights by their gradients. Every step must be given the same weights
	// in the same order.
	Step(weights []*Trainable) error
	// SetLearningRate sets the learning rate of the next steps.
	SetLearningRate(rate float64)
	// State returns the optimiser's state for the weights that it steps. The vectors are not
	// copies, but the optimiser's own memory.
	State(weights []*Trainable) (SolverState, error)
	// SetState restores a state that [Optimizer.State] returned for the same weights. It copies
	// the vectors.
	SetState(weights []*Trainable, s SolverState) error
}

// SolverState is the state of an optimiser between steps.
type SolverState struct {
	Step    int // steps done
	Vectors []SolverVector
}

// SolverVector is a part of an optimiser's state: it has a number for each element of one
// weight. Its name is the weight's name and the kind of number: "head.bias/adam.m".
type SolverVector struct {
	Name string
	Data []float32
}

// Adam is the optimiser of that name (Kingma and Ba 2015) in one pass over each
// weight, with decoupled weight decay (AdamW, Loshchilov and Hutter 2019) if
// WeightDecay is not 0. Its state is kept by the position of a weight, so every Step
// must be given the same weights in the same order.
type Adam struct {
	LearningRate float64
	Beta1, Beta2 float64
	Epsilon      float64
	// WeightDecay shrinks every weight by LearningRate·WeightDecay a step, apart from the gradient.
	WeightDecay float64

	step      int
	m, v      [][]float32
	constants []float32 // numbers of the current step, for a device
}

// NewAdam returns Adam with the paper's β1 = 0.9, β2 = 0.999 and ε = 1e-8.
func NewAdam(learningRate float64) *Adam {
	return &Adam{LearningRate: learningRate, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-8}
}

// SetLearningRate sets the learning rate of the next steps.
func (a *Adam) SetLearningRate(rate float64) { a.LearningRate = rate }

// State returns the running means of the gradient and of its square, for each weight.
func (a *Adam) State(weights []*Trainable) (SolverState, error) {
	v, err := a.stateVectors(weights)
	if err == nil {
		err = transferVectors(weights, v, Device.Download)
	}
	if err != nil {
		return SolverState{}, fmt.Errorf("adam: %w", err)
	}
	return SolverState{Step: a.step, Vectors: v}, nil
}

func (a *Adam) stateVectors(weights []*Trainable) ([]SolverVector, error) {
	return stateVectors(weights, []string{"/adam.m", "/adam.v"}, []*[][]float32{&a.m, &a.v})
}

// SetState restores a state.
func (a *Adam) SetState(weights []*Trainable, s SolverState) error {
	own, err := a.stateVectors(weights)
	if err == nil {
		err = restoreSolverVectors(weights, own, s.Vectors)
	}
	if err != nil {
		return fmt.Errorf("restoring adam: %w", err)
	}
	a.step = s.Step
	return nil
}

// Step updates the weights by their gradients.
func (a *Adam) Step(weights []*Trainable) error {
	if d := deviceOf(weights); d != nil {
		return stepOptimizerOnDevice(d, a, weights)
	}
	if a.m == nil {
		a.m, a.v = make([][]float32, len(weights)), make([][]float32, len(weights))
	}
	if len(a.m) != len(weights) {
		return fmt.Errorf("adam: %d weights, but there were %d in the first step", len(weights), len(a.m))
	}
	a.step++
	for i, weight := range weights {
		w := weight.Data()
		if a.m[i] == nil {
			a.m[i], a.v[i] = kernel.AllocateLarge(len(w)), kernel.AllocateLarge(len(w))
		}
		if len(a.m[i]) != len(w) {
			return fmt.Errorf("adam: weight %d has %d elements, but had %d in the first step", i, len(w), len(a.m[i]))
		}
		rate := float32(a.LearningRate)
		beta1 := float32(a.Beta1)
		beta2 := float32(a.Beta2)
		eps := float32(a.Epsilon)
		decay := float32(a.WeightDecay)
		if deferred := weight.deferredGradOp(); deferred != nil {
			deferred.applyAdam(w, a.m[i], a.v[i], kernel.AdamConstants(rate, beta1, beta2, eps, decay, a.step))
			continue
		}
		g, err := weight.TotalGrad()
		if err != nil {
			return fmt.Errorf("adam: %w", err)
		}
		kernel.Adam(w, a.m[i], a.v[i], g, rate, beta1, beta2, eps, decay, a.step)
	}
	return nil
}

// SGD is stochastic gradient descent with momentum, in
// PyTorch's form: u = momentum·u + g, w = w - learningRate·u.
type SGD struct {
	LearningRate float64
	Momentum     float64
	// WeightDecay adds WeightDecay·w to the gradient.
	WeightDecay float64

	u         [][]float32
	constants []float32 // numbers of the current step, for a device
}

// SetLearningRate sets the learning rate of the next steps.
func (s *SGD) SetLearningRate(rate float64) { s.LearningRate = rate }

// State returns the momentum of each weight. SGD counts no steps.
func (s *SGD) State(weights []*Trainable) (SolverState, error) {
	v, err := s.stateVectors(weights)
	if err == nil {
		err = transferVectors(weights, v, Device.Download)
	}
	if err != nil {
		return SolverState{}, fmt.Errorf("sgd: %w", err)
	}
	return SolverState{Vectors: v}, nil
}

func (s *SGD) stateVectors(weights []*Trainable) ([]SolverVector, error) {
	return stateVectors(weights, []string{"/sgd.u"}, []*[][]float32{&s.u})
}

// SetState restores a state.
func (s *SGD) SetState(weights []*Trainable, state SolverState) error {
	own, err := s.stateVectors(weights)
	if err == nil {
		err = restoreSolverVectors(weights, own, state.Vectors)
	}
	if err != nil {
		return fmt.Errorf("restoring sgd: %w", err)
	}
	return nil
}

// Step updates the weights by their gradients. The gradients are left as they are.
func (s *SGD) Step(weights []*Trainable) error {
	if d := deviceOf(weights); d != nil {
		return stepOptimizerOnDevice(d, s, weights)
	}
	if s.u == nil {
		s.u = make([][]float32, len(weights))
	}
	if len(s.u) != len(weights) {
		return fmt.Errorf("sgd: %d weights, but there were %d in the first step", len(weights), len(s.u))
	}
	for i, weight := range weights {
		w := weight.Data()
		g, err := weight.TotalGrad()
		if err != nil {
			return fmt.Errorf("sgd: %w", err)
		}
		if s.u[i] == nil {
			s.u[i] = make([]float32, len(w))
		}
		u := s.u[i]
		if len(u) != len(w) {
			return fmt.Errorf("sgd: weight %d has %d elements, but had %d in the first step", i, len(w), len(u))
		}
		kernel.Scale(u, float32(s.Momentum), u)
		kernel.Add(u, u, g)
		if s.WeightDecay != 0 {
			kernel.Axpy(float32(s.WeightDecay), w, u)
		}
		kernel.Axpy(float32(-s.LearningRate), u, w)
	}
	return nil
}

// stateVectors returns the optimiser's vectors of every weight, and makes them if there are none
// yet. kinds[k] has the vectors whose names end in suffixes[k], by weight.
func stateVectors(weights []*Trainable, suffixes []string, kinds []*[][]float32) ([]SolverVector, error) {
	var all []SolverVector
	for k, kind := range kinds {
		if *kind == nil {
			*kind = make([][]float32, len(weights))
		}
		if len(*kind) != len(weights) {
			return nil, fmt.Errorf("%d weights, but there were %d in the first step", len(weights), len(*kind))
		}
		for i, w := range weights {
			if (*kind)[i] == nil {
				(*kind)[i] = kernel.AllocateLarge(len(w.Data()))
			}
			if have := len((*kind)[i]); have != len(w.Data()) {
				return nil, fmt.Errorf("weight %s has %d elements, but had %d in the first step", w.Name(), len(w.Data()), have)
			}
			all = append(all, SolverVector{w.Name() + suffixes[k], (*kind)[i]})
		}
	}
	return all, nil
}

// restoreSolverVectors copies the vectors of from into the vectors at the same positions of to. It
// copies nothing unless all names and sizes are equal.
func restoreSolverVectors(weights []*Trainable, to, from []SolverVector) error {
	if len(to) != len(from) {
		return fmt.Errorf("the state has %d vectors, want %d", len(from), len(to))
	}
	for i, v := range from {
		if v.Name != to[i].Name || len(v.Data) != len(to[i].Data) {
			return fmt.Errorf("the state has %s of %d elements, want %s of %d", v.Name, len(v.Data), to[i].Name, len(to[i].Data))
		}
	}
	for i, v := range from {
		copy(to[i].Data, v.Data)
	}
	return transferVectors(weights, to, Device.Upload)
}

// transferVectors uploads or downloads the vectors of weights that a device updates.
func transferVectors(weights []*Trainable, vectors []SolverVector, how func(d Device, slices ...any) error) error {
	d := deviceOf(weights)
	if d == nil {
		return nil
	}
	all := make([]any, len(vectors))
	for i, v := range vectors {
		all[i] = v.Data
	}
	return how(d, all...)
}
