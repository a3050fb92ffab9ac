package gpu

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
)

// environment returns a lookup function for assignments such as "A=1 B=".
func environment(assignments string) func(string) (string, bool) {
	return func(name string) (string, bool) {
		for a := range strings.FieldsSeq(assignments) {
			if value, ok := strings.CutPrefix(a, name+"="); ok {
				return value, true
			}
		}
		return "", false
	}
}

func TestJetson(t *testing.T) {
	standIn(t, "jetson")
	want := []Device{{GPU: sweeps.GPU{ID: gpu1, Model: "Orin (nvgpu)"}, Unified: true, Use: new(12.0)}}
	for _, choice := range []string{"", "device=0", "device=" + gpu1, "device=" + strings.TrimPrefix(gpu1, "GPU-")} {
		set, err := Find(t.Context(), choice, noEnv)
		if diff := cmp.Diff(want, set.Devices); err != nil || diff != "" {
			t.Errorf("--gpus %s: %v\n%s", choice, err, diff)
		}
		if env := set.Env([]sweeps.GPUShare{{GPU: gpu1}}); !slices.Contains(env, "CUDA_VISIBLE_DEVICES=0") {
			t.Errorf("--gpus %s: %v", choice, env)
		}
	}
	got := parseNVIDIA("0, [N/A], [N/A], Orin (nvgpu), [Not Supported], [Not Supported]\n1, [Unknown Error], [N/A], Orin, [N/A], [N/A]")
	if diff := cmp.Diff([]Device{{GPU: sweeps.GPU{ID: "0", Model: "Orin (nvgpu)"}, Unified: true}}, got); diff != "" {
		t.Errorf("without a UUID: %s", diff)
	}
}

func TestNvidiaSMIOutsideThePathOfWSL(t *testing.T) {
	t.Setenv(envRoot, t.TempDir())
	dir := SystemPath(wslTools)
	if err := errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), os.Symlink(standIn(t, "two"), dir)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", t.TempDir())
	if r, err := Read(t.Context()); err != nil || len(r.Devices) != 2 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestVariablesOfROCm(t *testing.T) {
	r := Reading{Vendor: AMD}
	for i := range 4 {
		r.Devices = append(r.Devices, Device{GPU: sweeps.GPU{ID: "GPU-" + string(rune('a'+i)), Index: i}})
	}
	for env, want := range map[string]string{
		"":                           "0123",
		"CUDA_VISIBLE_DEVICES=1,3":   "13",
		"CUDA_VISIBLE_DEVICES=GPU-c": "2",
		"CUDA_VISIBLE_DEVICES=":      "",
		"CUDA_VISIBLE_DEVICES=-1":    "",
		"HIP_VISIBLE_DEVICES=":       "",
		"GPU_DEVICE_ORDINAL=2":       "2",
		"HIP_VISIBLE_DEVICES=2 CUDA_VISIBLE_DEVICES=1":                             "2",
		"HIP_VISIBLE_DEVICES= CUDA_VISIBLE_DEVICES=1":                              "1",
		"ROCR_VISIBLE_DEVICES=2,3 CUDA_VISIBLE_DEVICES=1":                          "3",
		"ROCR_VISIBLE_DEVICES=2,3 CUDA_VISIBLE_DEVICES=0,1":                        "23",
		"ROCR_VISIBLE_DEVICES=2,3 CUDA_VISIBLE_DEVICES=2,3 GPU_DEVICE_ORDINAL=2,3": "23", // Slurm
		"ROCR_VISIBLE_DEVICES= CUDA_VISIBLE_DEVICES=0":                             "",
	} {
		got := ""
		for _, d := range visibleDevices(r, environment(env)) {
			got += strconv.Itoa(d.Index)
		}
		if got != want {
			t.Errorf("%s shows %q, want %q", env, got, want)
		}
	}
}

func TestMemoryWithoutAVisibleProcess(t *testing.T) {
	const unknown, trial = -1, -2 // in place of a utilization: the driver reports none; a trial has the GPU, at 100 %
	for name, c := range map[string]struct {
		model      string
		used, size int64     // GiB
		use        []float64 // in successive readings
		listed     bool      // the driver lists a process of another PID namespace
		busy       bool
		held       int64 // GiB
	}{
		"the driver's own":              {used: 3, size: 80, use: []float64{0}},
		"desktop":                       {used: 3, size: 8, use: []float64{25}, held: 3},
		"desktop without a utilization": {used: 3, size: 8, use: []float64{unknown}, held: 3},
		"desktop after a trial":         {used: 3, size: 8, use: []float64{2, trial, 2}, held: 3},
		"desktop during a trial":        {used: 3, size: 8, use: []float64{2, trial}, held: 3},
		"small job":                     {used: 3, size: 8, use: []float64{90}, busy: true},
		"job with a slow data loader":   {used: 30, size: 80, use: []float64{15}, busy: true},
		"job that saves a checkpoint":   {used: 30, size: 80, use: []float64{90, 0, 0}, busy: true},
		"job without a utilization":     {used: 30, size: 80, use: []float64{unknown}, busy: true},
		"idle job that is listed":       {used: 30, size: 80, use: []float64{0}, listed: true, busy: true},
		"idle for long":                 {used: 30, size: 80, use: []float64{90, 0, 0, 0, 0, 0, 0}, held: 30},
		"idle inference server":         {used: 72, size: 80, use: []float64{0}, busy: true},
		"file cache":                    {model: "NVIDIA GH200 480GB", used: 90, size: 96, use: []float64{0}},
		"job beside file cache":         {model: "NVIDIA GB200", used: 90, size: 186, use: []float64{70}, busy: true},
	} {
		g := sweeps.GPU{ID: gpu1, Model: c.model, Memory: c.size << 30}
		set := Set{Vendor: NVIDIA, Devices: []Device{{GPU: g}}}
		var b Background
		var busy map[string]string
		for _, use := range c.use {
			r := Reading{Devices: []Device{{GPU: g, Used: c.used << 30}}}
			var trials []Trial
			if use == trial {
				r.Devices[0].Used, use = g.Memory, 100
				trials = []Trial{{GPUs: []sweeps.GPUShare{{GPU: gpu1}}}}
			}
			if use != unknown {
				r.Devices[0].Use = &use
			}
			if c.listed {
				r.Processes = []Process{{GPU: gpu1, PID: 1<<22 + 1, Memory: c.used << 30}}
			}
			busy = set.BusyReasons(b.Observe(r, trials), trials)
		}
		if (len(busy) > 0) != c.busy || b.UnavailableMemory(gpu1) != c.held<<30 {
			t.Errorf("%s: busy %v with %d GiB held, want %v with %d", name, busy, b.UnavailableMemory(gpu1)>>30, c.busy, c.held)
		}
	}
}
