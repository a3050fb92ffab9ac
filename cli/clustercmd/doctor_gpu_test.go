package clustercmd

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/trainer/device/devicetest"
	"swath/worker/gpu"
)

func TestSelfCheckOfDoctor(t *testing.T) {
	devicetest.UseCUDAEmulator(t, "../../trainer/device")
	t.Setenv("SWATH_CUDA_HANGS", "GPU-hangs")
	checker := gpuSelfChecker{set: gpu.Set{Vendor: gpu.NVIDIA}, cpuMillisByGFLOP: map[float64]float64{}}
	for _, c := range []struct{ id, fault, capability, result, text string }{
		{"GPU-hangs", "", "86", "timeout", "did not finish"},
		{"GPU-a", "", "86", "passed", "on the CPU"},
		{"GPU-a", "product_bf16 1.01", "86", "wrong", "a matrix product in bf16"},
		{"GPU-a", "fold 1.01", "75", "wrong", "dcgan with generator"},
		{"GPU-a", "", "52", "unusable", "at least 6.0 is needed"},
		{"GPU-hangs", "", "86", "timeout", "did not finish"},
		{"GPU-hangs", "", "86", "timeout", "did not finish"},
		{"GPU-a", "", "86", "skipped", "does not respond"},
	} {
		t.Setenv("SWATH_CUDA_FAULT", c.fault)
		t.Setenv("SWATH_CUDA_CAPABILITY", c.capability)
		checker.timeout = 10 * time.Minute
		if c.result == "timeout" {
			checker.timeout = 200 * time.Millisecond
		}
		f := checker.check(t.Context(), gpu.Device{GPU: sweeps.GPU{ID: c.id}})
		passed := c.result == "passed"
		if !f.OK || (f.Fix == "") != passed || f.GPU.Result != c.result || !strings.Contains(f.Text, c.text) {
			t.Errorf("got %+v with %+v, want %s with %q", f, f.GPU, c.result, c.text)
		}
		if (f.GPU.StepMS > 0 && f.GPU.CPUStepMS > 0) != passed {
			t.Errorf("%s: speeds %+v", c.result, f.GPU)
		}
		t.Log(f.Text)
	}
}
