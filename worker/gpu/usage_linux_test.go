package gpu

import (
	"os"
	"slices"
	"testing"

	"swath/sweeps"
)

func TestMemoryLeavesOutOtherPrograms(t *testing.T) {
	// A sample has the used memory of two devices, and that of the trial's process on the first; 0 if it is not listed.
	type sample struct{ a, b, listed int64 }
	for name, c := range map[string]struct {
		part    int
		samples []sample
		want    []float64 // 0 for unknown
	}{
		"a listed process":             {sweeps.WholeGPU, []sample{{30, 0, 0}, {45, 50, 10}, {45, 50, 0}}, []float64{0, 10, 0}},
		"a container":                  {sweeps.WholeGPU, []sample{{30, 0, 0}, {40, 5, 0}, {40, 20, 0}}, []float64{0, 10, 20}},
		"another program frees memory": {sweeps.WholeGPU, []sample{{5, 0, 0}, {15, 0, 0}}, []float64{0, 10}},
		"a shared device":              {sweeps.WholeGPU / 2, []sample{{70, 0, 0}, {80, 0, 10}}, []float64{0, 10}},
	} {
		trial := Trial{PID: os.Getpid(), Report: "report", GPUs: []sweeps.GPUShare{{GPU: "a", Part: c.part}, {GPU: "b", Part: c.part}}}
		meter := Meter{Baseline: map[string]int64{"a": 30}}
		got := make([]float64, len(c.samples))
		for i, s := range c.samples {
			r := Reading{
				Devices:   []Device{{GPU: sweeps.GPU{ID: "a"}, Used: s.a}, {GPU: sweeps.GPU{ID: "b"}, Used: s.b}},
				Processes: []Process{{GPU: "a", PID: trial.PID, Memory: s.listed}},
			}
			if memory := meter.Observe(r, trial, []Trial{trial}).Memory; memory != nil {
				got[i] = *memory
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
