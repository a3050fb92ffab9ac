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

// gpuTracker tracks the worker's devices. The coordinator decides which attempt gets which device.
// The worker finds out which devices others use, so that they are left alone.
type gpuTracker struct {
	set          gpu.Set
	offerChanged chan struct{} // of capacity 1: the offer has changed since it was last sent

	mu          sync.Mutex
	busyReasons map[string]string // who else uses a device, by its ID
	note        string            // set.Note, or the error of the last query to the driver
	lastReading gpu.Reading       // what the driver said last, without an error
	readAt      time.Time         // when it said that; zero if it never did

	background    gpu.Background
	claims        gpu.Claims
	blockedShares map[string]int // by the device's ID, the share for which the claims of other workers leave no room

	occupied  map[string]string            // like busyReasons, but without this worker's trials
	borrowers map[sweeps.AttemptRef]string // the ID of the device that each attempt has borrowed

	refreshMu sync.Mutex // so that no reading replaces a later one

	sample sharedSample
}

func newGPUTracker(set gpu.Set) *gpuTracker {
	g := &gpuTracker{set: set, note: set.Note, offerChanged: make(chan struct{}, 1), blockedShares: map[string]int{}, borrowers: map[sweeps.AttemptRef]string{}}
	g.background.ClaimedParts = g.claims.PartsClaimedByOthers
	return g
}

// isEmpty reports whether the worker has no GPU.
func (g *gpuTracker) isEmpty() bool { return len(g.set.Devices) == 0 }

// offer returns the devices and the note that are sent to the coordinator.
func (g *gpuTracker) offer() (list []sweeps.GPU, note string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, d := range g.set.Devices {
		d.Busy, d.Left = g.availability(d.ID)
		d.Memory -= g.background.UnavailableMemory(d.ID)
		list = append(list, d.GPU)
	}
	return list, g.note
}

// availability returns why a device is unavailable, if it is, and the memory that it offers nevertheless. The caller holds mu.
func (g *gpuTracker) availability(id string) (busy string, left int64) {
	isListed := slices.ContainsFunc(g.lastReading.Devices, func(d gpu.Device) bool { return d.ID == id })
	switch driverResponds := g.note == g.set.Note; {
	case g.blockedShares[id] > 0:
		return "claimed by a trial of another swath worker on this machine", 0
	case g.busyReasons[id] != "" && isListed && driverResponds:
		return g.busyReasons[id], g.background.FreeMemory(id)
	}
	return g.busyReasons[id], 0
}

// latestReading returns what the driver said last, and when; a zero time if it never did.
func (g *gpuTracker) latestReading() (gpu.Reading, time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lastReading, g.readAt
}

// isAnyUnavailable reports whether an attempt was given a device that the worker does not have,
// or that others use.
func (g *gpuTracker) isAnyUnavailable(shares []sweeps.GPUShare) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range shares {
		isOwn := slices.ContainsFunc(g.set.Devices, func(d gpu.Device) bool { return d.ID == s.GPU })
		if busy, left := g.availability(s.GPU); !isOwn || (busy != "" && left == 0) {
			return true
		}
	}
	return false
}

