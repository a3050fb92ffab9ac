package device_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/trainer/device"
	"swath/trainer/device/devicetest"
)

// compiles runs a C compiler.
func compiles(t *testing.T, c *exec.Cmd) {
	t.Helper()
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("the stand-in for CUDA's driver needs a C compiler: %v: %s", err, out)
	}
}

// TestStandInIsStrict: it finds what kernels do wrong and a GPU would not tell.
func TestStandInIsStrict(t *testing.T) {
	devicetest.SkipUnlessEnabled(t)
	program := filepath.Join(t.TempDir(), "mistakes")
	compiles(t, exec.Command("cc", "-fno-strict-aliasing", "-o", program, "testdata/mistakes.c", "testdata/ptx.c", "-lm"))
	out, err := exec.Command(program).CombinedOutput()
	if err != nil {
		t.Errorf("%v", err)
	}
	want := []string{
		"kernel outside: an address outside of all memory",
		"kernel global_race: two members meet in global memory",
		"kernel local_race: two members meet in local memory without a barrier",
		"kernel barrier_of_some: a part of the members reaches a barrier",
	}
	if got := strings.Split(strings.TrimSpace(strings.ReplaceAll(string(out), "stand-in for CUDA: ", "")), "\n"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestCUDA computes on the stand-in, or on the GPU that tests are to use.
func TestCUDA(t *testing.T) {
	devicetest.SkipUnlessEnabled(t)
	if !devicetest.OnCUDA() {
		devicetest.UseCUDAEmulator(t, ".")
	}
	open := func(t *testing.T) *device.Device {
		t.Helper()
		d, err := device.Open(device.CUDA)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := d.Close(); err != nil {
				t.Error(err)
			}
		})
		return d
	}
	// What is recorded becomes a graph, and each run computes with what the slices hold then.
	t.Run("products", func(t *testing.T) {
		d := open(t)
		if !d.GPU || !devicetest.OnCUDA() && d.Name != "stand-in" {
			t.Errorf("got device %+v", d.Device)
		}
		testProduct(t, d)
		testMatrices(t, d)
	})
	t.Run("tensor cores", func(t *testing.T) {
		d := open(t)
		testPrecision(t, d, "tf32", 10)
		testPrecision(t, d, "bf16", 7)
	})
	if devicetest.OnCUDA() {
		return
	}
	t.Run("without tensor cores", func(t *testing.T) {
		t.Setenv("SWATH_CUDA_CAPABILITY", "70") // a V100
		d := open(t)
		testMatrices(t, d)
		for _, p := range []string{"tf32", "bf16"} {
			if d.SetPrecision(p) == nil {
				t.Errorf("the device takes %s", p)
			}
		}
	})
	// A GPU that cannot be used is named with the reason.
	for _, c := range []struct{ variable, value, want string }{
		{"SWATH_CUDA_NONE", "1", "finds no GPU"},
		{"SWATH_CUDA_CAPABILITY", "52", "stand-in has compute capability 5.2, and at least 6.0 is needed"},
		{"SWATH_CUDA_OLD", "1", "compiling the kernels"},
	} {
		t.Run(c.variable, func(t *testing.T) {
			t.Setenv(c.variable, c.value)
			d, err := device.Open(device.CUDA)
			if err == nil {
				_ = d.Close()
				t.Fatal("it can be used")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %q, want %q in it", err, c.want)
			}
		})
	}
}
