package main

import (
	"fmt"

	"github.com/mmcloughlin/avo/attr"
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"

	"swath/trainer/nn/gen/isa"
)

// attention writes what one attention head needs: products of small matrices in place, and a softmax of columns. The
// scores of a head lie transposed, a row for each key and a lane for each query, so that a softmax needs no sums across
// a vector.
func (i *set) attention() {
	for v, rows := range i.narrow {
		for _, r := range rows {
			i.narrowProduct(r, v+1)
		}
		i.softmaxColumns(v + 1)
		i.softmaxColumnsGrad(v + 1)
	}
}

// narrowProduct writes a product for a C that is at most nv vectors wide. A tile has the given number of rows.
func (i *set) narrowProduct(rows, nv int) {
	name := fmt.Sprintf("narrow%dx%d%s", rows, nv, i.Name)
	TEXT(name, attr.NOSPLIT, "func(m, k int, a *float32, rs, ks int, b *float32, bs, cols int, c *float32, ldc int, ahead *float32, stride int)")
	Pragma("noescape")
	Doc(fmt.Sprintf("%s sets m rows, a multiple of %d, of cols columns of C to A·B, which has more than %d and at most %d.", name, rows, (nv-1)*i.Lanes, nv*i.Lanes),
		"A[r,l] is at a[r·rs+l·ks], B[l,j] at b[l·bs+j]. It fetches from ahead into the second-level cache, and advances by",
		"stride bytes, every step.")
	cols := GP64()
	Load(Param("cols"), cols)
	SUBQ(U32(uint32((nv-1)*i.Lanes)), cols)
	mask := i.Mask(cols)
	a0, b, k, c := Load(Param("a"), GP64()), GP64(), GP64(), Load(Param("c"), GP64())
	rs, ks := Load(Param("rs"), GP64()), Load(Param("ks"), GP64())
	bs, ldc := Load(Param("bs"), GP64()), Load(Param("ldc"), GP64())
	for _, r := range []reg.Register{rs, ks, bs, ldc} {
		SHLQ(U8(2), r)
	}
	ahead := Load(Param("ahead"), GP64())
	a := make([]reg.GPVirtual, (rows+2)/3) // one pointer serves three rows
	for g := range a {
		a[g] = GP64()
	}
	acc := make([][]reg.VecVirtual, rows)
	for r := range acc {
		for range nv {
			acc[r] = append(acc[r], i.Vec())
		}
	}
	bv, av := make([]reg.VecVirtual, nv), i.Vec()
	masks := make([]reg.Register, nv)
	masks[nv-1] = mask
	for v := range bv {
		bv[v] = i.Vec()
	}

	Label("tile")
	for r := range acc {
		for v := range bv {
			VXORPS(acc[r][v], acc[r][v], acc[r][v])
		}
	}
	MOVQ(a0, a[0])
	for g := 1; g < len(a); g++ {
		LEAQ(Mem{Base: a[g-1], Index: rs, Scale: 2}, a[g])
		ADDQ(rs, a[g])
	}
	Load(Param("b"), b)
	Load(Param("k"), k)
	Label("step")
	for v := range bv {
		i.LoadInto(Mem{Base: b, Disp: v * i.Bytes()}, masks[v], bv[v])
	}
	for r := range acc {
		m := Mem{Base: a[r/3]}
		if r%3 > 0 {
			m.Index, m.Scale = rs, uint8(r%3)
		}
		VBROADCASTSS(m, av)
		for v := range bv {
			VFMADD231PS(bv[v], av, acc[r][v])
		}
	}
	for _, p := range a {
		ADDQ(ks, p)
	}
	PREFETCHT1(Mem{Base: ahead})
	ADDQ(isa.Address("stride"), ahead)
	ADDQ(bs, b)
	DECQ(k)
	JNZ(LabelRef("step"))
	out := func(masks []reg.Register) {
		for r := range acc {
			for v := range bv {
				i.Store(acc[r][v], masks[v], Mem{Base: c, Disp: v * i.Bytes()})
			}
			ADDQ(ldc, c)
		}
	}
	if !i.Wide() { // in AVX2 a store with a mask may be slow
		CMPQ(isa.Address("cols"), U8(uint8(nv*i.Lanes)))
		JNE(LabelRef("masked"))
		out(make([]reg.Register, nv))
		JMP(LabelRef("next"))
		Label("masked")
	}
	out(masks)
	Label("next")
	for range rows {
		ADDQ(rs, a0)
	}
	SUBQ(U8(uint8(rows)), isa.Address("m"))
	JG(LabelRef("tile"))
	isa.End()
}

