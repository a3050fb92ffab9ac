package worker

import (
	"testing"

	"swath/sweeps"
	"swath/worker/gpu"
)

func TestCPUShareFollowsTheSlotsOrTheGPUs(t *testing.T) {
	cfg := Config{Slots: 8, Resources: sweeps.Resources{CPUs: 16}, GPUs: gpu.Set{Devices: make([]gpu.Device, 4)}}
	whole := sweeps.GPUShare{Part: sweeps.WholeGPU}
	for _, c := range []struct {
		name string
		need float64
		gpus []sweeps.GPUShare
		want int
	}{
		{"no GPU", 0, nil, 2},
		{"half of the GPUs", 0, []sweeps.GPUShare{whole, whole}, 8},
		{"a tenth of a GPU", 0, []sweeps.GPUShare{{Part: sweeps.WholeGPU / 10}}, 2},
		{"an explicit request", 3, []sweeps.GPUShare{whole, whole}, 3},
		{"at least one core", 0.5, nil, 1},
	} {
		if got := allowedCPUs(sweeps.Resources{CPUs: c.need}, c.gpus, cfg); got != c.want {
			t.Errorf("%s: %d cores, want %d", c.name, got, c.want)
		}
	}
}
