package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"

	"swath/trainer/nn/gen/isa"
)

// The vector functions take the signatures of package kernel's set. Each goes over its slices vector by vector, and
// over the last few elements with a mask, so that an element's result does not depend on its place.
func (i *set) vectors() {
	i.exp()
	i.tanh()
	i.gelu()
	i.expSum()
	i.softmaxGrad()
	i.maximum()
	i.elementwise("add", "dst[i] = x[i] + y[i]", func(x, y reg.VecVirtual) { VADDPS(y, x, x) })
	i.elementwise("mul", "dst[i] = x[i]·y[i]", func(x, y reg.VecVirtual) { VMULPS(y, x, x) })
	i.axpy()
	i.scale()
	i.sum()
	i.dot()
	i.adam()
	i.dropout()
}

// each emits body for every vector of the slices, and advances their pointers. If the last elements do not fill a vector,
// body gets a mask for them.
func (i *set) each(length string, slices []string, body func(mem []Mem, mask reg.Register)) {
	i.pass("", length, slices, body)
}

// pass is each, with a prefix for its labels, for functions that make several passes.
func (i *set) pass(name, length string, slices []string, body func(mem []Mem, mask reg.Register)) {
	n, mem := loadSlices(length, slices)
	i.passFrom(name, n, mem, body)
}

// loadSlices returns the length of one slice, and the addresses of several.
func loadSlices(length string, slices []string) (reg.Register, []Mem) {
	n := Load(Param(length).Len(), GP64())
	mem := make([]Mem, len(slices))
	for s, name := range slices {
		mem[s] = Mem{Base: Load(Param(name).Base(), GP64())}
	}
	return n, mem
}

// passFrom is pass over the n elements that are left at mem.
func (i *set) passFrom(name string, n reg.Register, mem []Mem, body func(mem []Mem, mask reg.Register)) {
	SUBQ(U8(uint8(i.Lanes)), n)
	JL(LabelRef(name + "tail"))
	Label(name + "loop")
	body(mem, nil)
	for _, m := range mem {
		ADDQ(U8(uint8(i.Bytes())), m.Base)
	}
	SUBQ(U8(uint8(i.Lanes)), n)
	JGE(LabelRef(name + "loop"))
	Label(name + "tail")
	ADDQ(U8(uint8(i.Lanes)), n)
	JZ(LabelRef(name + "done"))
	body(mem, i.Mask(n.(reg.GPVirtual)))
	Label(name + "done")
}

// op3 returns f(x, y) in a new register; f has Go's order of operands.
func (i *set) op3(f func(ops ...Op), y Op, x reg.Register) reg.VecVirtual {
	d := i.Vec()
	f(y, x, d)
	return d
}

// horner evaluates a polynomial at t, the coefficient of the highest power first.
func (i *set) horner(t reg.VecVirtual, coefficients ...float64) reg.VecVirtual {
	p := i.FloatReg(coefficients[0])
	for _, c := range coefficients[1:] {
		VFMADD213PS(isa.Float(c), t, p)
	}
	return p
}

// The constants are those of vector_portable.go, where they are explained.
var (
	expCoefficients  = []float64{1.9875691500e-4, 1.3981999507e-3, 8.3334519073e-3, 4.1665795894e-2, 1.6666665459e-1, 5.0000001201e-1}
	tanhCoefficients = []float64{-5.70498872745e-3, 2.06390887954e-2, -5.37397155531e-2, 1.33314422036e-1, -3.33332819422e-1}
	phiCoefficients  = []float64{
		0.025598603422552723, -0.1250756751580752, 0.20662137999779182, -0.14594757873542732, 0.14297962716525706,
		0.027260534339331566, 0.08809751819014776, 0.08885675303520026, 0.0958673218753482, 0.09574151729372936,
	}
)

// The constants of SplitMix64, as in vector_portable.go.
const (
	golden uint64 = 0x9e3779b97f4a7c15
	mixA   uint64 = 0xbf58476d1ce4e5b9
	mixB   uint64 = 0x94d049bb133111eb
)

const (
	log2e       = 1.44269504088896341
	ln2Hi       = 0.693359375
	ln2Lo       = -2.12194440e-4
	expMax      = 89 // rounds to +Inf without special handling
	expMin      = -104
	tanhSmall   = 0.625
	phiC        = 0.24
	phiArgument = 15
	invSqrt2Pi  = 0.3989422804014327

	signBit   = 0x80000000
	magnitude = 0x7fffffff
)

