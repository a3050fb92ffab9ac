//go:build !linux

package kernel

// AllocateLarge returns n elements, zero.
func AllocateLarge(n int) []float32 { return make([]float32, n) }
