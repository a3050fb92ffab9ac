//go:build !bf16reference

package kernel

import (
	bytes "encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

// The bf16 products are tested even on machines without AMX. The tests run in a separate process, which stops at each instruction that the
// CPU does not support. This process emulates the instruction and resumes the test process after it.

func init() {
	if emulated {
		lacksAMX = func() error { return nil }
		requestAMXPermission = func() error { return nil }
	}
}

func TestWithEmulatedAMX(t *testing.T) {
	switch {
	case lacksAMX() == nil:
		t.Skip("the tests of products in bf16 run directly")
	case sets[0] != &setAVX512:
		t.Skip("the processor has no AVX-512")
	}
	out, err := os.Create(t.TempDir() + "/out")
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := exec.Command(os.Args[0], "-test.run=InBF16$", "-test.v")
	cmd.Env = append(os.Environ(), emulatedVar+"=1", EnvVar+"=")
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}

	runtime.LockOSThread() // it alone may speak to the process
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EACCES) {
		t.Skipf("this machine does not allow to trace a process: %v", err)
	} else if err != nil {
		t.Fatal(err)
	}
	e := emulator{pid: cmd.Process.Pid, threads: map[int]*tileState{}, code: map[uint64]instruction{}}
	err = e.run()
	said, readErr := os.ReadFile(out.Name())
	if err = errors.Join(err, readErr); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	if e.products == 0 {
		t.Fatalf("no instruction of AMX was executed:\n%s", said)
	}
	t.Logf("instructions: %d, products of tiles: %d", e.executed, e.products)
}

// emulator runs a process that began under ptrace.
type emulator struct {
	pid      int
	threads  map[int]*tileState
	code     map[uint64]instruction // by address
	executed int
	products int // of tiles
}

func (e *emulator) run() error {
	var status syscall.WaitStatus
	if _, err := syscall.Wait4(e.pid, &status, 0, nil); err != nil {
		return fmt.Errorf("waiting for the traced process: %w", err)
	}
	if err := syscall.PtraceSetOptions(e.pid, syscall.PTRACE_O_TRACECLONE|unix.PTRACE_O_EXITKILL); err != nil {
		return fmt.Errorf("tracing the process: %w", err)
	}
	var failed error
	for tid := e.pid; ; {
		signal := 0
		if status.Stopped() {
			switch s := status.StopSignal(); s {
			case syscall.SIGTRAP, syscall.SIGSTOP: // ptrace's own
			case syscall.SIGILL:
				if err := e.execute(tid); err != nil {
					failed, signal = errors.Join(failed, err), int(s)
				}
			default:
				signal = int(s)
			}
			if err := syscall.PtraceCont(tid, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
				return fmt.Errorf("continuing the traced process: %w", err)
			}
		}
		var err error
		if tid, err = syscall.Wait4(-1, &status, syscall.WALL|syscall.WNOTHREAD, nil); err != nil {
			return fmt.Errorf("waiting for the traced process: %w", err)
		}
		if tid == e.pid && (status.Exited() || status.Signaled()) {
			if status.ExitStatus() != 0 {
				failed = errors.Join(failed, fmt.Errorf("the tests ended with status %#x", status))
			}
			return failed
		}
	}
}

// execute does the instruction at which a thread stands.
func (e *emulator) execute(tid int) error {
	var regs syscall.PtraceRegs
	if err := syscall.PtraceGetRegs(tid, &regs); err != nil {
		return fmt.Errorf("reading registers: %w", err)
	}
	i, known := e.code[regs.Rip]
	if !known {
		var code [16]byte
		if err := e.copy(regs.Rip, code[:], unix.ProcessVMReadv); err != nil {
			return err
		}
		i = decode(code)
		e.code[regs.Rip] = i
	}
	t := e.threads[tid]
	if t == nil {
		t = &tileState{}
		e.threads[tid] = t
	}
	if err := e.do(tid, i, t, &regs); err != nil {
		return fmt.Errorf("instruction % x at %#x: %w", i.code[:], regs.Rip, err)
	}
	e.executed++
	regs.Rip += uint64(i.len)
	return syscall.PtraceSetRegs(tid, &regs)
}