// clamp limits v to [expMin, expMax]. Where an operand is NaN, MIN and MAX return the second, here v.
func (i *set) clamp(v reg.VecVirtual) {
	VMINPS(v, i.FloatReg(expMax), v)
	VMAXPS(v, i.FloatReg(expMin), v)
}

// expOf returns exp(x) for x in about [-126, 89]; x is overwritten.
func (i *set) expOf(x reg.VecVirtual) reg.VecVirtual {
	n := i.op3(VMULPS, isa.Float(log2e), x)
	if i.Wide() {
		VRNDSCALEPS(U8(8), n, n) // to the nearest integer, ties to even
	} else {
		VROUNDPS(U8(8), n, n)
	}
	VFNMADD231PS(isa.Float(ln2Hi), n, x)
	VFNMADD231PS(isa.Float(ln2Lo), n, x)
	p := i.horner(x, append(append([]float64{}, expCoefficients...), 1, 1)...)
	if i.Wide() {
		VSCALEFPS(n, p, p)
		return p
	}
	// 2ⁿ in two factors, as n goes beyond the exponents of a float32.
	e, half := i.Vec(), i.Vec()
	VCVTPS2DQ(n, e)
	VPSRAD(U8(1), e, half)
	VPSUBD(half, e, e)
	for _, f := range []reg.VecVirtual{half, e} {
		VPADDD(isa.Bits(127), f, f)
		VPSLLD(U8(23), f, f)
		VMULPS(f, p, p)
	}
	return p
}

// choose returns yes where x < limit, else no.
func (i *set) choose(x reg.VecVirtual, limit Mem, yes, no reg.VecVirtual) reg.VecVirtual {
	const less = 1 // ordered: false for NaN
	d := i.Vec()
	if i.Wide() {
		k := K()
		VCMPPS(U8(less), limit, x, k)
		VBLENDMPS(yes, no, k, d)
		return d
	}
	m := i.Vec()
	VCMPPS(U8(less), limit, x, m)
	VBLENDVPS(m, yes, no, d)
	return d
}

func (i *set) exp() {
	i.Function("exp", "func(dst, x []float32)", "sets dst[i] = exp(x[i]).")
	i.each("x", []string{"dst", "x"}, func(mem []Mem, mask reg.Register) {
		x := i.Load(mem[1], mask)
		i.clamp(x)
		i.Store(i.expOf(x), mask, mem[0])
	})
	isa.End()
}

func (i *set) tanh() {
	i.Function("tanh", "func(dst, x []float32)", "sets dst[i] = tanh(x[i]).")
	i.each("x", []string{"dst", "x"}, func(mem []Mem, mask reg.Register) {
		x := i.Load(mem[1], mask)
		ax := i.op3(VANDPS, isa.Bits(magnitude), x)
		sign := i.op3(VANDPS, isa.Bits(signBit), x)
		e := i.op3(VADDPS, ax, ax)
		i.clamp(e)
		e = i.expOf(e)
		one := i.FloatReg(1)
		VADDPS(one, e, e)
		large := i.FloatReg(2)
		VDIVPS(e, large, large)
		VSUBPS(large, one, large)

		z := i.op3(VMULPS, ax, ax)
		small := i.horner(z, tanhCoefficients...)
		VMULPS(z, small, small)
		VFMADD213PS(ax, ax, small)

		y := i.choose(ax, isa.Float(tanhSmall), small, large)
		VORPS(sign, y, y)
		i.Store(y, mask, mem[0])
	})
	isa.End()
}

// normal returns min(|x|, phiArgument), Φ(x) and exp(-x²/2).
func (i *set) normal(x reg.VecVirtual) (z, cdf, e reg.VecVirtual) {
	z = i.op3(VANDPS, isa.Bits(magnitude), x)
	VMINPS(z, i.FloatReg(phiArgument), z)
	e = i.op3(VMULPS, isa.Float(-0.5), z)
	VMULPS(z, e, e)
	e = i.expOf(e)
	one := i.FloatReg(1)
	d := i.FloatReg(phiC)
	VFMADD213PS(one, z, d)
	t := i.op3(VDIVPS, d, one)
	q := i.horner(t, phiCoefficients...)
	VMULPS(t, q, q)
	VMULPS(e, q, q)
	upper := i.op3(VSUBPS, q, one)
	// If x < 0, or x is NaN, Φ(x) is the tail itself. choose compares with "less", so it compares -x.
	minus := i.op3(VXORPS, isa.Bits(signBit), x)
	return z, i.choose(minus, isa.Float(0), upper, q), e
}

