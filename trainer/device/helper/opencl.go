//go:build linux

package main

import (
	"bytes"
	"fmt"
	"runtime"
	"unsafe"

	"github.com/ebitengine/purego"
	"swath/trainer/device/wire"
)

// Constants of OpenCL's header.
const (
	clDeviceGPU           = 1 << 2
	clDeviceAll           = 0xFFFFFFFF
	clDeviceNotFound      = -1
	clNoMemory            = -4 // also returned by launches, because a driver may allocate buffers only then
	clDeviceType          = 0x1000
	clDeviceGlobalMemSize = 0x101F
	clDeviceName          = 0x102B
	clProgramBuildLog     = 0x1183
	clMemReadWrite        = 1
	clTrue                = 1
)

// cl are the functions of OpenCL's library.
type cl struct {
	GetPlatformIDs          func(n uint32, ids *uintptr, num *uint32) int32
	GetDeviceIDs            func(platform uintptr, kind uint64, n uint32, ids *uintptr, num *uint32) int32
	GetDeviceInfo           func(device uintptr, what uint32, size uintptr, value unsafe.Pointer, got *uintptr) int32
	CreateContext           func(properties *uintptr, n uint32, devices *uintptr, notify, data uintptr, err *int32) uintptr
	CreateCommandQueue      func(context, device uintptr, properties uint64, err *int32) uintptr
	CreateProgramWithSource func(context uintptr, n uint32, source **byte, lengths *uintptr, err *int32) uintptr
	BuildProgram            func(program uintptr, n uint32, devices *uintptr, options string, notify, data uintptr) int32
	GetProgramBuildInfo     func(program, device uintptr, what uint32, size uintptr, value unsafe.Pointer, got *uintptr) int32
	CreateKernel            func(program uintptr, name string, err *int32) uintptr
	CreateBuffer            func(context uintptr, flags uint64, size uintptr, host unsafe.Pointer, err *int32) uintptr
	SetKernelArg            func(kernel uintptr, i uint32, size uintptr, value unsafe.Pointer) int32
	EnqueueNDRangeKernel    func(queue, kernel uintptr, dims uint32, offset, global, local *uintptr, n uint32, wait, event *uintptr) int32
	EnqueueReadBuffer       func(queue, buffer uintptr, block uint32, at, size uintptr, to unsafe.Pointer, n uint32, wait, event *uintptr) int32
	EnqueueWriteBuffer      func(queue, buffer uintptr, block uint32, at, size uintptr, from unsafe.Pointer, n uint32, wait, event *uintptr) int32
	EnqueueFillBuffer       func(queue, buffer uintptr, pattern unsafe.Pointer, patternSize, at, size uintptr, n uint32, wait, event *uintptr) int32
	Finish                  func(queue uintptr) int32
}

// openCL is a device, used through OpenCL 1.2.
type openCL struct {
	cl
	device, context, queue, program uintptr

	kernels map[string]uintptr
}

// failed returns the error of a call by the code that the call returned, and nil for 0.
func failed(what string, code int32) error {
	if code == 0 {
		return nil
	}
	if code == clNoMemory {
		return outOfMemoryError{fmt.Errorf("OpenCL: %s: the GPU is out of memory: error %d", what, code)}
	}
	return fmt.Errorf("OpenCL: %s: error %d", what, code)
}

// openOpenCL opens the first GPU, or the first device if there is no GPU.
func openOpenCL() (driver, error) {
	library, err := purego.Dlopen("libOpenCL.so.1", purego.RTLD_NOW|purego.RTLD_GLOBAL)
	if err != nil {
		return nil, fmt.Errorf("OpenCL's loader is not installed: %w", err)
	}
	o := &openCL{kernels: map[string]uintptr{}}
	for name, f := range map[string]any{
		"clGetPlatformIDs": &o.GetPlatformIDs, "clGetDeviceIDs": &o.GetDeviceIDs, "clGetDeviceInfo": &o.GetDeviceInfo,
		"clCreateContext": &o.CreateContext, "clCreateCommandQueue": &o.CreateCommandQueue,
		"clCreateProgramWithSource": &o.CreateProgramWithSource, "clBuildProgram": &o.BuildProgram, "clGetProgramBuildInfo": &o.GetProgramBuildInfo,
		"clCreateKernel": &o.CreateKernel, "clSetKernelArg": &o.SetKernelArg, "clEnqueueNDRangeKernel": &o.EnqueueNDRangeKernel,
		"clCreateBuffer": &o.CreateBuffer, "clEnqueueReadBuffer": &o.EnqueueReadBuffer, "clEnqueueWriteBuffer": &o.EnqueueWriteBuffer,
		"clEnqueueFillBuffer": &o.EnqueueFillBuffer, "clFinish": &o.Finish,
	} {
		symbol, err := purego.Dlsym(library, name)
		if err != nil {
			return nil, fmt.Errorf("OpenCL's loader is too old: %w", err)
		}
		purego.RegisterFunc(f, symbol)
	}
	if o.device, err = o.find(); err != nil {
		return nil, err
	}
	var code int32
	o.context = o.CreateContext(nil, 1, &o.device, 0, 0, &code)
	if code != 0 {
		return nil, failed("opening "+o.about().Name, code)
	}
	o.queue = o.CreateCommandQueue(o.context, o.device, 0, &code)
	if code != 0 {
		return nil, failed("opening "+o.about().Name, code)
	}
	return o, nil
}

