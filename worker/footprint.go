package worker

import (
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/gpu"
	"swath/worker/sharedfiles"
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
		f.ReadBack = slices.Clone(out.ModelUse.ReadBack)
	}
	if at.task.SavedFunctionDir() == "" && at.readOpens().IsComplete() {
		f.UnwatchedFile = at.findUnwatchedFile(out.ModelUse)
	} else { // nothing shows which of its files it has read
		f.ReadBack = append(f.ReadBack, slices.DeleteFunc(at.fileWatch.SavedNames(), cannotAffectResult)...)
	}
	const maxListed = 50
	f.ReadBack = f.ReadBack[:min(len(f.ReadBack), maxListed)]
	return f
}

// findUnwatchedFile returns a file that the attempt's Python has read after it was written during the attempt, unless the rule for models covers it.
func (at *attempt) findUnwatchedFile(models *sweeps.ModelUse) string {
	for _, name := range at.opens.freshReads { // the record has ended
		isWatched := models != nil && slices.Contains(slices.Concat(models.ReadBack, models.Loaded), name)
		if !isWatched && !cannotAffectResult(name) {
			return name
		}
	}
	return ""
}

// runTable matches a logger's table in the numbered directory of one run, which it reads again to add a column.
var runTable = lazyregexp.New(`(?:^|/)version_\d+/[^/]+\.csv$`)

// cannotAffectResult reports whether a file is a log, or a cache of other things than a model. A hidden directory of the project may have anything.
func cannotAffectResult(name string) bool {
	if !strings.HasPrefix(name, "..") {
		name = strings.TrimPrefix(name, ".")
	}
	return runTable().MatchString(name) || (!code.MayBeInput(name) && !sharedfiles.MayBeModel(name))
}