// columns writes a loop over the rows of matrices with the same n and ld, which begin at starts. body gets the addresses of
// the current row.
func (i *set) columns(label string, n, ld reg.Register, starts []reg.Register, body func(at []reg.Register)) {
	at := make([]reg.Register, len(starts))
	for j, s := range starts {
		at[j] = GP64()
		MOVQ(s, at[j])
	}
	left := GP64()
	MOVQ(n, left)
	Label(label)
	body(at)
	for _, p := range at {
		ADDQ(ld, p)
	}
	DECQ(left)
	JNZ(LabelRef(label))
}

func (i *set) softmaxColumns(nv int) {
	i.Function(fmt.Sprintf("softmaxColumns%d", nv), "func(p *float32, n, ld int, scale float32)",
		fmt.Sprintf("sets each of the columns of p, n rows of %d, ld apart, to the softmax of the column times scale.", nv*i.Lanes))
	n, ld := Load(Param("n"), GP64()), Load(Param("ld"), GP64())
	SHLQ(U8(2), ld)
	start := []reg.Register{Load(Param("p"), GP64())}
	scale := i.Broadcast("scale")
	top, sum := make([]reg.VecVirtual, nv), make([]reg.VecVirtual, nv)
	at := func(p reg.Register, v int) Mem { return Mem{Base: p, Disp: v * i.Bytes()} }
	for v := range top {
		top[v], sum[v] = i.Load(at(start[0], v), nil), i.Zero()
	}
	// A NaN may hide a larger number, but makes its column NaN in any case.
	i.columns("max", n, ld, start, func(p []reg.Register) {
		for v := range top {
			VMAXPS(at(p[0], v), top[v], top[v])
		}
	})
	if i.Wide() {
		for v := range top {
			VMULPS(scale, top[v], top[v])
		}
		i.columns("exp", n, ld, start, func(p []reg.Register) {
			for v := range top {
				x := i.Load(at(p[0], v), nil)
				VFMSUB213PS(top[v], scale, x)
				VMAXPS(x, i.FloatReg(expMin), x)
				e := i.expOf(x)
				VMOVUPS(e, at(p[0], v))
				VADDPS(e, sum[v], sum[v])
			}
		})
	} else {
		i.expColumns(start[0], n, ld, scale, top, sum)
	}
	for v := range sum {
		one := i.FloatReg(1)
		VDIVPS(sum[v], one, sum[v])
	}
	i.columns("scale", n, ld, start, func(p []reg.Register) {
		for v := range sum {
			VMOVUPS(i.op3(VMULPS, at(p[0], v), sum[v]), at(p[0], v))
		}
	})
	isa.End()
}

// exp2Coefficients approximate 2ʳ for |r| ≤ 1/2, with a relative error of 1e-7 (minimax).
var exp2Coefficients = []float64{0.00132647271, 0.00967151265, 0.0555073374, 0.240222421, 0.693146978, 1}