func (i *set) gelu() {
	i.Function("gelu", "func(dst, x []float32)", "sets dst[i] = x[i]·Φ(x[i]).")
	i.each("x", []string{"dst", "x"}, func(mem []Mem, mask reg.Register) {
		x := i.Load(mem[1], mask)
		_, cdf, _ := i.normal(x)
		VMULPS(x, cdf, cdf)
		i.Store(cdf, mask, mem[0])
	})
	isa.End()
}

func (i *set) expSum() {
	i.Function("expSum", "func(dst, x []float32, shift float32) float32", "sets dst[i] = exp(x[i] - shift) and returns the sum of dst.")
	shift := i.Broadcast("shift")
	sum := i.Zero()
	i.each("x", []string{"dst", "x"}, func(mem []Mem, mask reg.Register) {
		x := i.Load(mem[1], mask)
		VSUBPS(shift, x, x)
		i.clamp(x)
		e := i.expOf(x)
		i.Store(e, mask, mem[0])
		i.Keep(e, mask)
		VADDPS(e, sum, sum)
	})
	i.returnReduced(sum, VADDPS, VADDSS)
}

func (i *set) softmaxGrad() {
	i.Function("softmaxGrad", "func(dx, y []float32)", "sets dx[i] = y[i]·(dx[i] - Σ y[j]·dx[j]).")
	sum := i.Zero()
	i.pass("sum_", "y", []string{"dx", "y"}, func(mem []Mem, mask reg.Register) {
		dx, y := i.Load(mem[0], mask), i.Load(mem[1], mask)
		VFMADD231PS(dx, y, sum)
	})
	VBROADCASTSS(i.reduced(sum, VADDPS, VADDSS).AsX(), sum)
	i.pass("", "y", []string{"dx", "y"}, func(mem []Mem, mask reg.Register) {
		dx, y := i.Load(mem[0], mask), i.Load(mem[1], mask)
		VSUBPS(sum, dx, dx)
		VMULPS(y, dx, dx)
		i.Store(dx, mask, mem[0])
	})
	isa.End()
}

func (i *set) maximum() {
	i.Function("max", "func(x []float32) float32", "returns the largest element of x; NaNs are passed over.")
	lowest := i.Vec()
	VMOVUPS(isa.Bits(0xff800000), lowest) // -Inf
	most := i.Vec()
	VMOVAPS(lowest, most)
	i.each("x", []string{"x"}, func(mem []Mem, mask reg.Register) {
		x := i.Vec()
		switch {
		case mask == nil:
			VMOVUPS(mem[0], x)
		case i.Wide():
			VMOVAPS(lowest, x)
			VMOVUPS(mem[0], mask, x)
		default:
			VMASKMOVPS(mem[0], mask, x)
			VBLENDVPS(mask, x, lowest, x)
		}
		VMAXPS(most, x, most) // the second operand, most, where x is NaN
	})
	i.returnReduced(most, VMAXPS, VMAXSS)
}

// reduced reduces the lanes of v to one with f, halving their number each time.
func (i *set) reduced(v reg.VecVirtual, f, scalar func(ops ...Op)) reg.VecVirtual {
	y := v.AsY()
	if i.Wide() {
		high := YMM()
		VEXTRACTF64X4(U8(1), v, high)
		f(high, y, y)
	}
	x, high := v.AsX(), XMM()
	VEXTRACTF128(U8(1), y, high)
	f(high, x, x)
	VMOVHLPS(x, x, high)
	f(high, x, x)
	VMOVSHDUP(x, high)
	scalar(high, x, x)
	return v
}

// returnReduced returns the result of reduced from the function.
func (i *set) returnReduced(v reg.VecVirtual, f, scalar func(ops ...Op)) {
	Store(i.reduced(v, f, scalar).AsX(), ReturnIndex(0))
	isa.End()
}

func (i *set) elementwise(name, doc string, f func(x, y reg.VecVirtual)) {
	i.Function(name, "func(dst, x, y []float32)", "sets "+doc+".")
	i.each("x", []string{"dst", "x", "y"}, func(mem []Mem, mask reg.Register) {
		x, y := i.Load(mem[1], mask), i.Load(mem[2], mask)
		f(x, y)
		i.Store(x, mask, mem[0])
	})
	isa.End()
}

func (i *set) axpy() {
	i.Function("axpy", "func(alpha float32, x, y []float32)", "sets y[i] += alpha·x[i].")
	alpha := i.Broadcast("alpha")
	i.each("x", []string{"x", "y"}, func(mem []Mem, mask reg.Register) {
		x, y := i.Load(mem[0], mask), i.Load(mem[1], mask)
		VFMADD231PS(x, alpha, y)
		i.Store(y, mask, mem[1])
	})
	isa.End()
}

