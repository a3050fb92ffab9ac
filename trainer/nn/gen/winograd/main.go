// Command winograd writes the assembly of package winograd, with avo (https://github.com/mmcloughlin/avo). It is a module
// of its own, so that swath itself does not depend on avo; `go generate ./trainer/nn/winograd` runs it. Its output is
// committed and reproducible.
//
// Each function is described once, for a vector width, and emitted twice: for AVX-512 (F, VL, DQ, BW) and for AVX2
// with BMI2. Package winograd's portable.go says what the functions compute, in the same order.
package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"

	"swath/trainer/nn/gen/isa"
)

// set is an instruction set, with what the kernels here have in common.
type set struct{ *isa.Set }

func main() {
	ConstraintExpr("amd64")
	for _, i := range []*set{{isa.AVX512}, {isa.AVX2}} {
		i.from("fromPatch2", 3, 3, i.patchSmall)
		i.from("fromBlock2", 2, 3, i.blockSmall)
		i.to("toPatch2", 3, 3, 1, i.patchSmallT)
		i.to("toBlock2", 2, 3, 0, i.blockSmallT)
		i.from("fromPatch4", 5, 5, i.patchLarge)
		i.from("fromBlock4", 4, 5, i.blockLarge)
		i.from("fromFilter4", 2, 5, i.filterLarge)
		i.to("toPatch4", 5, 5, 1, i.patchLargeT)
		i.to("toBlock4", 4, 5, 0, i.blockLargeT)
		i.to("toFilter4", 2, 5, 0, i.filterLargeT)
		i.from("fromBlock3", 3, 5, i.blockMedium)
		i.from("fromFilter3", 3, 5, i.filterMedium)
		i.to("toPatch3", 5, 5, 2, i.patchLargeT)
		i.to("toBlock3", 3, 5, 0, i.blockMediumT)
		i.to("toFilter3", 3, 5, 0, i.filterMediumT)
	}
	Generate()
}

// line is the transform of a row or a column. It passes on each result as soon as it is computed, because registers are
// scarce.
type line func(x []reg.VecVirtual, result func(j int, v reg.VecVirtual))

func (i *set) patchSmall(d []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.sub(d[0], d[1]))
	result(2, i.sub(d[2], d[1]))
	result(1, d[1])
}

func (i *set) patchSmallT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(1, i.sub(i.sub(m[1], m[0]), m[2]))
	result(0, m[0])
	result(2, m[2])
}

func (i *set) blockSmall(y []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(1, i.add(y[0], y[1]))
	result(0, y[0])
	result(2, y[1])
}

func (i *set) blockSmallT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.add(m[0], m[1]))
	result(1, i.add(m[1], m[2]))
}

func (i *set) patchLarge(d []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.sub(i.add(d[0], d[3]), i.times(1.5, i.add(d[1], d[2]))))
	result(4, i.sub(i.add(d[1], d[4]), i.times(1.5, i.add(d[2], d[3]))))
	result(2, i.plus(d[1], 0.5, i.sub(d[2], d[3])))
	result(3, i.plus(d[3], 0.5, i.sub(d[2], d[1])))
	result(1, i.sub(i.times(2.5, d[2]), i.add(d[1], d[3])))
}

func (i *set) patchLargeT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	first, last := i.times(1.5, m[0]), i.times(1.5, m[4])
	result(1, i.add(i.plus(i.sub(m[2], m[1]), -0.5, m[3]), i.sub(m[4], first)))
	result(3, i.add(i.plus(i.sub(m[3], m[1]), -0.5, m[2]), i.sub(m[0], last)))
	result(0, m[0])
	result(4, m[4])
	result(2, i.sub(i.plus(i.times(2.5, m[1]), 0.5, i.add(m[2], m[3])), i.add(first, last)))
}

func (i *set) blockLarge(y []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(1, i.sub(i.add(y[0], y[2]), i.add(y[1], y[3])))
	result(2, i.plus(i.plus(i.plus(y[3], 2, y[2]), 4, y[1]), 8, y[0]))
	result(3, i.plus(i.plus(i.plus(y[0], 2, y[1]), 4, y[2]), 8, y[3]))
	result(0, y[0])
	result(4, y[3])
}

func (i *set) blockLargeT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.plus(i.add(i.add(m[0], m[1]), m[3]), 8, m[2]))
	result(3, i.plus(i.add(i.sub(m[4], m[1]), m[2]), 8, m[3]))
	result(2, i.plus(i.plus(m[1], 2, m[2]), 4, m[3]))
	result(1, i.plus(i.sub(i.add(m[3], m[3]), m[1]), 4, m[2]))
}

const ninth = 1.0 / 9

