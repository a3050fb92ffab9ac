package worker

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
)

// gpus are the worker's devices. The coordinator decides which attempt gets which device.
// The worker finds out which devices others use, so that they are left alone.
type gpus struct {
	set     gpu.Set
	changed chan struct{} // of capacity 1: the offer has changed since it was last sent

	mu   sync.Mutex
	busy map[string]string // who else uses a device, by its ID
	note string
	last gpu.Reading // what the driver said last, without an error
	read time.Time   // when it said that; zero if it never did

	background gpu.Background
	claims     gpu.Claims
	wanted     map[string]int // by the device's ID, the share for which the claims of other workers leave no room

	refreshing sync.Mutex // so that no reading replaces a later one
}

func newGPUs(set gpu.Set) *gpus {
	g := &gpus{set: set, note: set.Note, changed: make(chan struct{}, 1), wanted: map[string]int{}}
	g.background.Claimed = g.claims.OfOthers
	return g
}

// none reports whether the worker has no GPU.
func (g *gpus) none() bool { return len(g.set.Devices) == 0 }

// offer returns the devices and the note that are sent to the coordinator.
func (g *gpus) offer() (list []sweeps.GPU, note string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, d := range g.set.Devices {
		d.Busy, d.Left = g.state(d.ID)
		d.Memory -= g.background.Held(d.ID)
		list = append(list, d.GPU)
	}
	return list, g.note
}

// state returns why a device is unavailable, if it is, and the memory that it offers nevertheless. The caller holds mu.
func (g *gpus) state(id string) (busy string, left int64) {
	isListed := slices.ContainsFunc(g.last.Devices, func(d gpu.Device) bool { return d.ID == id })
	switch driverResponds := g.note == g.set.Note; {
	case g.wanted[id] > 0:
		return "claimed by a trial of another swath worker on this machine", 0
	case g.busy[id] != "" && isListed && driverResponds:
		return g.busy[id], g.background.Left(id)
	}
	return g.busy[id], 0
}

// latest returns what the driver said last, and when; a zero time if it never did.
func (g *gpus) latest() (gpu.Reading, time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.last, g.read
}

// unavailable reports whether an attempt was given a device that the worker does not have,
// or that others use.
func (g *gpus) unavailable(shares []sweeps.GPUShare) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range shares {
		mine := slices.ContainsFunc(g.set.Devices, func(d gpu.Device) bool { return d.ID == s.GPU })
		if busy, left := g.state(s.GPU); !mine || (busy != "" && left == 0) {
			return true
		}
	}
	return false
}

// gpuEnv returns the variables that make the attempt see its GPUs and no others. If the attempt was
// given none, and the sweep file itself sets which GPUs it sees, gpuEnv returns nothing.
func (at *attempt) gpuEnv(others bool) []string {
	if at.task.ShowsGPUs && len(at.start.GPUs) == 0 {
		return nil
	}
	env := at.agent.gpus.env(at.start.GPUs, others || at.task.Needs.NoGPU)
	if len(at.start.GPUs) != 1 || at.start.GPUs[0].Part == sweeps.WholeGPU {
		return env
	}
	// By default, TensorFlow and JAX take most of a shared GPU's memory.
	isSet := func(name string) bool {
		_, inherited := at.lookupEnv(name)
		_, inFile := at.task.Env[name]
		return inherited || inFile
	}
	if !isSet("TF_FORCE_GPU_ALLOW_GROWTH") {
		env = append(env, "TF_FORCE_GPU_ALLOW_GROWTH=true")
	}
	if !isSet("XLA_PYTHON_CLIENT_PREALLOCATE") {
		env = append(env, "XLA_PYTHON_CLIENT_PREALLOCATE=false")
	}
	return env
}