// gpuEnv returns the variables that make the attempt see its GPUs and no others. If the attempt was
// given none, and the sweep file itself sets which GPUs it sees, gpuEnv returns nothing.
func (at *attempt) gpuEnv(othersUseGPUs bool) []string {
	if at.task.SetsVisibleGPUs && len(at.start.GPUs) == 0 {
		return nil
	}
	if at.task.Resources.OptionalGPU {
		return at.optionalGPUEnv()
	}
	env := at.agent.gpus.env(at.start.GPUs, othersUseGPUs || at.task.Resources.NoGPU)
	if len(at.start.GPUs) != 1 || at.start.GPUs[0].IsExclusive() {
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
func (g *gpuTracker) env(shares []sweeps.GPUShare, othersUseGPUs bool) []string {
	if len(shares) == 0 && !othersUseGPUs {
		return g.set.OfferedEnv()
	}
	return g.set.Env(shares)
}

// refresh asks the driver who uses the devices, and stores the answer. trials returns the
// trials that run here.
func (g *gpuTracker) refresh(ctx context.Context, trials func() []gpu.Trial) (before, now map[string]string) {
	g.refreshMu.Lock()
	defer g.refreshMu.Unlock()
	trialsBefore := trials()
	r, err := gpu.Read(ctx)
	if ctx.Err() != nil {
		return nil, nil // the worker is shutting down
	}
	// The driver's answer may include trials that ended or began while it was asked.
	running := append(trialsBefore, trials()...)
	sharing := r.WithUsedDevices(running)
	observed := g.observeBackgroundUse(r, sharing)
	busyReasons, occupied := g.set.BusyReasons(observed, running), g.set.BusyReasons(observed, sharing)
	note := g.set.Note
	if err != nil {
		busyReasons = map[string]string{}
		note = err.Error()
		for _, d := range g.set.Devices {
			busyReasons[d.ID] = "the driver does not report which processes use it: " + err.Error()
		}
		occupied = busyReasons
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err == nil {
		g.lastReading = r
		g.readAt = time.Now()
	}
	before = g.busyReasons
	g.busyReasons, g.occupied = busyReasons, occupied
	g.note = note
	if !maps.Equal(before, busyReasons) {
		wake(g.offerChanged)
	}
	return before, busyReasons
}

// observeBackgroundUse is [gpu.Background.Observe]. It also sends the offer again if the memory that is left for trials has changed.
func (g *gpuTracker) observeBackgroundUse(r gpu.Reading, trials []gpu.Trial) gpu.Reading {
	g.mu.Lock()
	defer g.mu.Unlock()
	memoryState := func() (list []int64) {
		for _, d := range g.set.Devices {
			list = append(list, g.background.UnavailableMemory(d.ID), g.background.FreeMemory(d.ID))
		}
		return list
	}
	before := memoryState()
	r = g.background.Observe(r, trials)
	if !slices.Equal(before, memoryState()) {
		wake(g.offerChanged)
	}
	return r
}

// watchGPUs checks regularly who uses the devices, until the agent shuts down.
func (a *Agent) watchGPUs(ctx context.Context) {
	if a.gpus.isEmpty() || a.gpus.set.Vendor == "" {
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
	a.gpus.withdrawFullyClaimedDevices()
	before, now := a.gpus.refresh(ctx, a.trialsOnGPUs)
	offered, _ := a.gpus.offer()
	for _, d := range offered {
		switch oldReason, newReason := before[d.ID], now[d.ID]; {
		case newReason != "" && oldReason == "" && d.Left > 0:
			a.log.Info("a GPU has idle programs, so only trials with gpu_memory get it", "gpu", d.Index, "id", d.ID, "why", newReason)
		case newReason != "" && oldReason == "":
			a.log.Warn("a GPU is temporarily unavailable for trials", "gpu", d.Index, "id", d.ID, "why", newReason)
		case newReason == "" && oldReason != "":
			a.log.Info("a GPU is available again", "gpu", d.Index, "id", d.ID)
		}
	}
}

// trialsOnGPUs are the attempts whose processes run.
func (a *Agent) trialsOnGPUs() (list []gpu.Trial) {
	for _, at := range a.heldAttempts() {
		at.mu.Lock()
		proc := at.proc
		runs := at.phase == phaseRunning
		ended := at.end != nil
		borrowed := at.gpuChoice.Borrowed
		at.mu.Unlock()
		if ended {
			continue
		}
		t := gpu.Trial{Report: exec.ReportFile(at.dir), Name: string(at.start.TrialID), GPUs: at.start.GPUs, Borrowed: borrowed}
		if runs { // before that, the keeper may still be starting the process
			t.PID = proc.Pid()
		}
		list = append(list, t)
	}
	return list
}
