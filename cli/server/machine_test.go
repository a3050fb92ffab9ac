package server

import (
	"strings"
	"testing"

	"swath/cli/app"
	"swath/cli/config"
	"swath/sweeps"
	"swath/worker/gpu"
)

// TestSlotsThatFillTheGPUs: a run that may choose leaves no part of a GPU idle for want of a slot.
func TestSlotsThatFillTheGPUs(t *testing.T) {
	m := Machine{total: sweeps.Resources{CPUs: 32}}
	for i := range 4 {
		m.GPUs.Devices = append(m.GPUs.Devices, gpu.Device{GPU: sweeps.GPU{ID: string(rune('a' + i)), Index: i, Memory: 80 << 30}})
	}
	for _, c := range []struct {
		needs sweeps.Resources
		slots int
	}{
		{sweeps.Resources{}, 0},
		{sweeps.Resources{GPUs: 1}, 4},
		{sweeps.Resources{GPUs: 2}, 2},
		{sweeps.Resources{GPUs: 0.5}, 8},
		{sweeps.Resources{GPUMemory: 25 << 30}, 12},
		{sweeps.Resources{GPUMemory: 100 << 30}, 0},
		{sweeps.Resources{GPUs: 0.01}, 32}, // a core each
	} {
		if got := m.SlotsToFillGPUs(c.needs); got != c.slots {
			t.Errorf("%v: %d slots, want %d", c.needs, got, c.slots)
		}
	}
}

// TestSettingsOverrideDetectedResources: what is offered is what was said, and the slots follow it.
func TestSettingsOverrideDetectedResources(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // no GPU
	a := NewHost(&app.App{Config: config.Config{CPUs: 2.5, Memory: 3 << 30, Slots: 4}})
	m, err := a.ThisMachine(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if m.total.CPUs != 2.5 || m.total.Memory != 3<<30 || a.Config.Slots != 2 {
		t.Errorf("%v with %d slots", m.total, a.Config.Slots)
	}
	if none := (config.Config{}).Resources(); none.CPUs <= 0 {
		t.Errorf("without a word: %v", none)
	}
}

func TestShortageNamesTheFlagThatHelps(t *testing.T) {
	m := Machine{total: sweeps.Resources{CPUs: 4, Memory: 8 << 30}}
	for _, c := range []struct {
		needs      sweeps.Resources
		goos, want string
	}{
		{sweeps.Resources{CPUs: 5, GPUs: 1}, "darwin", "--cpus"},
		{sweeps.Resources{Memory: 9 << 30}, "linux", "--memory"},
		{sweeps.Resources{GPUs: 1}, "darwin", "pass --gpus 1, or submit"},
		{sweeps.Resources{GPUMemory: 1 << 30}, "darwin", "without gpu_memory"},
		{sweeps.Resources{GPUs: 1}, "linux", "hint: request less in `resources`, or submit"},
	} {
		if got := m.describeShortage(c.needs, c.goos); !strings.Contains(got, c.want) {
			t.Errorf("%v on %s: got %q, want %q", c.needs, c.goos, got, c.want)
		}
	}
}
