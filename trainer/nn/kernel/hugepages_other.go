//go:build !linux

package kernel

// Large returns n elements, zero.
func Large(n int) []float32 { return make([]float32, n) }
