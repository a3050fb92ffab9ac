package gpu

import (
	"os"
	"os/exec"
	"testing"

	"swath/sweeps"
)

// WSL lists processes without their memory.
func TestProcessWithUnknownMemory(t *testing.T) {
	sleep := exec.Command("sleep", "100")
	if err := sleep.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sleep.Process.Kill(); _ = sleep.Wait() })
	other := sleep.Process.Pid
	for name, c := range map[string]struct {
		pid       int
		used      int64
		use       *float64
		exclusive bool
		wantBusy  bool
	}{
		"idle":                        {pid: other, used: 1 << 30, use: new(1.0)},
		"idle beside a desktop":       {pid: other, used: 3 << 30, use: new(20.0)},
		"unknown utilization":         {pid: other, used: 1 << 30},
		"started the sweep":           {pid: os.Getppid(), used: 1 << 30, use: new(1.0)},
		"trains a small model":        {pid: other, used: 1 << 30, use: new(90.0), wantBusy: true},
		"idle with all memory":        {pid: other, used: 23 << 30, use: new(1.0), wantBusy: true},
		"large, unknown utilization":  {pid: other, used: 12 << 30, wantBusy: true},
		"idle on an exclusive device": {pid: other, used: 1 << 30, use: new(1.0), exclusive: true, wantBusy: true},
	} {
		d := Device{GPU: sweeps.GPU{ID: gpu1, Memory: 24 << 30, Exclusive: c.exclusive}, Used: c.used, Use: c.use}
		r := Reading{Devices: []Device{d}, Processes: []Process{{GPU: gpu1, PID: c.pid}}}
		var b Background
		reason := Set{Devices: r.Devices}.BusyReasons(b.Observe(r, nil), nil)[gpu1]
		if (reason != "") != c.wantBusy {
			t.Errorf("%s: got the reason %q, want busy = %v", name, reason, c.wantBusy)
		}
	}
}
