package kernel

import (
	"errors"
	"math"
)

// tileState is the state of AMX that a thread has, with the operations of Intel's manual. A thread begins without any, and
// has none after TILERELEASE.
type tileState struct {
	rows, words [8]int            // of each tile; 0 for one that is not configured
	x           [8][16][16]uint32 // what a tile has beyond its size is 0
}

// errUndefined stands for the cases in which a CPU raises an exception.
var errUndefined = errors.New("the tiles' sizes do not allow the instruction")

// configure is LDTILECFG.
func (t *tileState) configure(c *[64]byte) error {
	*t = tileState{}
	if c[0] != 1 {
		return errUndefined // palette 0, which has no tiles, is no use of the kernels
	}
	for i, b := range c[1:] {
		if i++; b != 0 && (i < 16 || i >= 32 && i < 48 || i >= 56) {
			return errUndefined
		}
	}
	for i := range t.rows {
		size, rows := int(c[16+2*i])|int(c[17+2*i])<<8, int(c[48+i])
		if size > 64 || size%4 != 0 || rows > 16 || (size == 0) != (rows == 0) {
			return errUndefined
		}
		t.rows[i], t.words[i] = rows, size/4
	}
	return nil
}

// multiply is TDPBF16PS: it adds to tile c the product of a and b.
func (t *tileState) multiply(c, a, b int) error {
	if t.rows[c] == 0 || t.rows[a] != t.rows[c] || t.rows[b] != t.words[a] || t.words[b] != t.words[c] || c == a || c == b || a == b {
		return errUndefined
	}
	for m := range t.rows[c] {
		var sums [2][16]float32 // of the pairs' first and second numbers
		for k, pair := range t.x[a][m][:t.words[a]] {
			for n, other := range t.x[b][k][:t.words[b]] {
				// The product is exact, and the addition rounds once, as a fused one does.
				sums[0][n] = flush(sums[0][n] + flush(math.Float32frombits(pair<<16))*flush(math.Float32frombits(other<<16)))
				sums[1][n] = flush(sums[1][n] + flush(math.Float32frombits(pair&^0xffff))*flush(math.Float32frombits(other&^0xffff)))
			}
		}
		for n := range t.words[c] {
			x := &t.x[c][m][n]
			*x = math.Float32bits(flush(flush(math.Float32frombits(*x)) + flush(sums[0][n]+sums[1][n])))
		}
	}
	return nil
}

// flush makes denormals 0, as AMX and the conversions to bf16 do.
func flush(x float32) float32 {
	if b := math.Float32bits(x); b&0x7f800000 == 0 {
		return math.Float32frombits(b & (1 << 31))
	}
	return x
}

// roundPair is what VCVTNE2PS2BF16 makes of two numbers of 32 bits; the first is the lower half.
func roundPair(low, high uint32) uint32 {
	round := func(b uint32) uint32 {
		x := math.Float32frombits(b)
		if x != x {
			return b>>16 | 0x40
		}
		return math.Float32bits(toBF16(flush(x))) >> 16
	}
	return round(low) | round(high)<<16
}
