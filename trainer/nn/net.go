package nn

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
	"swath/trainer/nn/kernel"
)

// Clock is what random numbers of a net depend on: the seed and the current step. A
// trainer advances Step before each run of its graph; forward and backward pass of a
// step see the same value.
type Clock struct {
	Seed uint64
	Step uint64

	key []int32 // see deviceRandomKey
}

// Workspace keeps the buffers that operations compute into, by name. Nets that
// are never run at the same moment (training and evaluation of one model) share a
// workspace, and with it the memory.
type Workspace struct {
	// Device computes all nets of the workspace; if it is nil, the CPU does. Set it before the first net is made.
	Device Device

	tensors map[string]*tensor.Dense
	slices  map[string][]float32

	mu   sync.Mutex
	free [][]float32 // memory that acquire gives to goroutines
}

// NewWorkspace returns an empty workspace.
func NewWorkspace() *Workspace {
	return &Workspace{tensors: map[string]*tensor.Dense{}, slices: map[string][]float32{}}
}

// tensor returns the buffer of that name and shape.
func (w *Workspace) tensor(name string, shape ...int) *tensor.Dense {
	k := fmt.Sprint(name, shape)
	t, ok := w.tensors[k]
	if !ok {
		t = tensor.New(tensor.WithBacking(kernel.AllocateLarge(tensor.Shape(shape).TotalSize())), tensor.WithShape(shape...))
		w.tensors[k] = t
	}
	return t
}

// floats returns the buffer of that name and of at least n elements, cut to n.
// Its contents are undefined.
func (w *Workspace) floats(name string, n int) []float32 {
	if len(w.slices[name]) < n {
		w.slices[name] = kernel.AllocateLarge(n)
	}
	return w.slices[name][:n]
}

// acquire returns n elements of scratch memory to a goroutine of an operation, which
// returns them with release. Their contents are undefined.
func (w *Workspace) acquire(n int) []float32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	best := -1 // the smallest that is long enough, or else any
	for i, x := range w.free {
		if best < 0 {
			best = i
		} else if len(x) >= n && (len(w.free[best]) < n || len(x) < len(w.free[best])) {
			best = i
		}
	}
	if best < 0 {
		return kernel.AllocateLarge(n)
	}
	x := w.free[best]
	w.free = slices.Delete(w.free, best, best+1)
	if len(x) < n {
		x = kernel.AllocateLarge(n) // replaces the shorter slice, and serves later requests for either length
	}
	return x
}

func (w *Workspace) release(x []float32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.free = append(w.free, x)
}

// Net builds one expression graph. Methods that add an operation return its
// result, or nil once anything has failed; ask [Net.Err] at the end, so that a
// model's definition is not buried under error handling.
type Net struct {
	graph  *gorgonia.ExprGraph
	params *Params
	space  *Workspace
	clock  *Clock // nil: dropout is off (evaluation)

	ops          uint64
	inputs       []*gorgonia.Node // filled before a run
	weights      []*Trainable
	norms        []norm
	copiedInputs []*gorgonia.Node         // inputs that [Program.CopyToInput] has set on the device for the next run
	results      map[int64]gorgonia.Value // what a device computed, by the node's ID
	err          error
}

// NewNet returns an empty net over the given weights and buffers. With a nil
// clock it is a net for evaluation: dropout passes its input on.
func NewNet(params *Params, space *Workspace, clock *Clock) *Net {
	return &Net{graph: gorgonia.NewGraph(), params: params, space: space, clock: clock}
}

// Err returns the first error since the net was made, or nil.
func (n *Net) Err() error { return n.err }