func (i *set) filterLarge(g []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(1, i.times(2*ninth, i.sub(g[0], g[1])))
	result(2, i.times(ninth, i.plus(g[1], 2, g[0])))
	result(3, i.times(ninth, i.plus(g[0], 2, g[1])))
	result(0, g[0])
	result(4, g[1])
}

func (i *set) filterLargeT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.add(m[0], i.times(ninth, i.plus(m[3], 2, i.add(m[1], m[2])))))
	result(1, i.add(m[4], i.times(ninth, i.plus(m[2], 2, i.sub(m[3], m[1])))))
}

func (i *set) blockMedium(y []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(1, i.sub(i.add(y[0], y[2]), y[1]))
	result(2, i.plus(i.plus(y[2], 2, y[1]), 4, y[0]))
	result(3, i.plus(i.plus(y[0], 2, y[1]), 4, y[2]))
	result(0, y[0])
	result(4, y[2])
}

func (i *set) blockMediumT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	result(0, i.plus(i.add(i.add(m[0], m[1]), m[3]), 4, m[2]))
	result(2, i.plus(i.add(i.add(m[4], m[1]), m[2]), 4, m[3]))
	sum := i.add(m[2], m[3])
	result(1, i.sub(i.add(sum, sum), m[1]))
}

// filterScale multiplies the three inner points by the factors in which filterMedium differs from blockMedium.
func (i *set) filterScale(j int, v reg.VecVirtual) reg.VecVirtual {
	switch j {
	case 1:
		return i.times(2*ninth, v)
	case 2, 3:
		return i.times(ninth, v)
	}
	return v
}

func (i *set) filterMedium(g []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	i.blockMedium(g, func(j int, v reg.VecVirtual) { result(j, i.filterScale(j, v)) })
}

func (i *set) filterMediumT(m []reg.VecVirtual, result func(int, reg.VecVirtual)) {
	for j, v := range m {
		m[j] = i.filterScale(j, v)
	}
	i.blockMediumT(m, result)
}

// from writes the transform to side×side points of squares of size×size vectors.
func (i *set) from(name string, size, side int, f line) {
	i.function(name, "func(points []float32, step int, x *[]float32, n int)")
	points, x := i.points(side), pointer("x")
	hold := i.hold(size * side)
	i.vectors(func(at func(base reg.Register) Mem, mask reg.Register) {
		column := GP64()
		LEAQ(at(points.base), column)
		i.both(size, side, hold, f,
			func(r, c int) reg.VecVirtual { return i.Load(at(slice(x, r*size+c)), mask) },
			func(r, c int, v reg.VecVirtual) { i.Store(v, mask, points.at(column, points.down, r)) },
			func(int) { ADDQ(points.across[1], column) })
	})
}

// to writes the transform of side×side points to squares of size×size vectors. It adds to the first overlap rows
// and columns instead of setting them.
func (i *set) to(name string, size, side, overlap int, f line) {
	i.function(name, "func(x *[]float32, points []float32, step int, n int)")
	points, x := i.points(side), pointer("x")
	hold := i.hold(side * size)
	i.vectors(func(at func(base reg.Register) Mem, mask reg.Register) {
		row := GP64()
		LEAQ(at(points.base), row)
		i.both(side, size, hold, f,
			func(r, c int) reg.VecVirtual {
				v := i.Load(points.at(row, points.across, c), mask)
				if c == side-1 && r < side-1 {
					ADDQ(points.down[1], row)
				}
				return v
			},
			func(r, c int, v reg.VecVirtual) {
				to := at(slice(x, r*size+c))
				if r < overlap || c < overlap {
					v = i.add(i.Load(to, mask), v)
				}
				i.Store(v, mask, to)
			},
			func(int) {})
	})
}

// both writes the transform of in×in vectors to out×out: f along each row, then along each column.
func (i *set) both(in, out int, hold func(at int, v reg.VecVirtual) func() reg.VecVirtual, f line,
	load func(r, c int) reg.VecVirtual, store func(r, c int, v reg.VecVirtual), next func(c int)) {
	held := make([]func() reg.VecVirtual, in*out)
	for r := range in {
		x := make([]reg.VecVirtual, in)
		for c := range x {
			x[c] = load(r, c)
		}
		f(x, func(c int, v reg.VecVirtual) { held[r*out+c] = hold(r*out+c, v) })
	}
	for c := range out {
		x := make([]reg.VecVirtual, in)
		for r := range x {
			x[r] = held[r*out+c]()
		}
		f(x, func(r int, v reg.VecVirtual) { store(r, c, v) })
		if c < out-1 {
			next(c)
		}
	}
}

// narrowHeld is how many vectors AVX2, with its 16 registers, holds in registers between the pass over rows and the pass
// over columns. If there are more, stackHeld of them go to the stack, which is as many as fit its frame.
const (
	narrowHeld = 9
	stackHeld  = 20
)

