//go:build unix

package worker

import (
	"os"
	"testing"

	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
	"swath/worker/upload"
)

func TestTrainersBorrowTheLeastUsedFreeGPU(t *testing.T) {
	g := newGPUTracker(twoGPUs(""))
	expect := func(index int64, reserved, want string) {
		t.Helper()
		choice, got := g.lend(shellTrial(index, "").Ref, map[string]bool{reserved: true}), ""
		for _, share := range choice.Borrowed {
			got += share.GPU
		}
		if got != want || (choice.Fallback != "") != (want == "") {
			t.Errorf("trial %d gets %+v, want %q", index, choice, want)
		}
	}
	expect(0, "", "GPU-a")
	expect(1, "", "GPU-b")
	delete(g.borrowers, shellTrial(1, "").Ref)
	expect(2, "", "GPU-b")
	expect(3, "GPU-a", "GPU-b")
	g.occupied = map[string]string{"GPU-a": "used by pid 1"}
	expect(4, "", "GPU-b")
	expect(5, "GPU-b", "")
}

func TestOwnTrialsDoNotOccupyAGPU(t *testing.T) {
	if _, err := os.Stat("/proc/self"); err != nil {
		t.Skip("the owners of processes are not known")
	}
	set := twoGPUs(gpu.NVIDIA)
	r := gpu.Reading{Devices: set.Devices, Processes: []gpu.Process{{GPU: "GPU-a", PID: os.Getpid(), Memory: 2 << 30}}}
	trials := []gpu.Trial{{PID: os.Getpid()}}
	if occupied := set.BusyReasons(r, r.WithUsedDevices(trials)); len(occupied) != 0 {
		t.Errorf("occupied: %v", occupied)
	}
	if set.BusyReasons(r, trials)["GPU-a"] == "" {
		t.Error("the device is offered for reservations")
	}
}

func TestFinalProvenanceNamesTheDeviceThatTrained(t *testing.T) {
	shares := []sweeps.GPUShare{{GPU: "GPU-b", Part: sweeps.WholeGPU}}
	for _, c := range []struct {
		assigned, borrowed     []sweeps.GPUShare
		device, fallback, want string
	}{
		{assigned: shares, want: "GPU-b"},
		{assigned: shares, fallback: "no driver"},
		{assigned: shares, device: "cpu"},
		{borrowed: shares, want: "GPU-b"},
		{borrowed: shares, fallback: "no driver"},
	} {
		at := &attempt{agent: &Agent{gpus: newGPUTracker(twoGPUs(""))}, gpuChoice: gpuChoice{Borrowed: c.borrowed}}
		at.task = &sweeps.Task{Trainer: "vit", Resources: sweeps.Resources{OptionalGPU: true}}
		at.start.Params = sweeps.Params{"device": c.device}
		at.provenance = &sweeps.Provenance{GPUs: at.agent.gpus.describeShares(c.assigned)}
		var read exec.Position
		read.Report.Device.Fallback = c.fallback
		if got := at.finalProvenance(read).Devices(); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTheNextAgentKnowsAboutAnOptionalGPU(t *testing.T) {
	at := &attempt{agent: &Agent{}, start: shellTrial(0, "").Start, uploads: &upload.Attempt{}, gpuChoice: gpuChoice{Fallback: "busy"}}
	at.task = &sweeps.Task{Trainer: "vit", Resources: sweeps.Resources{OptionalGPU: true}}
	record, err := at.encodeRecord()
	if err != nil {
		t.Fatal(err)
	}
	saved, _, err := parseRecord(record, "")
	if err != nil || !saved.Task.Resources.OptionalGPU || saved.GPUChoice.Fallback != "busy" {
		t.Errorf("%s: %v", record, err)
	}
}
