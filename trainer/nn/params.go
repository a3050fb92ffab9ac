package nn

import (
	"fmt"
	"math"
	"slices"

	"gorgonia.org/tensor"

	"swath/trainer/nn/kernel"
)

// Init fills a new weight with its first values, drawn from r.
type Init func(w []float32, r *Rand)

// Zeros starts a weight at 0.
func Zeros(w []float32, _ *Rand) { clear(w) }

// Ones starts a weight at 1.
func Ones(w []float32, _ *Rand) {
	for i := range w {
		w[i] = 1
	}
}

// Normal draws from the normal distribution with mean 0 and the given standard deviation.
func Normal(std float64) Init {
	return func(w []float32, r *Rand) {
		r.fillInParallel(w, drawsPerNormal, func(part []float32, r *Rand) {
			for i := range part {
				part[i] = float32(std * r.Normal())
			}
		})
	}
}

// TruncatedNormal draws like [Normal], but draws again if a number lies beyond two standard deviations. It runs on one core,
// because the place of an element's number in the sequence depends on all earlier ones.
func TruncatedNormal(std float64) Init {
	return func(w []float32, r *Rand) {
		for i := range w {
			x := r.Normal()
			for math.Abs(x) > 2 {
				x = r.Normal()
			}
			w[i] = float32(std * x)
		}
	}
}

// XavierUniform draws uniformly from ±sqrt(6/(in+out)): Glorot and Bengio 2010, equation 16.
func XavierUniform(in, out int) Init {
	limit := math.Sqrt(6 / float64(in+out))
	return func(w []float32, r *Rand) {
		r.fillInParallel(w, 1, func(part []float32, r *Rand) {
			for i := range part {
				part[i] = float32(limit * (2*r.Uniform() - 1))
			}
		})
	}
}

// Orthogonal draws a matrix of in × out uniformly from those with orthogonal columns of length gain (Saxe, McClelland and
// Ganguli 2014). If there are more columns than rows, the rows are orthogonal instead.
func Orthogonal(in, out int, gain float64) Init {
	return func(w []float32, r *Rand) {
		count, length, vectorStride, elementStride := out, in, 1, out
		if in < out {
			count, length, vectorStride, elementStride = in, out, out, 1
		}
		basis := make([][]float64, count)
		for i := range basis { // Gram-Schmidt
			v := make([]float64, length)
			for j := range v {
				v[j] = r.Normal()
			}
			for _, u := range basis[:i] {
				along := dot64(u, v)
				for j := range v {
					v[j] -= along * u[j]
				}
			}
			norm := math.Sqrt(dot64(v, v))
			for j := range v {
				v[j] /= norm
				w[i*vectorStride+j*elementStride] = float32(gain * v[j])
			}
			basis[i] = v
		}
	}
}

func dot64(x, y []float64) (sum float64) {
	for i, v := range x {
		sum += v * y[i]
	}
	return sum
}

// Param is one named weight.
type Param struct {
	Name  string
	value *tensor.Dense // float32, updated in place by the optimiser
}

// Data returns the elements of the weight; writing to them changes it. See [Params.Download] and [Params.Upload].
func (p *Param) Data() []float32 { return p.value.Data().([]float32) }

// Shape returns the sizes of the weight's dimensions.
func (p *Param) Shape() []int { return slices.Clone(p.value.Shape()) }

// Params are the weights of a model, by name and in the order in which the model
// first asked for them. Nets that share Params share the weights' memory.
type Params struct {
	seed   uint64
	device Device // updates the weights; if it is nil, the CPU does
	list   []*Param
	byName map[string]*Param
}

// NewParams returns an empty set. The first values of a weight depend on the
// seed and the weight's name alone, not on the order in which weights are made.
func NewParams(seed uint64) *Params {
	return &Params{seed: seed, byName: map[string]*Param{}}
}

// Get returns the weight of that name. The first call for a name makes and initialises
// the weight. It is an error if the weight has another shape.
func (p *Params) Get(name string, init Init, shape ...int) (*Param, error) {
	if have, ok := p.byName[name]; ok {
		if !slices.Equal([]int(have.value.Shape()), shape) {
			return nil, fmt.Errorf("weight %s has shape %v, asked for as %v", name, have.value.Shape(), shape)
		}
		return have, nil
	}
	w := &Param{Name: name, value: tensor.New(tensor.WithBacking(kernel.AllocateLarge(tensor.Shape(shape).TotalSize())), tensor.WithShape(shape...))}
	init(w.Data(), NewRand(p.seed, hashString(name)))
	p.byName[name] = w
	p.list = append(p.list, w)
	return w, nil
}

// All returns the weights in the order in which they were made.
func (p *Params) All() []*Param { return slices.Clone(p.list) }

// Download copies the weights to [Param.Data] from the device that updates them. Without a device it does nothing.
func (p *Params) Download() error { return p.transfer(Device.Download) }

// Upload copies [Param.Data] to the device that updates the weights. Without a device it does nothing.
func (p *Params) Upload() error { return p.transfer(Device.Upload) }

func (p *Params) transfer(how func(d Device, slices ...any) error) error {
	if p.device == nil {
		return nil
	}
	all := make([]any, len(p.list))
	for i, w := range p.list {
		all[i] = w.Data()
	}
	return how(p.device, all...)
}

// Count is the number of elements of all weights together.
func (p *Params) Count() int {
	n := 0
	for _, w := range p.list {
		n += len(w.Data())
	}
	return n
}