func (i *set) scale() {
	i.Function("scale", "func(dst []float32, alpha float32, x []float32)", "sets dst[i] = alpha·x[i].")
	alpha := i.Broadcast("alpha")
	i.each("x", []string{"dst", "x"}, func(mem []Mem, mask reg.Register) {
		x := i.Load(mem[1], mask)
		VMULPS(alpha, x, x)
		i.Store(x, mask, mem[0])
	})
	isa.End()
}

// doubles returns the two halves of v in double precision.
func (i *set) doubles(v reg.VecVirtual) (low, high reg.VecVirtual) {
	low, high = i.Vec(), i.Vec()
	if i.Wide() {
		h := YMM()
		VEXTRACTF64X4(U8(1), v, h)
		VCVTPS2PD(h, high)
		VCVTPS2PD(v.AsY(), low)
	} else {
		h := XMM()
		VEXTRACTF128(U8(1), v, h)
		VCVTPS2PD(h, high)
		VCVTPS2PD(v.AsX(), low)
	}
	return low, high
}

// returnDoubles returns the sum of the lanes of two vectors of float64 from the function.
func (i *set) returnDoubles(v, w reg.VecVirtual) {
	i.storeDoubles(v, w, 0)
	isa.End()
}

// storeDoubles makes the sum of the lanes of two vectors of float64 a result of the function.
func (i *set) storeDoubles(v, w reg.VecVirtual, result int) {
	VADDPD(w, v, v)
	y := v.AsY()
	if i.Wide() {
		high := YMM()
		VEXTRACTF64X4(U8(1), v, high)
		VADDPD(high, y, y)
	}
	x, high := v.AsX(), XMM()
	VEXTRACTF128(U8(1), y, high)
	VADDPD(high, x, x)
	VUNPCKHPD(x, x, high)
	VADDSD(high, x, x)
	Store(x, ReturnIndex(result))
}

func (i *set) sum() {
	i.Function("sum", "func(x []float32) float64", "returns the sum of x.")
	low, high := i.Zero(), i.Zero()
	i.each("x", []string{"x"}, func(mem []Mem, mask reg.Register) {
		l, h := i.doubles(i.Load(mem[0], mask))
		VADDPD(l, low, low)
		VADDPD(h, high, high)
	})
	i.returnDoubles(low, high)
}

func (i *set) dot() {
	i.Function("dot", "func(x, y []float32) float64", "returns the sum of x[i]·y[i].")
	low, high := i.Zero(), i.Zero()
	i.each("x", []string{"x", "y"}, func(mem []Mem, mask reg.Register) {
		xl, xh := i.doubles(i.Load(mem[0], mask))
		yl, yh := i.doubles(i.Load(mem[1], mask))
		VFMADD231PD(xl, yl, low)
		VFMADD231PD(xh, yh, high)
	})
	i.returnDoubles(low, high)
}

// adam reads the constants in the order of kernel.adamConstants.
func (i *set) adam() {
	i.Function("adam", "func(w, m, v, g []float32, c *[8]float32)", "makes one step of Adam.")
	c := make([]reg.VecVirtual, 8)
	p := Load(Param("c"), GP64())
	Comment("beta1, 1-beta1, beta2, 1-beta2, decay, step size, 1/sqrt(1-beta2^t), eps")
	for f := range c {
		c[f] = i.Vec()
		VBROADCASTSS(Mem{Base: p, Disp: 4 * f}, c[f])
	}
	i.each("w", []string{"w", "m", "v", "g"}, func(mem []Mem, mask reg.Register) {
		g, m, v := i.Load(mem[3], mask), i.Load(mem[1], mask), i.Load(mem[2], mask)
		VMULPS(c[0], m, m)
		VFMADD231PS(c[1], g, m)
		i.Store(m, mask, mem[1])
		VMULPS(c[2], v, v)
		VMULPS(g, g, g)
		VFMADD231PS(c[3], g, v)
		i.Store(v, mask, mem[2])
		VSQRTPS(v, v)
		VFMADD213PS(c[7], c[6], v)
		VDIVPS(v, m, m)
		VMULPS(c[5], m, m)
		w := i.Load(mem[0], mask)
		VFMADD231PS(c[4], w, m)
		VSUBPS(m, w, w)
		i.Store(w, mask, mem[0])
	})
	isa.End()
}
