package gpu

import (
	"testing"

	"swath/sweeps"
)

func TestUseCoversOnlyTheTrialsOwnDevices(t *testing.T) {
	r := Reading{Devices: []Device{
		{GPU: sweeps.GPU{ID: "a", Memory: 80}, Used: 10, Use: new(20.0), Power: new(100.0)},
		{GPU: sweeps.GPU{ID: "b", Memory: 40}, Used: 30, Use: new(60.0), Power: new(50.0)},
		{GPU: sweeps.GPU{ID: "silent"}},
	}}
	const unknown = -1
	value := func(v *float64) float64 {
		if v == nil {
			return unknown
		}
		return *v
	}
	for _, c := range []struct {
		name string
		gpus []sweeps.GPUShare
		want [4]float64 // busy, power, memory, size
	}{
		{"two whole devices", []sweeps.GPUShare{{GPU: "a", Part: sweeps.WholeGPU}, {GPU: "b", Part: sweeps.WholeGPU}}, [4]float64{40, 150, 30, 40}},
		{"a shared device", []sweeps.GPUShare{{GPU: "a", Part: sweeps.WholeGPU / 2}}, [4]float64{20, 100, unknown, 80}},
		{"a device without readings", []sweeps.GPUShare{{GPU: "silent", Part: sweeps.WholeGPU}}, [4]float64{unknown, unknown, unknown, unknown}},
	} {
		u := new(Meter).Observe(r, Trial{GPUs: c.gpus}, nil)
		if got := [4]float64{value(u.Busy), value(u.Power), value(u.Memory), value(u.Size)}; got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
