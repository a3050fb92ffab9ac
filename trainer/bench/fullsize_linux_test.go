package bench

import (
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"syscall"
	"testing"
	"unsafe"

	"swath/sweeps"
	"swath/sweeps/library"
	"swath/sweeps/spec"
	"swath/trainer/dcgan"
	"swath/trainer/device"
	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
	"swath/trainer/vit"
)

// Large batches are split into chunks, and long sums into parts. The small models of other tests reach few of these paths.
func TestFullSizeLaunches(t *testing.T) {
	devicetest.UseCUDAEmulator(t, "../device")
	t.Setenv("SWATH_CUDA_BOUNDS_ONLY", "1")
	// A model allocates gigabytes, but touches little more than its weights. Fresh memory is then free, whereas Go clears reused memory.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	seenModels, seenLaunches := map[string]bool{}, map[string]bool{}
	for _, sweep := range library.All() {
		file, plan, err := spec.Read(sweep.Source, sweep.Name+".yaml")
		if err != nil {
			t.Fatal(err)
		}
		for index := range plan.Size() {
			trial, err := plan.At(index)
			if errors.Is(err, sweeps.ErrExcluded) {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, change := range []sweeps.Params{{}, {"batch_size": 512}, {"batch_size": 1024}} {
				params := maps.Clone(trial.Params.Without("learning_rate", "seed", "train_images"))
				maps.Copy(params, change)
				key := file.Trainer + string(params.Without("epochs").JSON())
				if seenModels[key] {
					continue
				}
				seenModels[key] = true
				t.Run(fmt.Sprintf("%s/trial %d/batch %v", sweep.Name, index, params["batch_size"]), func(t *testing.T) {
					checkLaunches(t, file.Trainer, params, seenLaunches)
				})
			}
		}
	}
	if len(seenLaunches) == 0 {
		t.Error("no launch was checked")
	}
}

func checkLaunches(t *testing.T, name string, params sweeps.Params, seen map[string]bool) {
	emulator, err := device.Open(device.CUDA)
	if err != nil {
		t.Fatal(err)
	}
	defer emulator.Close()
	if err := trainOneStep(&launchChecker{t: t, emulator: emulator, seen: seen}, name, params); err != nil {
		t.Fatal(err)
	}
	if err := emulator.Download(); err != nil { // waits for the launches
		t.Errorf("want only valid launches, got: %v", err)
	}
}

func trainOneStep(d nn.Device, name string, params sweeps.Params) error {
	if name == vit.Name {
		c, err := vit.NewConfig(params)
		if err != nil {
			return err
		}
		m, err := vit.NewModelOn(d, c)
		if err != nil {
			return err
		}
		defer releaseWeights(m.Params)
		_, err = m.Step()
		return err
	}
	c, err := dcgan.NewConfig(params)
	if err != nil {
		return err
	}
	m, err := dcgan.NewModelOn(d, c)
	if err != nil {
		return err
	}
	defer releaseWeights(m.Params)
	_, err = m.Step()
	return err
}

// releaseWeights returns the pages of large weights to the system while the garbage collector is off. Small weights may not begin
// at a page, and then stay.
func releaseWeights(params *nn.Params) {
	for _, weight := range params.All() {
		data := weight.Data()
		wholePages := 4 * len(data) / syscall.Getpagesize() * syscall.Getpagesize()
		_ = syscall.Madvise(unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(data))), wholePages), syscall.MADV_DONTNEED)
	}
}

// launchChecker is a device that computes nothing, and checks each distinct launch once. A kernel must stay within the length of a
// slice, even if another layer has enlarged the buffer behind it.
type launchChecker struct {
	kernelSet // for the methods that do nothing
	t         *testing.T
	emulator  *device.Device
	seen      map[string]bool
}

// bufferLength stands for a slice among the arguments of a launch.
type bufferLength int

func (c *launchChecker) Launch(kernel string, grid nn.Grid, given ...any) {
	args := make([]any, len(given))
	for i, arg := range given {
		switch arg := arg.(type) {
		case []float32:
			args[i] = bufferLength(len(arg))
		case []int32:
			args[i] = bufferLength(len(arg))
		case uint64: // a random key, which would make equal layers distinct
			args[i] = uint64(0)
		default:
			args[i] = arg
		}
	}
	key := fmt.Sprint(kernel, grid, args)
	if c.seen[key] {
		return
	}
	c.seen[key] = true
	if kernel == "product" {
		c.checkProduct(grid, args)
		return
	}
	for i, arg := range args {
		if length, ok := arg.(bufferLength); ok {
			args[i] = c.placeholder(length)
		}
	}
	c.emulator.Launch(kernel, grid, args...)
}

// placeholder returns an empty slice with the given capacity. A device allocates the capacity, and copies nothing.
func (c *launchChecker) placeholder(capacity bufferLength) []float32 {
	if capacity == 0 {
		return nil
	}
	memory, err := syscall.Mmap(-1, 0, 4*int(capacity), syscall.PROT_NONE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { syscall.Munmap(memory) })
	return unsafe.Slice((*float32)(unsafe.Pointer(unsafe.SliceData(memory))), capacity)[:0]
}

// checkProduct calculates the bounds of a product, because interpreting its long sums is slow. PRODUCT in product.cl lists the arguments.
func (c *launchChecker) checkProduct(grid nn.Grid, args []any) {
	number := func(i int) int {
		x := args[i].(int)
		if x != int(int32(x)) {
			c.t.Errorf("product %v: argument %d does not fit into 32 bits", args, i)
		}
		return x
	}
	transA, transB := number(0) != 0, number(1) != 0
	m, n, k, inner := number(2), number(3), number(4), number(5)
	checkMatrix := func(name string, at, rows, cols int, transposed bool) {
		if transposed {
			rows, cols = cols, rows
		}
		offset, rowStride, outerStride, innerStride := number(at+1), number(at+2), number(at+3), number(at+4)
		lastMatrix := offset + (grid.Z/inner-1)*outerStride + (inner-1)*innerStride
		end := lastMatrix + (rows-1)*rowStride + cols
		if length := int(args[at].(bufferLength)); end > length {
			c.t.Errorf("product %v: matrix %s ends at element %d, want at most %d", args, name, end, length)
		}
	}
	checkMatrix("a", 8, m, k, transA)
	checkMatrix("b", 13, k, n, transB)
	checkMatrix("c", 18, m, n, false)

	const maxGridSide, longSum, multiprocessorsOfT4 = 65535, 4096, 40
	if max(grid.Y, grid.Z) > maxGridSide {
		c.t.Errorf("product %v: got the grid %+v, want Y and Z of at most %d", args, grid, maxGridSide)
	}
	isLongGradient := transA && k > longSum
	if groups := grid.X * grid.Y * grid.Z; isLongGradient && groups < multiprocessorsOfT4 {
		c.t.Errorf("product %v: %d groups sum %d rows, want at least %d groups", args, groups, k, multiprocessorsOfT4)
	}
}
