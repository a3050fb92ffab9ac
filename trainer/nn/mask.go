package nn

import (
	"fmt"
	"math"

	"swath/internal/splitmix"
	"swath/trainer/nn/kernel"
)

// mask is a dropout mask (Srivastava et al. 2014). In its inverted form, the elements
// that are kept are scaled by 1/(1-p), so that evaluation needs no correction. A mask is
// not stored: each row is hashed from (seed, step, operation, row), and hashed again in
// the backward pass.
type mask struct {
	clock *Clock
	id    uint64  // the operation
	drop  int     // how many of kernel.DropoutLevels are dropped
	scale float32 // of an element that is kept
}

// newMask returns the mask of one operation; nil for p = 0 or without a clock,
// which means that everything passes unscaled.
func (n *Net) newMask(id uint64, p float64) (*mask, error) {
	if p < 0 || p >= 1 || math.IsNaN(p) {
		return nil, fmt.Errorf("dropout %v is not in [0, 1)", p)
	}
	drop := int(min(math.Round(p*kernel.DropoutLevels), kernel.DropoutLevels-1))
	if n.clock == nil || drop == 0 {
		return nil, nil
	}
	// The scale belongs to p as it was rounded, which is the probability that is applied.
	return &mask{clock: n.clock, id: id, drop: drop, scale: float32(kernel.DropoutLevels / float64(kernel.DropoutLevels-drop))}, nil
}

// applyToRow applies the mask of one row: dst = src times mask. dst may be src. The same call
// computes the gradient. A nil mask copies.
func (m *mask) applyToRow(dst, src []float32, row int) {
	if m == nil {
		if len(dst) > 0 && &dst[0] != &src[0] {
			copy(dst, src)
		}
		return
	}
	kernel.Dropout(dst, src, hashCoordinates(m.clock.Seed, m.clock.Step, m.id, uint64(row)), m.drop, m.scale)
}

// deviceRandomKey returns the two halves of the hash of (seed, step), which kernels extend with the operation and row. It always returns the
// same memory, because launches are replayed.
func (c *Clock) deviceRandomKey() []int32 {
	if c.key == nil {
		c.key = make([]int32, 2)
	}
	k := hashCoordinates(c.Seed, c.Step)
	c.key[0], c.key[1] = int32(k), int32(k>>32)
	return c.key
}

// launchArgs are the arguments of a kernel that applies the mask: the clock, the operation, how
// many of the levels of probability are dropped, and the scale. A nil mask drops none.
func (m *mask) launchArgs() []any {
	if m == nil {
		return []any{[]int32(nil), uint64(0), 0, float32(1)}
	}
	return []any{m.clock.deviceRandomKey(), splitmix.Mix(m.id + splitmix.Gamma), m.drop, m.scale}
}