// hold returns a function that keeps vector number at, of the given number of vectors. It returns a function that reads
// the vector again.
func (i *set) hold(vectors int) func(at int, v reg.VecVirtual) func() reg.VecVirtual {
	inRegister := func(_ int, v reg.VecVirtual) func() reg.VecVirtual { return func() reg.VecVirtual { return v } }
	if i.Wide() || vectors <= narrowHeld {
		return inRegister
	}
	frame := AllocLocal(min(vectors, stackHeld) * i.Bytes())
	return func(at int, v reg.VecVirtual) func() reg.VecVirtual {
		if at >= stackHeld {
			return inRegister(at, v)
		}
		m := frame.Offset(at * i.Bytes())
		VMOVUPS(v, m)
		return func() reg.VecVirtual { return i.Load(m, nil) }
	}
}

// grid is where the points of a tile are: the distances, in bytes, of steps along a row and along a column. Only 1 and 3
// steps have a register, because an address can scale a register for 2 and 4 steps.
type grid struct {
	base         reg.GPVirtual
	across, down [4]reg.GPVirtual // 1 and 3 steps
}

func (i *set) points(side int) grid {
	g := grid{base: Load(Param("points").Base(), GP64()).(reg.GPVirtual)}
	step := Load(Param("step"), GP64()).(reg.GPVirtual)
	SHLQ(U8(2), step)
	g.across[1] = step
	g.across[3] = triple(step)
	if side == 3 {
		g.down[1] = g.across[3]
	} else {
		g.down[1] = GP64()
		LEAQ(Mem{Base: step, Index: step, Scale: 4}, g.down[1])
	}
	g.down[3] = triple(g.down[1])
	return g
}

func triple(x reg.GPVirtual) reg.GPVirtual {
	d := GP64()
	LEAQ(Mem{Base: x, Index: x, Scale: 2}, d)
	return d
}

// at returns the point that is n steps from base.
func (g grid) at(base reg.Register, steps [4]reg.GPVirtual, n int) Mem {
	switch n {
	case 0:
		return Mem{Base: base}
	case 3:
		return Mem{Base: base, Index: steps[3], Scale: 1}
	default:
		return Mem{Base: base, Index: steps[1], Scale: uint8(n)}
	}
}

// function starts a function.
func (i *set) function(name, signature string) {
	i.Function(name, signature, fmt.Sprintf("is %s of package winograd's portable set.", name[:len(name)-1]))
}

func pointer(name string) reg.GPVirtual { return Load(Param(name), GP64()).(reg.GPVirtual) }

// vectors emits body for each vector of n elements, at a moving offset from any pointer. If the last elements do not fill a
// vector, body gets a mask for them.
func (i *set) vectors(body func(at func(base reg.Register) Mem, mask reg.Register)) {
	n := Load(Param("n"), GP64()).(reg.GPVirtual)
	offset := GP64()
	XORQ(offset, offset)
	at := func(base reg.Register) Mem { return Mem{Base: base, Index: offset, Scale: 1} }
	SUBQ(U8(uint8(i.Lanes)), n)
	JL(LabelRef("tail"))
	Label("loop")
	body(at, nil)
	ADDQ(U8(uint8(4*i.Lanes)), offset)
	SUBQ(U8(uint8(i.Lanes)), n)
	JGE(LabelRef("loop"))
	Label("tail")
	ADDQ(U8(uint8(i.Lanes)), n)
	JZ(LabelRef("done"))
	body(at, i.Mask(n))
	Label("done")
	isa.End()
}

// headers is the size of a slice's header, whose first word is the address.
const headers = 24

// slice returns the address of the elements of slice j, in a row of slices from first on. The register is free again after
// its use.
func slice(first reg.Register, j int) reg.GPVirtual {
	p := GP64()
	MOVQ(Mem{Base: first, Disp: headers * j}, p)
	return p
}

// add returns x + y.
func (i *set) add(x, y reg.VecVirtual) reg.VecVirtual {
	d := i.Vec()
	VADDPS(y, x, d)
	return d
}

// sub returns x - y.
func (i *set) sub(x, y reg.VecVirtual) reg.VecVirtual {
	d := i.Vec()
	VSUBPS(y, x, d)
	return d
}

// times returns factor·x.
func (i *set) times(factor float64, x reg.VecVirtual) reg.VecVirtual {
	d := i.Vec()
	VMULPS(isa.Float(factor), x, d)
	return d
}

// plus returns x + factor·y.
func (i *set) plus(x reg.VecVirtual, factor float64, y reg.VecVirtual) reg.VecVirtual {
	d := i.Vec()
	VMOVAPS(x, d)
	VFMADD231PS(isa.Float(factor), y, d)
	return d
}