// find returns the first GPU of any platform, or the first device if there is no GPU.
func (o *openCL) find() (uintptr, error) {
	platforms, n := make([]uintptr, 16), uint32(0)
	// If no platform is installed, the loader returns an error of its own.
	if code := o.GetPlatformIDs(uint32(len(platforms)), &platforms[0], &n); code != 0 || n == 0 {
		return 0, fmt.Errorf("OpenCL has no driver installed (error %d)", code)
	}
	for _, kind := range []uint64{clDeviceGPU, clDeviceAll} {
		for _, p := range platforms[:min(int(n), len(platforms))] {
			var device uintptr
			switch code := o.GetDeviceIDs(p, kind, 1, &device, nil); code {
			case 0:
				return device, nil
			case clDeviceNotFound:
			default:
				return 0, failed("looking for devices", code)
			}
		}
	}
	return 0, fmt.Errorf("OpenCL has %d drivers and no device", n)
}

func (o *openCL) about() wire.Device {
	name, got := make([]byte, 256), uintptr(0)
	var memory, kind uint64
	// Errors are ignored: a value that the driver does not know stays empty.
	o.GetDeviceInfo(o.device, clDeviceName, uintptr(len(name)), unsafe.Pointer(&name[0]), &got)
	o.GetDeviceInfo(o.device, clDeviceGlobalMemSize, 8, unsafe.Pointer(&memory), nil)
	o.GetDeviceInfo(o.device, clDeviceType, 8, unsafe.Pointer(&kind), nil)
	return wire.Device{API: "opencl", Name: string(bytes.TrimRight(name[:min(int(got), len(name))], "\x00 ")), Memory: int64(memory), GPU: kind&clDeviceGPU != 0, Precisions: []string{"bf16"}}
}

func (o *openCL) load(code wire.Code) error {
	source := append([]byte(code.Source), 0)
	first := &source[0]
	var pin runtime.Pinner
	pin.Pin(first)
	defer pin.Unpin()
	var e int32
	o.program = o.CreateProgramWithSource(o.context, 1, &first, nil, &e)
	if e != 0 {
		return failed("loading the kernels", e)
	}
	if e := o.BuildProgram(o.program, 1, &o.device, "-cl-std=CL1.2", 0, 0); e != 0 {
		log, got := make([]byte, 1<<16), uintptr(0)
		o.GetProgramBuildInfo(o.program, o.device, clProgramBuildLog, uintptr(len(log)), unsafe.Pointer(&log[0]), &got)
		return fmt.Errorf("%w: %s", failed("compiling the kernels", e), bytes.TrimRight(log[:min(int(got), len(log))], "\x00\n"))
	}
	return nil
}

func (o *openCL) allocate(size int) (buffer, error) {
	var code int32
	b := o.CreateBuffer(o.context, clMemReadWrite, uintptr(size), nil, &code)
	if code == 0 {
		zero := uint32(0)
		code = o.EnqueueFillBuffer(o.queue, b, unsafe.Pointer(&zero), 4, 0, uintptr(size), 0, nil, nil)
	}
	return buffer(b), failed(fmt.Sprintf("allocating %d bytes", size), code)
}

func (o *openCL) write(to buffer, at int, from []byte) error {
	if len(from) == 0 {
		return nil
	}
	return failed("writing to a buffer", o.EnqueueWriteBuffer(o.queue, uintptr(to), clTrue, uintptr(at), uintptr(len(from)), unsafe.Pointer(&from[0]), 0, nil, nil))
}

func (o *openCL) read(to []byte, from buffer, at int) error {
	if len(to) == 0 {
		return nil
	}
	return failed("reading from a buffer", o.EnqueueReadBuffer(o.queue, uintptr(from), clTrue, uintptr(at), uintptr(len(to)), unsafe.Pointer(&to[0]), 0, nil, nil))
}

func (o *openCL) launch(l *launch) error {
	k, ok := o.kernels[l.kernel]
	if !ok {
		var code int32
		k = o.CreateKernel(o.program, l.kernel, &code)
		if code != 0 {
			return failed("kernel "+l.kernel, code)
		}
		o.kernels[l.kernel] = k
	}
	for i := range l.args {
		a := &l.args[i]
		value, size := unsafe.Pointer(&a.bits), uintptr(a.size) // the lowest bytes come first
		if size == 0 {
			value, size = unsafe.Pointer(&a.buffer), unsafe.Sizeof(a.buffer)
		}
		if code := o.SetKernelArg(k, uint32(i), size, value); code != 0 {
			return failed(fmt.Sprintf("kernel %s, argument %d", l.kernel, i), code)
		}
	}
	local := [3]uintptr{uintptr(l.members), 1, 1}
	var global [3]uintptr
	for i, n := range l.groups {
		global[i] = uintptr(n) * local[i]
	}
	return failed("kernel "+l.kernel, o.EnqueueNDRangeKernel(o.queue, k, 3, nil, &global[0], &local[0], 0, nil, nil))
}

// record keeps the launches: OpenCL 1.2 has no graphs.
func (o *openCL) record(launches []launch) (replay func() error, err error) {
	return func() error {
		for i := range launches {
			if err := o.launch(&launches[i]); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

// share and mark have nothing to do, because copies block here.
func (o *openCL) share([]byte)   {}
func (o *openCL) mark(int) error { return nil }

func (o *openCL) await(int) error { return failed("computing", o.Finish(o.queue)) }
