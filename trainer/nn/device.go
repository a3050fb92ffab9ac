package nn

import (
	"fmt"
	"slices"
	"strings"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// Recorder launches a device's kernels, which compute instead of an operation's Do.
type Recorder interface {
	// Launch computes a kernel of package device/kernels on the given grid. The arguments come in
	// the kernel's order. A []float32 or []int32 stands for the device's copy of the slice, which
	// must not begin inside another slice that the device knows. A nil slice is the
	// kernel's null pointer. An int is passed as the kernel's int, a float32 or uint64 as it is.
	Launch(kernel string, grid Grid, args ...any)
}

// Device is a GPU, or another device that computes instead of the CPU. All nets of a
// [Workspace] compute on its device. An operation that devices compute has a method launch beside Do.
type Device interface {
	Recorder
	// String returns the device's name, for display.
	String() string
	// Run computes the kernels that record launches. It calls record only the first time that it
	// sees the key, and replays these launches from then on.
	Run(key any, record func() error) error
	// Upload copies slices to the device, Download back from it. The first launch with a slice
	// makes the device's copy, with the elements that the slice has then. Slices without a copy
	// are skipped. After an error all later calls return it, too.
	Upload(slices ...any) error
	Download(slices ...any) error
	// Fetch begins to copy slices from the device, as they are after the launches so far. wait returns the copies as soon as they
	// have arrived, even if the device has been given more work since. Only wait and Download wait for the device.
	Fetch(slices ...[]float32) (wait func() ([][]float32, error))
}

// Grid is the size of a launch: the number of groups (blocks, in CUDA) in up to three dimensions,
// where 0 stands for 1, and the members (threads) of a group. The kernel's LAUNCH has the same Members.
type Grid struct {
	X, Y, Z int
	Members int
}

// groupSize is the size of a group of most kernels, GROUP in device.h.
const groupSize = 128

// elementGrid is the grid with a member for each of n elements.
func elementGrid(n int) Grid { return Grid{X: (n + groupSize - 1) / groupSize, Members: groupSize} }

// groupPerRowGrid is the grid with a group for each of n rows.
func groupPerRowGrid(n int) Grid { return Grid{X: n, Members: groupSize} }

// teamPerRowGrid is the grid with a team of members for each of n rows, TEAM in device.h.
func teamPerRowGrid(n int) Grid { return elementGrid(n * 32) }

// matrixGrid is the grid with a member for each element of a matrix, ROW and COL in device.h.
func matrixGrid(rows, cols int) Grid {
	return Grid{X: rows, Y: (cols + groupSize - 1) / groupSize, Members: groupSize}
}

// launcher is an operation that devices compute. Its kernels compute what Do does, and launch
// returns the tensor that Do would. launch is called once, and later runs replay its launches. So
// numbers that change from run to run cannot be arguments: they are in memory that is uploaded, as
// the clock's key is.
type launcher interface {
	launch(d Recorder, in *inputs) gorgonia.Value
}

// runOn computes the program on a device.
func (p *Program) runOn(d Device) error {
	if err := d.Upload(p.buffersToUpload()...); err != nil {
		return err
	}
	return d.Run(p, func() error { return p.net.launchAll(d) })
}

// buffersToUpload returns the memory that the CPU may have changed since the last run.
func (p *Program) buffersToUpload() []any {
	n := p.net
	var fresh []any
	for _, x := range n.inputs {
		if !slices.Contains(n.copiedInputs, x) {
			fresh = append(fresh, x.Value().Data())
		}
	}
	n.copiedInputs = nil
	if n.clock != nil {
		fresh = append(fresh, n.clock.deviceRandomKey())
	}
	return fresh
}

// launchAll launches the operations in the order in which they were added: the inputs of each come
// before it.
func (n *Net) launchAll(d Device) error {
	n.results = map[int64]gorgonia.Value{}
	for _, node := range n.graph.AllNodes() {
		if node.Op() == nil || node.Op().Arity() == 0 { // an input, or a constant
			continue
		}
		var in inputs
		for from := n.graph.From(node.ID()); from.Next(); {
			in.values = append(in.values, n.value(from.Node().(*gorgonia.Node)))
		}
		if slices.Contains(in.values, nil) {
			return fmt.Errorf("%v comes before one of its inputs", node.Op())
		}
		op, ok := node.Op().(launcher)
		if !ok && strings.HasPrefix(node.Op().String(), "+") { // Gorgonia's own operation, which adds up the gradients of a tensor
			op, ok = &sum{y: n.space.tensor(fmt.Sprint("sum.", node.ID()), node.Shape()...)}, true
		}
		if !ok {
			return fmt.Errorf("devices have no kernel for %v", node.Op())
		}
		n.results[node.ID()] = op.launch(d, &in)
		if in.err != nil {
			return fmt.Errorf("%v: %w", node.Op(), in.err)
		}
	}
	return nil
}

// sum adds two tensors.
type sum struct{ y *tensor.Dense }

func (s *sum) launch(d Recorder, in *inputs) gorgonia.Value {
	y := s.y.Data().([]float32)
	d.Launch("add", elementGrid(len(y)), y, in.at(0, len(y)), in.at(1, len(y)), len(y))
	return s.y
}

func (p *pick) launch(Recorder, *inputs) gorgonia.Value { return p.out }

// value returns what a node had in the last run, or nil if there was no run. If a device computed it,
// download its elements before reading them.
func (n *Net) value(node *gorgonia.Node) gorgonia.Value {
	if v, ok := n.results[node.ID()]; ok {
		return v
	}
	return node.Value()
}

// download copies x, the elements of a value, from the device, if the net has one.
func (n *Net) download(x any) error {
	slice, ok := x.([]float32)
	if d := n.space.Device; d != nil && ok {
		return d.Download(slice)
	}
	return nil
}

// deviceOf is the device that computes the gradients of the weights; nil if the CPU does.
func deviceOf(weights []*Trainable) Device {
	if len(weights) == 0 || weights[0].net == nil { // a weight may be without a net
		return nil
	}
	return weights[0].net.space.Device
}

// labels returns the class numbers that input i has, of which there must be n.
func (in *inputs) labels(i, n int) []int32 {
	labels, ok := in.values[i].Data().([]int32)
	if in.err == nil && (!ok || len(labels) != n) {
		in.err = fmt.Errorf("input %d is %T, want %d int32", i, in.values[i].Data(), n)
	}
	return labels
}

// scalarValue returns the first element of x as a value. Kernels write a loss there.
func scalarValue(x []float32) gorgonia.Value {
	return tensor.New(tensor.WithShape(1), tensor.WithBacking(x[:1]))
}
