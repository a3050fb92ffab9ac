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
	return &sweeps.Footprint{
		GPUMemory: measured.GPUMemory, Memory: measured.Memory, ReadBack: at.filesReadBack(out.ModelUse),
		Cores: load.cpuTime.Seconds() / load.age.Seconds(), Utilization: 100 * load.gpuTime.Seconds() / load.age.Seconds(),
	}
}

// filesReadBack returns some files of the project that the attempt has written and then read. Python's record lacks the writes of native code.
func (at *attempt) filesReadBack(models *sweeps.ModelUse) (names []string) {
	const maxListed = 20
	if models != nil {
		names = slices.Clone(models.ReadBack)
	}
	isWritten := map[string]bool{}
	for _, f := range at.readOpens() {
		isWritten[f.Path] = isWritten[f.Path] || f.Operation == code.OpWrite
		if f.Operation != code.OpRead || !(isWritten[f.Path] || at.opens.hasArisenMeanwhile(f)) {
			continue
		}
		if name, isShared := at.nameOfOpened(f.Path); isShared && !code.IsCache(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names[:min(len(names), maxListed)]
}
