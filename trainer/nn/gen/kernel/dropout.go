package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"

	"swath/trainer/nn/gen/isa"
)

// dropout makes a 64-bit hash for four elements each, and as many hashes at a time as a vector needs.
func (i *set) dropout() {
	i.Function("dropout", "func(dst, x []float32, key, threshold uint64, scale float32)",
		"sets dst[i] to scale·x[i] or 0·x[i], as vector_portable.go says.")
	var n reg.Register
	var mem []Mem
	if !i.Wide() {
		n, mem = loadSlices("x", []string{"dst", "x"})
		i.dropoutBlocks(n, mem[0], mem[1])
	}
	words := i.Lanes / 4
	hash := func() reg.VecVirtual {
		if i.Wide() {
			return YMM()
		}
		return XMM()
	}
	load := func(name string, word func(j int) uint64) reg.VecVirtual {
		v := hash()
		VMOVDQU(isa.Table(fmt.Sprintf("%s%d", name, words), 2*words, func(j int) Constant {
			return U32(uint32(word(j/2) >> (32 * (j % 2))))
		}), v)
		return v
	}
	same := func(x uint64) func(int) uint64 { return func(int) uint64 { return x } }
	key, threshold := hash(), hash()
	VPBROADCASTQ(isa.Address("key"), key)
	VPBROADCASTQ(isa.Address("threshold"), threshold)
	VPADDQ(load("golden", func(j int) uint64 { return golden * uint64(j+1) }), key, key)
	next := load("next", same(golden*uint64(words)))
	high := load("high", same(0x8000800080008000))
	factors := []reg.VecVirtual{load("mixA", same(mixA)), load("mixB", same(mixB))}
	scale := i.Broadcast("scale")

	shiftXor := func(x reg.VecVirtual, by uint64) {
		y := hash()
		VPSRLQ(U8(by), x, y)
		VPXOR(y, x, x)
	}
	multiply := func(x, by reg.VecVirtual) {
		if i.Wide() {
			VPMULLQ(by, x, x)
			return
		}
		// (xh·2³² + xl)·(bh·2³² + bl) mod 2⁶⁴ = xl·bl + 2³²·(xh·bl + xl·bh)
		xh, bh := hash(), hash()
		VPSRLQ(U8(32), x, xh)
		VPSRLQ(U8(32), by, bh)
		VPMULUDQ(by, xh, xh)
		VPMULUDQ(bh, x, bh)
		VPADDQ(bh, xh, xh)
		VPSLLQ(U8(32), xh, xh)
		VPMULUDQ(by, x, x)
		VPADDQ(xh, x, x)
	}
	if i.Wide() {
		n, mem = loadSlices("x", []string{"dst", "x"})
	}
	i.passFrom("", n, mem, func(mem []Mem, mask reg.Register) {
		h := hash()
		VMOVDQA(key, h)
		VPADDQ(next, key, key)
		shiftXor(h, 30)
		multiply(h, factors[0])
		shiftXor(h, 27)
		multiply(h, factors[1])
		shiftXor(h, 31)
		VPOR(high, h, h)
		VPSUBQ(threshold, h, h)
		// The sign of a 16-bit lane says whether its element is kept.
		f := i.Vec()
		if i.Wide() {
			k := K()
			VPMOVW2M(h, k)
			VMOVAPS_Z(scale, k, f)
		} else {
			VPMOVSXWD(h, f)
			VPSRAD(U8(31), f, f)
			VANDPS(scale, f, f)
		}
		x := i.Load(mem[1], mask)
		VMULPS(f, x, x)
		i.Store(x, mask, mem[0])
	})
	isa.End()
}

// dropoutBlocks writes, for AVX2, a loop over blocks of 48 elements. AVX2 has no 64-bit multiplication, so a hash is a long
// chain of dependent instructions. The loop uses whole vectors of hashes and interleaves three of them. It advances n, dst, x
// and the parameter key.
func (i *set) dropoutBlocks(n reg.Register, dst, x Mem) {
	const (
		chains = 3
		words  = 4 // hashes in a vector
		block  = 4 * words * chains
	)
	table := func(word func(j uint64) uint64) Mem {
		return isa.Table(fmt.Sprintf("q%016x_%016x", word(0), word(1)), 2*words, func(j int) Constant {
			return U32(uint32(word(uint64(j/2)) >> (32 * (j % 2))))
		})
	}
	same := func(x uint64) Mem { return table(func(uint64) uint64 { return x }) }
	key, threshold, scale := YMM(), YMM(), i.Broadcast("scale")
	VPBROADCASTQ(isa.Address("key"), key)
	VPBROADCASTQ(isa.Address("threshold"), threshold)

	Label("block")
	CMPQ(n, U8(block))
	JL(LabelRef("blocks_done"))
	var h, t, u [chains]reg.VecVirtual
	each := func(steps ...func(h, t, u reg.VecVirtual)) {
		for _, step := range steps {
			for c := range chains {
				step(h[c], t[c], u[c])
			}
		}
	}
	for c := range uint64(chains) {
		h[c], t[c], u[c] = YMM(), YMM(), YMM()
		VPADDQ(table(func(j uint64) uint64 { return golden * (c*words + j + 1) }), key, h[c])
	}
	hashes := uint64(words * chains)
	VPADDQ(same(golden*hashes), key, key)
	shiftXor := func(by uint64) {
		each(func(h, t, _ reg.VecVirtual) { VPSRLQ(U8(by), h, t) }, func(h, t, _ reg.VecVirtual) { VPXOR(t, h, h) })
	}
	multiply := func(by uint64) {
		each(
			func(h, t, _ reg.VecVirtual) { VPSHUFD(U8(0xb1), h, t) },
			func(h, _, u reg.VecVirtual) { VPMULUDQ(same(by>>32), h, u) },
			func(_, t, _ reg.VecVirtual) { VPMULUDQ(same(by), t, t) },
			func(h, _, _ reg.VecVirtual) { VPMULUDQ(same(by), h, h) },
			func(_, t, u reg.VecVirtual) { VPADDQ(u, t, t) },
			func(_, t, _ reg.VecVirtual) { VPSLLQ(U8(32), t, t) },
			func(h, t, _ reg.VecVirtual) { VPADDQ(t, h, h) },
		)
	}
	shiftXor(30)
	multiply(mixA)
	shiftXor(27)
	multiply(mixB)
	shiftXor(31)
	each(
		func(h, _, _ reg.VecVirtual) { VPOR(same(0x8000800080008000), h, h) },
		func(h, _, _ reg.VecVirtual) { VPSUBQ(threshold, h, h) },
		func(h, _, _ reg.VecVirtual) { VPSRAW(U8(15), h, h) },
		// Unpacking works within each half of a vector, so the hashes 0 and 1 must be first in theirs.
		func(h, _, _ reg.VecVirtual) { VPERMQ(U8(0xd8), h, h) },
		func(h, t, _ reg.VecVirtual) { VPUNPCKLWD(h, h, t) },
		func(h, _, u reg.VecVirtual) { VPUNPCKHWD(h, h, u) },
	)
	for c := range chains {
		for half, keep := range []reg.VecVirtual{t[c], u[c]} {
			at := (2*c + half) * i.Bytes()
			VANDPS(scale, keep, keep)
			VMULPS(x.Offset(at), keep, keep)
			VMOVUPS(keep, dst.Offset(at))
		}
	}
	ADDQ(U32(4*block), x.Base)
	ADDQ(U32(4*block), dst.Base)
	SUBQ(U8(block), n)
	JMP(LabelRef("block"))
	Label("blocks_done")
	VMOVQ(key.AsX(), isa.Address("key"))
}
