// Package devicetest opens a device for tests, and compares its results with the CPU's.
package devicetest

import (
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"swath/trainer/device"
	"swath/trainer/nn"
)

// Required is the environment variable that enables tests with a device. They are skipped without it, because they take
// minutes. The value cuda makes them use an NVIDIA GPU, any other value what OpenCL finds.
const Required = "SWATH_DEVICE_TESTS"

// OnCUDA reports whether tests use an NVIDIA GPU.
func OnCUDA() bool { return os.Getenv(Required) == device.CUDA }

// SkipUnlessEnabled skips a test that needs a device, unless [Required] is set.
func SkipUnlessEnabled(t *testing.T) {
	t.Helper()
	if os.Getenv(Required) == "" {
		t.Skipf("set %s=1 to test with OpenCL's devices", Required)
	}
}

// Open opens the device that [Required] names. With OpenCL a CPU can stand in for a GPU: Debian's
// pocl-opencl-icd does that.
func Open(t *testing.T) *device.Device {
	t.Helper()
	SkipUnlessEnabled(t)
	api := device.OpenCL
	if OnCUDA() {
		api = device.CUDA
	}
	d, err := device.Open(api)
	if err != nil {
		t.Fatalf("%v (Debian has pocl-opencl-icd and ocl-icd-libopencl1)", err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// UseCUDAEmulator makes helper programs find a stand-in for CUDA's driver, which runs the compiled kernels on the CPU. It has the
// tensor cores of compute capability 8.6. dir is the directory of package device, relative to the test's.
func UseCUDAEmulator(t *testing.T, dir string) {
	t.Helper()
	SkipUnlessEnabled(t)
	lib := t.TempDir()
	if out, err := exec.Command(filepath.Join(dir, "testdata", "build.sh"), lib).CombinedOutput(); err != nil {
		t.Fatalf("the stand-in for CUDA's driver needs a C compiler: %v: %s", err, out)
	}
	t.Setenv("LD_LIBRARY_PATH", lib)
}

// Net is a net that [Compare] computes twice. It compares the loss and the results.
type Net struct {
	Loss    *nn.Tensor
	Results []*nn.Tensor
}

// Compare builds the same net for the CPU and for the device, runs a few steps of both on the same
// inputs, and compares loss, results and gradients. fill fills the inputs of a step.
func Compare(t *testing.T, d nn.Device, build func(n *nn.Net) Net, fill func(p *nn.Program, step int)) {
	t.Helper()
	const steps = 2
	var want [][]float32
	for _, on := range []nn.Device{nil, d} {
		space, clock := nn.NewWorkspace(), &nn.Clock{Seed: 7}
		space.Device = on
		n := nn.NewNet(nn.NewParams(3), space, clock)
		net := build(n)
		weights, err := n.Differentiate(net.Loss)
		if err != nil {
			t.Fatal(err)
		}
		program, err := n.Compile()
		if err != nil {
			t.Fatal(err)
		}
		i := 0
		check := func(what string, step int, got []float32) {
			if on == nil {
				want = append(want, append([]float32(nil), got...))
				return
			}
			if e := Difference(got, want[i]); !(e < 1e-5) {
				t.Errorf("step %d: %s differs by %.2g of its size", step, what, e)
			}
			i++
		}
		for step := range steps {
			clock.Step++
			fill(program, step)
			if err := program.Run(); err != nil {
				t.Fatal(err)
			}
			loss, err := program.Scalar(net.Loss)
			if err != nil {
				t.Fatal(err)
			}
			check("the loss", step, []float32{float32(loss)})
			for k, r := range net.Results {
				check("result "+string(rune('0'+k)), step, program.Read(r))
			}
			for _, w := range weights {
				g, err := w.Grad()
				if err == nil && on != nil {
					err = on.Download(g)
				}
				if err != nil {
					t.Fatal(err)
				}
				check("the gradient of "+w.Name(), step, g)
			}
		}
	}
}

// Difference returns the largest difference between elements, relative to the largest element of want.
func Difference(got, want []float32) float64 {
	var maxDiff, size float64
	for i, w := range want {
		e := math.Abs(float64(got[i]) - float64(w))
		if math.IsNaN(e) {
			return e
		}
		maxDiff, size = max(maxDiff, e), max(size, math.Abs(float64(w)))
	}
	if maxDiff == 0 {
		return 0
	}
	return maxDiff / size
}

// CheckRoundingError compares numbers that were computed in a lower precision with the same numbers in a higher precision. The largest
// difference must be between minError and maxError: if it is smaller, nothing was rounded.
func CheckRoundingError(t *testing.T, got, want []float64, minError, maxError float64) {
	t.Helper()
	largest := 0.0
	for i, w := range want {
		e := math.Abs(got[i] - w)
		if !(e <= maxError) {
			t.Errorf("number %d is %v, want %v ± %v", i, got[i], w, maxError)
		}
		largest = max(largest, e)
	}
	if largest < minError {
		t.Errorf("the numbers are the same but for %g: nothing was rounded", largest)
	}
	t.Logf("they differ by up to %.2g", largest)
}

// FillWithNoise fills x with numbers that depend on the seed.
func FillWithNoise(x []float32, seed int) {
	r := nn.NewRand(uint64(seed))
	for i := range x {
		x[i] = float32(r.Normal())
	}
}