func (e *emulator) do(tid int, i instruction, t *tileState, regs *syscall.PtraceRegs) error {
	switch i.opcode {
	case ldtilecfg:
		var c [64]byte
		if err := e.copy(i.address(regs), c[:], unix.ProcessVMReadv); err != nil {
			return err
		}
		return t.configure(&c)
	case tilerelease:
		*t = tileState{}
		return nil
	case tilezero:
		t.x[i.reg] = [16][16]uint32{}
		if t.rows[i.reg] == 0 {
			return errUndefined
		}
		return nil
	case tileloadd:
		t.x[i.reg] = [16][16]uint32{}
		return e.copyTile(t, i, regs, unix.ProcessVMReadv)
	case tilestored:
		return e.copyTile(t, i, regs, unix.ProcessVMWritev)
	case tdpbf16ps:
		e.products++
		return t.multiply(i.reg, i.rm, i.v)
	case vcvtne2ps2bf16:
		return convert(tid, i)
	}
	return errors.New("it is none that the kernels should have")
}

// transfer is one of process_vm_readv and process_vm_writev.
type transfer func(pid int, local []unix.Iovec, remote []unix.RemoteIovec, flags uint) (int, error)

func (e *emulator) copy(at uint64, x []byte, f transfer) error {
	local := []unix.Iovec{{Base: &x[0], Len: uint64(len(x))}}
	if _, err := f(e.pid, local, []unix.RemoteIovec{{Base: uintptr(at), Len: len(x)}}, 0); err != nil {
		return fmt.Errorf("memory at %#x: %w", at, err)
	}
	return nil
}

// copyTile copies the rows of a tile, which are as far apart as the index register says.
func (e *emulator) copyTile(t *tileState, i instruction, regs *syscall.PtraceRegs, f transfer) error {
	if t.rows[i.reg] == 0 {
		return errUndefined
	}
	at, stride, size := i.address(regs), register(regs, i.index), 4*t.words[i.reg]
	var local []unix.Iovec
	var remote []unix.RemoteIovec
	for r := range t.rows[i.reg] {
		local = append(local, unix.Iovec{Base: (*byte)(unsafe.Pointer(&t.x[i.reg][r])), Len: uint64(size)})
		remote = append(remote, unix.RemoteIovec{Base: uintptr(at + uint64(r)*stride), Len: size})
	}
	if n, err := f(e.pid, local, remote, 0); err != nil || n != size*t.rows[i.reg] {
		return fmt.Errorf("%d of %d bytes of a tile at %#x: %w", n, size*t.rows[i.reg], at, err)
	}
	return nil
}

// convert is VCVTNE2PS2BF16, for the registers Z16 to Z31. Where they are in the state that ptrace shows is the same
// for all CPUs that lack the instruction.
func convert(tid int, i instruction) error {
	if cpu.X86.HasAVX512BF16 || i.reg < 16 || i.rm < 16 || i.v < 16 {
		return errors.New("the processor has the instruction, or the registers are others than Z16 to Z31")
	}
	const xstate, zmm16 = 0x202, 1664
	var state [16 << 10]byte
	region := unix.Iovec{Base: &state[0], Len: uint64(len(state))}
	ptrace := func(request uintptr) error {
		_, _, errno := syscall.Syscall6(syscall.SYS_PTRACE, request, uintptr(tid), xstate, uintptr(unsafe.Pointer(&region)), 0, 0)
		if errno != 0 {
			return fmt.Errorf("vector registers: %w", errno)
		}
		return nil
	}
	if err := ptrace(syscall.PTRACE_GETREGSET); err != nil {
		return err
	}
	z := func(r int) []byte { return state[zmm16+64*(r-16):][:64] }
	var rounded [64]byte
	word := bytes.LittleEndian
	for j := 0; j < 32; j += 4 {
		word.PutUint32(rounded[j:], roundPair(word.Uint32(z(i.rm)[2*j:]), word.Uint32(z(i.rm)[2*j+4:])))
		word.PutUint32(rounded[32+j:], roundPair(word.Uint32(z(i.v)[2*j:]), word.Uint32(z(i.v)[2*j+4:])))
	}
	copy(z(i.reg), rounded[:])
	return ptrace(syscall.PTRACE_SETREGSET)
}
