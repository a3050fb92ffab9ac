package kernel

import (
	"errors"
	"fmt"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// Arguments of arch_prctl(2), for the state of AMX's tiles. A process has this state only if it asks for it.
const (
	archGetXCompSupp = 0x1021
	archReqXCompPerm = 0x1023
	xfeatureTileData = 18
)

// How bf16 products are computed. These are variables because tests emulate the CPU.
var (
	// lacksBF16 says why products of a kernel set cannot be in bf16, and changes nothing.
	lacksBF16 = func(s *set) error {
		if err := lacksAMX(); err != nil {
			return err
		}
		if s.name != setAVX512.name {
			return fmt.Errorf("kernel set %s has no products in bf16: unset %s, or set it to %s", s.name, EnvVar, setAVX512.name)
		}
		return nil
	}
	// withBF16 returns a kernel set with its products in bf16.
	withBF16 = func(s *set) (*set, error) {
		if err := requestAMXPermission(); err != nil {
			return nil, err
		}
		return s.withAMXProducts(), nil
	}
)

// lacksAMX returns an error if the CPU or the operating system has no AMX.
var lacksAMX = sync.OnceValue(func() error {
	if x := &cpu.X86; !x.HasAMXTile || !x.HasAMXBF16 || !x.HasAVX512BF16 {
		return errNoBF16
	}
	var features uint64
	if err := archPrctl(archGetXCompSupp, uintptr(unsafe.Pointer(&features))); err != nil || features>>xfeatureTileData&1 == 0 {
		return errors.New("the CPU has AMX, but the operating system does not support it (Linux does since 5.16)")
	}
	return nil
})

// requestAMXPermission makes the kernel save and restore the tiles when it switches threads or delivers a signal. This holds for
// every thread of the process, also for threads that start later.
var requestAMXPermission = sync.OnceValue(func() error {
	if err := archPrctl(archReqXCompPerm, xfeatureTileData); err != nil {
		return fmt.Errorf("asking the kernel for AMX's tiles: %w", err)
	}
	return nil
})

func archPrctl(code, argument uintptr) error {
	if _, _, errno := syscall.RawSyscall(syscall.SYS_ARCH_PRCTL, code, argument, 0); errno != 0 {
		return errno
	}
	return nil
}
