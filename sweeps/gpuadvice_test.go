package sweeps

import (
	"slices"
	"testing"
)

// usedBy is what a trial used that had some GPUs for ten looks.
func usedBy(cores, gpus, busy, memory float64) ResourceUsage {
	var points []Point
	for range 10 {
		for name, v := range map[string]float64{UsageCPU: cores, UsageGPUs: gpus, UsageGPU: busy, UsageGPUMemory: memory, UsageGPUSize: 24, UsagePower: 300} {
			points = append(points, Point{Metric: name, Value: v})
		}
	}
	return SummarizeUsage(points)
}

func TestGPUUsageAdvice(t *testing.T) {
	const loads = "the GPUs are idle 80 % of the time while the CPU is busy; hint: use more data loader workers, or do less preprocessing per step"
	const fits = "trials use 3.0 of a GPU's 24 GiB, and leave it idle 80 % of the time, so several may share it; " +
		"hint: to find out how many, add to the sweep file: resources: {gpus: auto}"
	for name, c := range map[string]struct {
		trials []ResourceUsage
		want   []string
	}{
		"nothing is known":                  {nil, nil},
		"no GPU":                            {[]ResourceUsage{SummarizeUsage([]Point{{Metric: UsageCPU, Value: 2}})}, nil},
		"small trials":                      {[]ResourceUsage{usedBy(0.3, 1, 20, 3), usedBy(0.3, 1, 10, 2)}, []string{fits}},
		"one of them is large":              {[]ResourceUsage{usedBy(0.3, 1, 20, 3), usedBy(0.3, 1, 20, 20)}, nil},
		"one of them has two GPUs":          {[]ResourceUsage{usedBy(0.3, 1, 20, 3), usedBy(0.3, 2, 90, 20)}, nil},
		"the GPU is busy":                   {[]ResourceUsage{usedBy(2, 1, 90, 3)}, nil},
		"it waits for data":                 {[]ResourceUsage{usedBy(2, 1, 20, 20)}, []string{loads}},
		"both":                              {[]ResourceUsage{usedBy(2, 1, 20, 3)}, []string{fits, loads}},
		"they share GPUs already":           {[]ResourceUsage{usedBy(2, 0.25, 20, 3)}, nil},
		"too short to say":                  {[]ResourceUsage{{GPUs: 1, GPU: 20, GPUMemory: 3, GPUSize: 24, Points: 2}}, nil},
		"the driver tells no memory at all": {[]ResourceUsage{SummarizeUsage(slices.Repeat([]Point{{Metric: UsageGPUs, Value: 1}, {Metric: UsageGPU, Value: 10}}, 10))}, nil},
	} {
		if got := GPUUsageAdvice(c.trials, true); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if got := GPUUsageAdvice([]ResourceUsage{usedBy(0.3, 1, 20, 3)}, false); got != nil {
		t.Errorf("a sweep that cannot share gets %q", got)
	}
	if u := usedBy(1, 0.25, 20, 3); u.Power != 75 {
		t.Errorf("a quarter of a GPU drew %v W of 300", u.Power)
	}
}
