package kernel

import (
	"errors"
	"fmt"
)

// Precision is the precision of matrix products. Everything else in the package is computed in float32.
type Precision string

// The precisions.
const (
	Float32 Precision = "float32"
	// BF16 rounds both factors to bfloat16, to the nearest and ties to even, and sums their products in float32.
	// Products that are too small to gain by it stay in float32.
	BF16 Precision = "bf16"
)

// bf16Work is the number of multiply-adds below which packing costs more than it saves, as in an attention head.
const bf16Work = 1 << 18

// usesBF16 reports whether the product is computed in bf16 while the precision is [BF16].
func (p *product) usesBF16() bool { return p.alpha == 1 && p.m*p.n*p.k >= bf16Work }

// errNoBF16 is the error on CPUs that do not compute products in bf16.
var errNoBF16 = errors.New("the CPU has no AMX (Intel Xeons have it since 2023)")

// LacksBF16 returns nil if this machine computes products in bf16 with the kernel set in use, and otherwise says why it
// does not.
func LacksBF16() error { return lacksBF16(active.Load()) }

// SetPrecision sets the precision of matrix products, for the whole process. [Select] sets it back to float32. Like
// Select, it must not be called while a model trains whose results are to be reproduced. The error says why this
// machine, or the kernel set in use, does not have the precision.
func SetPrecision(p Precision) error {
	s := active.Load()
	switch {
	case p == Float32 && s.float32Set != nil:
		active.Store(s.float32Set)
	case p == Float32 || (p == BF16 && s.float32Set != nil): // already in use: only a bf16 set has a float32Set
	case p != BF16:
		return fmt.Errorf("%s: CPUs compute in %s or %s", p, Float32, BF16)
	default:
		err := lacksBF16(s)
		if err != nil {
			return fmt.Errorf("bf16: %w", err)
		}
		b, err := withBF16(s)
		if err != nil {
			return fmt.Errorf("bf16: %w", err)
		}
		active.Store(b)
	}
	return nil
}
