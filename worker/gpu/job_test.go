package gpu

import (
	"crypto/rand"
	"runtime"
	"slices"
	"testing"

	"swath/sweeps"
)

func TestJobsOfANodePickDifferentGPUs(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("reservations need Linux")
	}
	var r Reading
	for i := range 4 {
		r.Devices = append(r.Devices, Device{GPU: sweeps.GPU{ID: "GPU-" + rand.Text(), Index: i, Memory: 80 << 30}})
	}
	r.Devices[0].Used = 70 << 30
	node := Set{Vendor: NVIDIA, Devices: r.Devices}
	for _, want := range [][]int{{1}, {2, 3}, {0}, {0}} { // the last job is one too many
		var got []int
		for _, d := range node.pickDevices(len(want), r, reserveDevice) {
			got = append(got, d.Index)
		}
		if !slices.Equal(got, want) {
			t.Errorf("a job picked the GPUs %v, want %v", got, want)
		}
	}
}

func TestJobTrustsItsScheduler(t *testing.T) {
	standIn(t, "h200-busy")
	r, err := Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r.Devices[0].Used = r.Devices[0].Memory
	for _, c := range []struct {
		want              string
		assigned, blocked bool
	}{{"1", false, false}, {"all", true, false}, {"all", false, true}} {
		set, err := FindForJob(t.Context(), c.want, c.assigned, func(string) (string, bool) { return "", false })
		if busy := set.BusyReasons(r, nil); err != nil || len(set.Devices) != 1 || (len(busy) > 0) != c.blocked {
			t.Errorf("%+v: the job has %d GPUs, and the busy ones are %v; error: %v", c, len(set.Devices), busy, err)
		}
		if len(set.BusyReasons(Reading{}, nil)) != 1 {
			t.Errorf("%+v: a GPU that has disappeared is still offered", c)
		}
	}
}
