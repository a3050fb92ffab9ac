package worker

import (
	"slices"
	"sync"
	"time"

	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/gpu"
	"swath/worker/usage"
)

// This file measures the trials of a sweep with `gpus: auto`; see [sweeps.GPUSharing].

// sharedSample is a reading that serves all such trials, because the driver is slow while many processes ask it.
type sharedSample struct {
	mu      sync.Mutex
	reading gpu.Reading
	readAt  time.Time
}

// readGPUsForSample returns a new reading for an attempt whose GPU memory is a metric, and otherwise a recent one.
func (at *attempt) readGPUsForSample() gpu.Reading {
	const maxAge = 500 * time.Millisecond
	s := &at.agent.gpus.sample
	if at.samplesGPUs() {
		s = &sharedSample{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.readAt) > maxAge {
		s.reading, _ = gpu.Read(at.haltCtx) // the GPU tracker reports a driver that fails
		s.readAt = time.Now()
	}
	return s.reading
}

// meanLoad is how busy an attempt has kept its GPU and its cores, up to some age.
type meanLoad struct {
	age, gpuTime, cpuTime time.Duration
}

func (at *attempt) addLoad(proc process, used gpu.Usage) {
	age, cpuTime := time.Since(proc.StartTime()), usage.CPUTimeOfTree(proc.Pid())
	at.meter.mu.Lock()
	defer at.meter.mu.Unlock()
	l := &at.meter.load
	if used.Busy != nil {
		l.gpuTime += time.Duration(float64(age-l.age) * *used.Busy / 100)
	}
	l.age, l.cpuTime = age, max(l.cpuTime, cpuTime)
}

// footprint returns nil unless this agent has measured the attempt from its start.
func (at *attempt) footprint(out sweeps.Outcome) *sweeps.Footprint {
	if !at.task.Resources.AutoGPU {
		return nil
	}
	measured := at.measureUntil(time.Now())
	at.meter.mu.Lock()
	load, isAdopted := at.meter.load, at.meter.isAdopted
	at.meter.mu.Unlock()
	if isAdopted || load.age == 0 {
		return nil
	}
	f := &sweeps.Footprint{
		GPUMemory: measured.GPUMemory, Memory: measured.Memory,
		Cores: load.cpuTime.Seconds() / load.age.Seconds(), Utilization: 100 * load.gpuTime.Seconds() / load.age.Seconds(),
	}
	if out.ModelUse != nil {
		const maxListed = 20
		f.ReadBack = out.ModelUse.ReadBack[:min(len(out.ModelUse.ReadBack), maxListed)]
	}
	f.UnwatchedFile = at.findUnwatchedFile(out.ModelUse)
	return f
}

// findUnwatchedFile returns a file that the attempt's Python has read after it was written during the attempt, unless the rule for models covers it.
func (at *attempt) findUnwatchedFile(models *sweeps.ModelUse) string {
	if at.opens == nil {
		return ""
	}
	for _, name := range at.opens.freshReads { // the record has ended
		isWatched := models != nil && slices.Contains(slices.Concat(models.ReadBack, models.Loaded), name)
		if !isWatched && code.MayBeInput(name) {
			return name
		}
	}
	return ""
}
