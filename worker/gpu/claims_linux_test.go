package gpu

import (
	"crypto/rand"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"swath/sweeps"
)

func TestClaimsOfSeveralWorkersAddUp(t *testing.T) {
	const third = sweeps.WholeGPU / 3
	id := rand.Text()
	var anna, ben Claims
	share := []sweeps.GPUShare{{GPU: id, Part: third}}
	first, second := anna.Acquire(share), anna.Acquire(share)
	if ben.PartsClaimedByOthers(id) != 2*third || anna.PartsClaimedByOthers(id) != 0 || !ben.Fits(id, third) || ben.Fits(id, sweeps.WholeGPU/2) {
		t.Errorf("the workers see the claims %d and %d", ben.PartsClaimedByOthers(id), anna.PartsClaimedByOthers(id))
	}
	first()
	second()
	if !ben.Fits(id, sweeps.WholeGPU) {
		t.Error("a released claim remains")
	}
}

func TestConcurrentClaimsNeverExceedADevice(t *testing.T) {
	id := rand.Text()
	var used, granted atomic.Int64
	var wg sync.WaitGroup
	for _, part := range []int{sweeps.WholeGPU, sweeps.WholeGPU, 700_000, 500_000, 300_000} {
		wg.Go(func() {
			var c Claims
			for granted.Load() < 50 {
				if !c.Fits(id, part) {
					continue
				}
				release := c.Acquire([]sweeps.GPUShare{{GPU: id, Part: part}})
				if c.Fits(id, 0) {
					granted.Add(1)
					if total := used.Add(int64(part)); total > sweeps.WholeGPU {
						t.Errorf("%d parts are in use", total)
					}
					c.PartsClaimedByOthers(id) // takes a while
					used.Add(-int64(part))
				}
				release()
			}
		})
	}
	wg.Wait()
}

func readingWith(pid int, mib int64, use float64) Reading {
	d := Device{GPU: sweeps.GPU{ID: "a", Memory: 40 << 30}, Used: mib << 20, Use: &use}
	r := Reading{Devices: []Device{d}}
	if pid != 0 {
		r.Processes = []Process{{GPU: "a", PID: pid, Memory: mib << 20}}
	}
	return r
}

func TestWhichNeighborsBlockADevice(t *testing.T) {
	stranger := os.Getpid()
	for name, c := range map[string]struct {
		reading       Reading
		claimed       int
		busy, crowded bool
		held, left    int64 // MiB
	}{
		"remote desktop":       {reading: readingWith(stranger, 400, 3), held: 256},
		"small job":            {reading: readingWith(stranger, 800, 90), busy: true},
		"idle model":           {reading: readingWith(stranger, 10240, 0), busy: true, crowded: true, left: 30720},
		"training":             {reading: readingWith(stranger, 10240, 30), busy: true, crowded: true},
		"the sweep's notebook": {reading: readingWith(os.Getppid(), 10240, 0), held: 10240},
		"within its share":     {reading: readingWith(stranger, 10240, 90), claimed: sweeps.WholeGPU / 2, crowded: true},
		"beyond its share":     {reading: readingWith(stranger, 30000, 90), claimed: sweeps.WholeGPU / 2, busy: true, crowded: true},
	} {
		b := Background{ClaimedParts: func(string) int { return c.claimed }}
		why := Set{Devices: c.reading.Devices}.BusyReasons(b.Observe(c.reading, nil), nil)["a"]
		if why != "" != c.busy || b.HasLargeProcess("a") != c.crowded || b.UnavailableMemory("a") != c.held<<20 || b.FreeMemory("a") != c.left<<20 {
			t.Errorf("%s: busy %q, %+v", name, why, b.devices["a"])
		}
	}
}

func TestADeviceIsUnusedOnlyIfTheReadingShowsIt(t *testing.T) {
	trial := Trial{PID: os.Getpid(), Report: "report", GPUs: []sweeps.GPUShare{{GPU: "a", Part: sweeps.WholeGPU}}}
	unmeasured := readingWith(0, 300, 0)
	unmeasured.Devices[0].Use = nil
	for name, c := range map[string]struct {
		reading Reading
		want    bool
	}{
		"as before":        {readingWith(0, 300, 0), true},
		"its context":      {readingWith(trial.PID, 300, 0), false},
		"a hidden context": {readingWith(0, 700, 0), false},
		"a hidden process": {readingWith(1<<30, 300, 0), false},
		"at work":          {readingWith(0, 300, 40), false},
		"no utilization":   {unmeasured, false},
		"no device":        {Reading{}, false},
	} {
		var b Background
		b.Observe(readingWith(0, 300, 0), nil) // a desktop
		if got := b.IsUnusedByTrial(c.reading, trial, []Trial{trial}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
