package sweeps

import "testing"

// lab is a worker with two devices of different sizes.
var lab = Worker{
	Slots: 4, Total: Resources{CPUs: 8, Memory: 64 << 30},
	GPUs:   []GPU{{ID: "a", Memory: 24 << 30}, {ID: "b", Index: 1, Memory: 80 << 30, Busy: "used by others, for now"}},
	Labels: map[string]string{"gpu": "NVIDIA H100 80GB HBM3", "zone": "lab"},
}

func TestMissingResources(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		needs      Resources
		asked, has string
	}{
		{Resources{}, "", ""},
		{Resources{CPUs: 8, Memory: 64 * gib, GPUs: 2}, "", ""},
		{Resources{GPUs: 1, GPUMemory: 80 * gib}, "", ""},
		{Resources{GPUs: 0.1, GPUMemory: 80 * gib}, "", ""},
		{Resources{GPUMemory: 30 * gib}, "", ""},
		{Resources{CPUs: 9}, "cpus 9", "8"},
		{Resources{Memory: 65 * gib}, "memory 65 GiB", "64 GiB"},
		{Resources{GPUs: 3}, "gpus 3", "2"},
		{Resources{GPUs: 2, GPUMemory: 30 * gib}, "gpus 2 with gpu_memory 30 GiB", "1 such"},
		{Resources{GPUMemory: 81 * gib}, "gpu_memory 81 GiB", "80 GiB on a GPU"},
	} {
		if asked, has := lab.MissingResources(c.needs); asked != c.asked || has != c.has {
			t.Errorf("%v: asks for %q, has %q; want %q, %q", c.needs, asked, has, c.asked, c.has)
		}
	}
	if asked, has := (Worker{}).MissingResources(Resources{GPUs: 0.5, GPUMemory: gib}); asked != "gpus 0.5, gpu_memory 1 GiB" || has != "no GPU" {
		t.Errorf("without any GPU: %q, %q", asked, has)
	}
	if asked, has := (Worker{GPUs: []GPU{{ID: "a"}}}).MissingResources(Resources{GPUMemory: 1}); asked == "" || has != "GPUs whose driver does not report their memory" {
		t.Errorf("with a GPU that does not tell its memory: %q, %q", asked, has)
	}
}
