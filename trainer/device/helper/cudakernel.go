//go:build linux

package main

import (
	"cmp"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"swath/trainer/device/wire"
)

// cudaKernel is a kernel that the driver has compiled.
type cudaKernel struct {
	module, function uintptr
	writes           []bool // for each parameter: whether the kernel may write to that buffer
}

// load takes the PTX of the highest compute capability that the GPU supports. A model uses only some of the kernels, so each is
// compiled when it is first launched. The driver caches the result for other processes of the user.
func (c *cuda) load(code wire.Code) error {
	have := c.capability()
	targets := slices.Sorted(maps.Keys(code.PTX))
	for _, needs := range targets {
		if needs <= have {
			c.ptx = code.PTX[needs]
		}
	}
	if c.ptx == "" {
		return fmt.Errorf("%s has compute capability %d.%d, and at least %d.%d is needed", c.about().Name, have/10, have%10, targets[0]/10, targets[0]%10)
	}
	return c.compileMissing([]launch{{kernel: "fill"}})
}

// compileMissing compiles the kernels of launches that are not yet compiled, side by side.
func (c *cuda) compileMissing(launches []launch) error {
	var compilers sync.WaitGroup
	errs := make([]error, len(launches))
	for i, l := range launches {
		if c.kernels[l.kernel] == nil {
			k := &cudaKernel{}
			c.kernels[l.kernel] = k
			compilers.Go(func() { errs[i] = c.compile(k, l.kernel) })
		}
	}
	compilers.Wait()
	return cmp.Or(errs...)
}

// compile makes a module of one kernel's PTX. ptx.py has marked the parameters that it writes.
func (c *cuda) compile(k *cudaKernel, name string) error {
	const entry = ".visible .entry "
	header, _, _ := strings.Cut(c.ptx, entry)
	_, text, found := strings.Cut(c.ptx, entry+name+"(\n")
	if !found {
		return fmt.Errorf("there is no kernel %s", name)
	}
	text, _, _ = strings.Cut(text, entry)
	parameters, _, _ := strings.Cut(text, ")")
	for parameter := range strings.Lines(parameters) {
		k.writes = append(k.writes, strings.Contains(parameter, "// written"))
	}

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	c.CtxSetCurrent(c.context) // if it fails, so does the next call
	image, log := []byte(header+entry+name+"(\n"+text+"\x00"), make([]byte, 1<<13)
	var pin runtime.Pinner
	defer pin.Unpin()
	pin.Pin(&log[0])
	options, values := []int32{cuErrorLog, cuErrorLogSize}, []uintptr{uintptr(unsafe.Pointer(&log[0])), uintptr(len(log))}
	err := c.failed("compiling the kernels", c.ModuleLoadDataEx(&k.module, &image[0], uint32(len(options)), &options[0], &values[0]))
	if details, _, _ := strings.Cut(string(log), "\x00"); err != nil && details != "" {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(details))
	}
	if err != nil {
		return err
	}
	return c.failed("kernel "+name, c.ModuleGetFunction(&k.function, k.module, name))
}

// kernelNode is a launch as the driver takes it, CUDA_KERNEL_NODE_PARAMS_v1.
type kernelNode struct {
	function        uintptr
	groups, members [3]uint32
	localBytes      uint32
	args, extra     *unsafe.Pointer
}

// newKernelNode describes a launch of a compiled kernel. The driver reads the arguments through pointers, which stay valid until
// pin is released.
func (c *cuda) newKernelNode(l *launch, pin *runtime.Pinner) *kernelNode {
	args := make([]unsafe.Pointer, len(l.args))
	for i := range l.args {
		a := &l.args[i]
		pin.Pin(a)
		args[i] = unsafe.Pointer(&a.bits) // the lowest bytes come first
		if a.size == 0 {
			args[i] = unsafe.Pointer(&a.buffer)
		}
	}
	pin.Pin(&args[0])
	return &kernelNode{
		function: c.kernels[l.kernel].function, args: &args[0],
		groups: [3]uint32{uint32(l.groups[0]), uint32(l.groups[1]), uint32(l.groups[2])}, members: [3]uint32{uint32(l.members), 1, 1},
	}
}

func (c *cuda) launch(l *launch) error {
	if err := c.compileMissing([]launch{*l}); err != nil {
		return err
	}
	var pin runtime.Pinner
	defer pin.Unpin()
	n := c.newKernelNode(l, &pin)
	return c.failed("kernel "+l.kernel, c.LaunchKernel(n.function, n.groups[0], n.groups[1], n.groups[2], n.members[0], 1, 1, 0, c.stream, n.args, nil))
}
