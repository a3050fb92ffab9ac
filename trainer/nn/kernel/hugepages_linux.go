package kernel

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePage is the size of a huge page on the CPUs that have assembly here.
const hugePage = 2 << 20

// AllocateLarge returns n elements, zero. If they fill a huge page, it asks Linux to hold them in huge pages. A step passes over
// all of its buffers, and with small pages the CPU looks up a page every few hundred nanoseconds.
func AllocateLarge(n int) []float32 {
	x := make([]float32, n)
	if 4*n < 2*hugePage {
		return x
	}
	first := unsafe.SliceData(x)
	skip := int(-uintptr(unsafe.Pointer(first)) % hugePage)
	bytes := unsafe.Slice((*byte)(unsafe.Pointer(first)), 4*n)
	// It is only a hint: without huge pages everything works, but somewhat slower.
	_ = unix.Madvise(bytes[skip:skip+(4*n-skip)/hugePage*hugePage], unix.MADV_HUGEPAGE)
	return x
}
