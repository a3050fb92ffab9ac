package kernel

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"
	"unsafe"
)

// TestLargeBuffersMayBeHuge asks the kernel whether the middle of a large buffer may lie in huge pages.
func TestLargeBuffersMayBeHuge(t *testing.T) {
	x := AllocateLarge(8 << 20)
	for i := range x {
		if x[i] != 0 {
			t.Fatalf("element %d is %v", i, x[i])
		}
	}
	middle := uintptr(unsafe.Pointer(&x[len(x)/2]))
	f, err := os.Open("/proc/self/smaps")
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = f.Close() }()
	inside := false
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var from, to uintptr
		if n, _ := fmt.Sscanf(lines.Text(), "%x-%x", &from, &to); n == 2 {
			inside = from <= middle && middle < to
		}
		flags, ok := strings.CutPrefix(lines.Text(), "VmFlags:")
		if !ok || !inside {
			continue
		}
		if !strings.Contains(flags+" ", " hg ") {
			t.Errorf("the flags of its memory are%s, without hg", flags)
		}
		return
	}
	t.Skip("this kernel tells no flags")
}
