//go:build linux

package worker

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/worker/gpu"
)

// TestUsageOfTrials follows what two trials use of the machine, to the coordinator: one has half of a GPU, the other has none.
func TestUsageOfTrials(t *testing.T) {
	testutil.E2E(t)
	dir := t.TempDir()
	script := `#!/bin/sh
case "$1" in
--query-gpu=index,*) echo "0, GPU-a, 00000000:01:00.0, NVIDIA H200, 143771, 3000";;
--query-gpu=*) echo "GPU-a, Default, 570.86.15, Disabled, 80, 400.5";;
--query-compute-apps=*) cat "$(dirname "$0")/apps.csv" 2>/dev/null;;
esac
`
	if err := os.WriteFile(filepath.Join(dir, "nvidia-smi"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	set, err := gpu.Find(t.Context(), "", func(string) (string, bool) { return "", false })
	if err != nil {
		t.Fatal(err)
	}
	c, g := newCoordinator(t), newGate(t)
	a := newAgent(t, c, t.TempDir(), func(cfg *Config) { cfg.GPUs, cfg.Slots = set, 2 })
	a.timeouts.gpus, a.timeouts.usage = 20*time.Millisecond, 20*time.Millisecond
	r := run(t, a)
	on, off := given(g.trial(0), sweeps.GPUShare{GPU: "GPU-a", Part: halfGPU}), g.trial(1)
	c.start(on)
	c.until("the trial with a GPU to run", func() bool { return c.started[on.Ref] > 0 })
	at := r.findAttempt(on.Ref)
	at.mu.Lock()
	pid := at.proc.Pid()
	at.mu.Unlock()
	driver{filepath.Join(dir, "apps.csv")}.used(t, "GPU-a, %d, python3, 2048\n", pid)
	c.start(off)
	c.until("their usage", func() bool {
		return c.usage[on.Ref][sweeps.UsageGPUMemory] > 0 && c.usage[off.Ref][sweeps.UsageMemory] > 0
	})
	g.open()
	c.ended(on.Ref)
	c.ended(off.Ref)
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, want := range map[string]float64{sweeps.UsageGPU: 80, sweeps.UsagePower: 400.5, sweeps.UsageGPUMemory: 2, sweeps.UsageGPUs: 0.5} {
		if got := c.usage[on.Ref][name]; got != want {
			t.Errorf("%s of the trial with a GPU is %v, not %v", name, got, want)
		}
		if got, has := c.usage[off.Ref][name]; has {
			t.Errorf("%s of the trial without a GPU is %v", name, got)
		}
	}
	if _, has := c.usage[on.Ref][sweeps.UsageCPU]; !has {
		t.Error("the processor time is missing")
	}
	for _, p := range c.points[on.Ref] {
		t.Errorf("the trial reported nothing, but has the metric %s", p.Metric)
	}
}
