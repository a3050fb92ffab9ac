package nn

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/fnv"
	"slices"

	"github.com/chewxy/hm"
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// baseOp is what all operations share: the static facts that Gorgonia asks for
// while it builds and compiles a graph. An operation embeds it and adds Do.
type baseOp struct {
	label  string    // kind and name, for messages: "linear encoder.0.qkv"
	id     uint64    // unique in its net; without it Gorgonia merges equal nodes
	args   []hm.Type // types of the inputs
	result tensor.Shape
}

// newBaseOp describes an operation on the given inputs.
func (n *Net) newBaseOp(label string, result tensor.Shape, inputs ...*gorgonia.Node) baseOp {
	n.ops++
	b := baseOp{label: label, id: n.ops, result: result}
	for _, in := range inputs {
		b.args = append(b.args, in.Type())
	}
	return b
}

// Arity is the number of inputs.
func (b *baseOp) Arity() int { return len(b.args) }

// Type is the operation's type for Gorgonia's type inference. It is built anew
// on each call because Gorgonia returns it to a pool after use.
func (b *baseOp) Type() hm.Type {
	types := make([]hm.Type, 0, len(b.args)+1)
	types = append(types, b.args...)
	if b.result.IsScalar() {
		types = append(types, tensor.Float32)
	} else {
		types = append(types, gorgonia.TensorType{Dims: b.result.Dims(), Of: tensor.Float32})
	}
	return hm.NewFnType(types...)
}

// InferShape returns the shape of the result, which is fixed when the operation is made.
func (b *baseOp) InferShape(inputs ...gorgonia.DimSizer) (tensor.Shape, error) {
	if len(inputs) != len(b.args) {
		return nil, fmt.Errorf("%s: %d inputs, want %d", b.label, len(inputs), len(b.args))
	}
	return b.result.Clone(), nil
}

// ReturnsPtr, CallsExtern and OverwritesInput tell Gorgonia's register
// allocation that the result is memory of the operation's own.
func (b *baseOp) ReturnsPtr() bool     { return true }
func (b *baseOp) CallsExtern() bool    { return false }
func (b *baseOp) OverwritesInput() int { return -1 }

// WriteHash writes what identifies this operation in its net.
func (b *baseOp) WriteHash(h hash.Hash) {
	var id [8]byte
	binary.LittleEndian.PutUint64(id[:], b.id)
	// A hash.Hash never returns an error.
	_, _ = h.Write([]byte(b.label))
	_, _ = h.Write(id[:])
}

// Hashcode is the 32-bit form of WriteHash.
func (b *baseOp) Hashcode() uint32 {
	h := fnv.New32a()
	b.WriteHash(h)
	return h.Sum32()
}

func (b *baseOp) String() string { return b.label }

// errMismatch reports inputs that do not have the sizes the operation was built for.
func (b *baseOp) errMismatch(err error) error { return fmt.Errorf("%s: %w", b.label, err) }

func (b *baseOp) base() *baseOp { return b }

// forwardOp is what differentiable operations share. Such an operation embeds it and adds Do and SymDiff.
type forwardOp struct {
	baseOp
	net  *Net
	name string // the prefix of the names of its buffers
}

func (n *Net) newForwardOp(label, name string, result tensor.Shape, inputs ...*gorgonia.Node) forwardOp {
	return forwardOp{n.newBaseOp(label, result, inputs...), n, name}
}

// DiffWRT says that the operation is differentiable with regard to all n inputs.
func (f *forwardOp) DiffWRT(n int) []bool { return slices.Repeat([]bool{true}, n) }

// tensor returns the operation's tensor whose name ends in suffix.
func (f *forwardOp) tensor(suffix string, shape ...int) *tensor.Dense {
	return f.net.space.tensor(f.name+suffix, shape...)
}

// floats returns the operation's buffer whose name ends in suffix.
func (f *forwardOp) floats(suffix string, n int) []float32 {
	return f.net.space.floats(f.name+suffix, n)
}

// floats returns the elements of v and checks that there are n of them.
func floats(v gorgonia.Value, n int) ([]float32, error) {
	d, ok := v.Data().([]float32)
	if !ok {
		return nil, fmt.Errorf("input is of type %T, want []float32", v.Data())
	}
	if len(d) != n {
		return nil, fmt.Errorf("input has %d elements, want %d", len(d), n)
	}
	return d, nil
}

// inputs collects the float32 inputs of one Do call; the first error sticks.
type inputs struct {
	values []gorgonia.Value
	err    error
}

// at returns the elements of input i, of which there must be n.
func (in *inputs) at(i, n int) []float32 {
	if in.err != nil {
		return nil
	}
	if i >= len(in.values) {
		in.err = errors.New("an input is missing")
		return nil
	}
	d, err := floats(in.values[i], n)
	if err != nil {
		in.err = fmt.Errorf("input %d: %w", i, err)
	}
	return d
}

// pick returns another result of a backward operation, because Gorgonia allows one
// value for an operation. The backward operation returns the gradient of its first
// input, and each pick the gradient of a weight. A pick has the backward operation as
// its input, so it runs afterwards.
type pick struct {
	baseOp
	out *tensor.Dense
}

// Do returns the gradient, which the backward operation has filled before.
func (p *pick) Do(...gorgonia.Value) (gorgonia.Value, error) { return p.out, nil }

// pick adds a node that returns out, a tensor filled by the operation of node from.
func (n *Net) pick(label string, from *gorgonia.Node, out *tensor.Dense) (*gorgonia.Node, error) {
	return gorgonia.ApplyOp(&pick{baseOp: n.newBaseOp(label, out.Shape(), from), out: out}, from)
}