// expColumns writes, for AVX2, the pass that replaces each element x by exp(scale·(x - top)) and adds it to sum. The
// argument is never positive, so one power of two covers its range, unlike in expOf. One exponential is a long chain of
// dependent instructions, so the pass interleaves four of them.
func (i *set) expColumns(start, n, ld reg.Register, scale reg.VecVirtual, top, sum []reg.VecVirtual) {
	const (
		chains = 4
		// Adding round to a number leaves the nearest integer, plus the bias of the exponent, in the lowest bits.
		round = 3<<22 + 127
	)
	// The chains need all registers but those of the sums.
	spill := func(v reg.VecVirtual) Mem {
		m := AllocLocal(i.Bytes())
		VMOVUPS(v, m)
		return m
	}
	factor := spill(i.op3(VMULPS, isa.Float(log2e), scale))
	var tops []Mem
	for _, v := range top {
		tops = append(tops, spill(v))
	}
	row, left := GP64(), GP64()
	MOVQ(start, row)
	MOVQ(n, left)
	loop := func(label, next string, rows int) {
		Label(label)
		CMPQ(left, U8(uint8(rows)))
		JL(LabelRef(next))
		type chain struct {
			at      Mem
			column  int
			x, n, p reg.VecVirtual
		}
		var all []*chain
		for range rows {
			base := GP64()
			MOVQ(row, base)
			ADDQ(ld, row)
			for v := range top {
				c := &chain{at: Mem{Base: base, Disp: v * i.Bytes()}, column: v, n: i.Vec(), p: i.Vec()}
				c.x = i.Load(c.at, nil)
				VSUBPS(tops[v], c.x, c.x)
				all = append(all, c)
			}
		}
		each := func(f func(c *chain)) {
			for _, c := range all {
				f(c)
			}
		}
		with := func(constant Mem, f func(c *chain, k reg.VecVirtual)) {
			k := i.Load(constant, nil)
			each(func(c *chain) { f(c, k) })
		}
		with(factor, func(c *chain, k reg.VecVirtual) { VMULPS(k, c.x, c.x) })
		with(isa.Float(-127), func(c *chain, k reg.VecVirtual) { VMAXPS(c.x, k, c.x) }) // gives 0, and keeps NaN
		with(isa.Float(round), func(c *chain, k reg.VecVirtual) {
			VADDPS(k, c.x, c.n)
			VSUBPS(k, c.n, c.p)
		})
		each(func(c *chain) {
			VSUBPS(c.p, c.x, c.x)
			VPSLLD(U8(23), c.n, c.n)
			VMOVUPS(isa.Float(exp2Coefficients[0]), c.p)
		})
		for _, coefficient := range exp2Coefficients[1:] {
			with(isa.Float(coefficient), func(c *chain, k reg.VecVirtual) { VFMADD213PS(k, c.x, c.p) })
		}
		each(func(c *chain) {
			VMULPS(c.n, c.p, c.p)
			VMOVUPS(c.p, c.at)
			VADDPS(c.p, sum[c.column], sum[c.column])
		})
		SUBQ(U8(uint8(rows)), left)
		JMP(LabelRef(label))
	}
	loop("exp", "exp_rest", chains/len(top))
	loop("exp_rest", "exp_done", 1)
	Label("exp_done")
}

func (i *set) softmaxColumnsGrad(nv int) {
	i.Function(fmt.Sprintf("softmaxColumnsGrad%d", nv), "func(dp, p *float32, n, ld int, scale float32)",
		fmt.Sprintf("sets dp, n rows of %d, ld apart, to scale·p·(dp - Σ p·dp), with the sum over each column.", nv*i.Lanes))
	n, ld := Load(Param("n"), GP64()), Load(Param("ld"), GP64())
	SHLQ(U8(2), ld)
	starts := []reg.Register{Load(Param("dp"), GP64()), Load(Param("p"), GP64())}
	scale := i.Broadcast("scale")
	at := func(p reg.Register, v int) Mem { return Mem{Base: p, Disp: v * i.Bytes()} }
	sum := make([]reg.VecVirtual, nv)
	for v := range sum {
		sum[v] = i.Zero()
	}
	i.columns("sum", n, ld, starts, func(p []reg.Register) {
		for v := range sum {
			VFMADD231PS(at(p[0], v), i.Load(at(p[1], v), nil), sum[v])
		}
	})
	i.columns("grad", n, ld, starts, func(p []reg.Register) {
		for v := range sum {
			dp := i.Load(at(p[0], v), nil)
			VSUBPS(sum[v], dp, dp)
			VMULPS(at(p[1], v), dp, dp)
			VMULPS(scale, dp, dp)
			VMOVUPS(dp, at(p[0], v))
		}
	})
	isa.End()
}