// fail records the first error and returns nil, the tensor of a net that failed.
func (n *Net) fail(what string, err error) *Tensor {
	if n.err == nil {
		n.err = fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// apply adds an operation to the graph.
func (n *Net) apply(label string, op gorgonia.Op, inputs ...*gorgonia.Node) *Tensor {
	node, err := gorgonia.ApplyOp(op, inputs...)
	if err != nil {
		return n.fail("adding "+label, err)
	}
	return &Tensor{node}
}

// Input adds a float32 input, zero at first. Fill it with [Program.InputBuffer] before a run.
func (n *Net) Input(name string, shape ...int) *Tensor {
	return n.input(name, tensor.New(tensor.Of(tensor.Float32), tensor.WithShape(shape...)))
}

func (n *Net) input(name string, t *tensor.Dense) *Tensor {
	node := gorgonia.NodeFromAny(n.graph, t, gorgonia.WithName(name))
	n.inputs = append(n.inputs, node)
	return &Tensor{node}
}

// Labels adds an input of n class numbers, which [Program.LabelBuffer] fills. A row with a negative label does
// not count in the loss. Such rows fill up an incomplete batch.
func (n *Net) Labels(name string, size int) *Tensor {
	return n.input(name, tensor.New(tensor.Of(tensor.Int32), tensor.WithShape(size)))
}

// weight adds the named weight as an input node, once for each net.
func (n *Net) weight(name string, init Init, shape ...int) *gorgonia.Node {
	p, err := n.params.Get(name, init, shape...)
	if err != nil {
		n.fail("making a weight", err)
		return nil
	}
	n.params.device = n.space.Device
	if i := slices.IndexFunc(n.weights, func(t *Trainable) bool { return t.Param == p }); i >= 0 {
		return n.weights[i].node
	}
	node := gorgonia.NodeFromAny(n.graph, p.value, gorgonia.WithName(name))
	n.weights = append(n.weights, &Trainable{Param: p, net: n, node: node})
	return node
}

// matrixShape returns the size of a node that must be a matrix.
func matrixShape(x *gorgonia.Node) (rows, cols int, err error) {
	s := x.Shape()
	if len(s) != 2 {
		return 0, 0, fmt.Errorf("input has shape %v, want a matrix", s)
	}
	return s[0], s[1], nil
}

// Trainable is a weight of a net together with its gradient.
type Trainable struct {
	*Param
	net  *Net
	node *gorgonia.Node
	grad *gorgonia.Node
	sum  []float32 // of the gradients of several runs; nil without [Trainable.Accumulate]

	deferrable *linearGrad // computes the gradient, if that can be deferred; see deferredgradient.go
}

// Name returns the weight's name.
func (t *Trainable) Name() string { return t.Param.Name }

// Grad returns the gradient of the last run. If a device computed it, download it before reading it. After
// [Program.Train], call it before another net computes in the same workspace.
func (t *Trainable) Grad() ([]float32, error) {
	if t.grad == nil || t.net.value(t.grad) == nil {
		return nil, fmt.Errorf("weight %s has no gradient: differentiate and run its net first", t.Param.Name)
	}
	t.computeDeferredGrad()
	g, err := floats(t.net.value(t.grad), len(t.Data()))
	if err != nil {
		return nil, fmt.Errorf("gradient of weight %s: %w", t.Param.Name, err)
	}
	return g, nil
}

// Accumulate adds the gradient of the last run to the sum of earlier ones, or starts the sum with it.
// An optimiser then updates the weight by the sum.
func (t *Trainable) Accumulate(start bool) error {
	g, err := t.Grad()
	if err != nil {
		return err
	}
	if t.sum == nil {
		t.sum = make([]float32, len(g))
	}
	if d := t.net.space.Device; d != nil {
		t.accumulateOn(d, g, start)
		return nil
	}
	if start {
		copy(t.sum, g)
		return nil
	}
	kernel.Add(t.sum, t.sum, g)
	return nil
}

// TotalGrad returns what an optimiser updates the weight by: the sum that [Trainable.Accumulate]
// made, or else the gradient of the last run.
func (t *Trainable) TotalGrad() ([]float32, error) {
	if t.sum != nil {
		return t.sum, nil
	}
	return t.Grad()
}

// Differentiate extends the graph by the gradients of cost, a scalar, with regard
// to every weight of the net, and returns the weights paired with them.
func (n *Net) Differentiate(cost *Tensor) ([]*Trainable, error) {
	if n.err != nil {
		return nil, n.err
	}
	if len(n.weights) == 0 {
		return nil, errors.New("differentiating a net without weights")
	}
	nodes := make(gorgonia.Nodes, len(n.weights))
	for i, w := range n.weights {
		nodes[i] = w.node
	}
	grads, err := gorgonia.Grad(cost.node, nodes...)
	if err != nil {
		return nil, fmt.Errorf("differentiating %v: %w", cost.node.Name(), err)
	}
	for i, w := range n.weights {
		w.grad = grads[i]
		w.deferrable = n.findDeferrable(w)
	}
	return slices.Clone(n.weights), nil
}