// env returns the variables that show an attempt its devices and no others. An attempt that asked
// for none, and was given none ([Config].OwnGPU), sees all devices that the worker offers. So a
// program can use a GPU if there is one, without being configured for it. But it sees none once
// other attempts have been given a GPU, as it could disturb them.
func (g *gpus) env(shares []sweeps.GPUShare, others bool) []string {
	if len(shares) == 0 && !others {
		return g.set.OfferedEnv()
	}
	return g.set.Env(shares)
}

// refresh asks the driver who uses the devices, and stores the answer. trials returns the
// trials that run here.
func (g *gpus) refresh(ctx context.Context, trials func() []gpu.Trial) (before, now map[string]string) {
	g.refreshing.Lock()
	defer g.refreshing.Unlock()
	then := trials()
	r, err := gpu.Read(ctx)
	if ctx.Err() != nil {
		return nil, nil // the worker is shutting down
	}
	// The driver's answer may include trials that ended or began while it was asked.
	running := append(then, trials()...)
	found := g.set.Strangers(g.observe(r, running), running)
	note := g.set.Note
	if err != nil {
		found, note = map[string]string{}, err.Error()
		for _, d := range g.set.Devices {
			found[d.ID] = "the driver does not report which processes use it: " + err.Error()
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err == nil {
		g.last, g.read = r, time.Now()
	}
	before = g.busy
	g.busy = found
	g.note = note
	if !maps.Equal(before, found) {
		nudge(g.changed)
	}
	return before, found
}

// observe is [gpu.Background.Observe]. It also sends the offer again if the memory that is left for trials has changed.
func (g *gpus) observe(r gpu.Reading, trials []gpu.Trial) gpu.Reading {
	g.mu.Lock()
	defer g.mu.Unlock()
	held := func() (list []int64) {
		for _, d := range g.set.Devices {
			list = append(list, g.background.Held(d.ID), g.background.Left(d.ID))
		}
		return list
	}
	before := held()
	r = g.background.Observe(r, trials)
	if !slices.Equal(before, held()) {
		nudge(g.changed)
	}
	return r
}

// watchGPUs checks regularly who uses the devices, until the agent shuts down.
func (a *Agent) watchGPUs(ctx context.Context) {
	if a.gpus.none() || a.gpus.set.Vendor == "" {
		return
	}
	tick := time.NewTicker(a.timeouts.gpus)
	defer tick.Stop()
	claims := time.NewTicker(a.timeouts.gpus / claimChecks)
	defer claims.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			began := time.Now()
			a.checkGPUs(ctx)
			a.sampleGPUUse(began)
		case <-claims.C:
			a.gpus.recheckClaims()
		}
	}
}

// checkGPUs checks once who uses the devices, and logs what changed.
func (a *Agent) checkGPUs(ctx context.Context) {
	a.gpus.findClaims()
	before, now := a.gpus.refresh(ctx, a.trialsOnGPUs)
	offered, _ := a.gpus.offer()
	for _, d := range offered {
		switch was, is := before[d.ID], now[d.ID]; {
		case is != "" && was == "" && d.Left > 0:
			a.log.Info("a GPU has idle programs, so only trials with gpu_memory get it", "gpu", d.Index, "id", d.ID, "why", is)
		case is != "" && was == "":
			a.log.Warn("a GPU is temporarily unavailable for trials", "gpu", d.Index, "id", d.ID, "why", is)
		case is == "" && was != "":
			a.log.Info("a GPU is available again", "gpu", d.Index, "id", d.ID)
		}
	}
}

// trialsOnGPUs are the attempts whose processes run.
func (a *Agent) trialsOnGPUs() (list []gpu.Trial) {
	for _, at := range a.held() {
		at.mu.Lock()
		proc := at.proc
		runs := at.phase == phaseRunning
		ended := at.end != nil
		at.mu.Unlock()
		if ended {
			continue
		}
		t := gpu.Trial{Report: exec.ReportFile(at.dir), Name: string(at.start.TrialID), GPUs: at.start.GPUs}
		if runs { // before that, the keeper may still be starting the process
			t.PID = proc.Pid()
		}
		list = append(list, t)
	}
	return list
}
