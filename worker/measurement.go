package worker

import (
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
	"swath/worker/usage"
)

// This file measures an attempt for a sweep that has its time or its memory as a metric; see [sweeps.Measurement].

// scriptCounter counts an agent's scripts, so that a trial knows without a search whether it has had the worker to itself.
type scriptCounter struct{ running, started atomic.Int64 }

// attemptMeter has what an agent has measured of an attempt.
type attemptMeter struct {
	mu          sync.Mutex
	startNumber int64              // the count of started scripts at its own start; 0 unless it runs
	measured    sweeps.Measurement // without the time

	silentSince atomic.Pointer[time.Time] // nil unless this agent has stopped the script for its silence
}

// meterFile, in an attempt's directory, has what was measured so far, for an agent that takes the attempt over.
const meterFile = "meter.json"

// measures reports whether the attempt's sweep has a measured metric.
func (at *attempt) measures(metric string) bool {
	return slices.Contains(sweeps.MeasuredMetrics(at.task.Metrics), metric)
}

func (at *attempt) samplesGPUs() bool {
	return at.measures(sweeps.MeasuredGPUMemory) && len(at.start.GPUs) > 0
}

func (at *attempt) samplesMemory() bool {
	return at.measures(sweeps.MeasuredMemory) || at.samplesGPUs()
}

// saveMeter needs the meter's lock.
func (at *attempt) saveMeter() {
	_ = fileio.ReplaceJSON(filepath.Join(at.dir, meterFile), at.measuredSoFar()) // an agent that needs the file also warns about missed samples
}

// restoreMeter continues from what an earlier agent has measured. hasRunAlone says that the script may have run without an agent.
func (at *attempt) restoreMeter(hasRunAlone bool) {
	if at.uploads.Measure != nil {
		err := fileio.ReadJSON(filepath.Join(at.dir, meterFile), &at.meter.measured)
		at.meter.measured = at.meter.measured.Plus(sweeps.Measurement{MissedSamples: hasRunAlone || err != nil})
	}
}

// beginMeasuring says that the attempt's script runs.
func (at *attempt) beginMeasuring(proc process) {
	scripts, m := &at.agent.scripts, &at.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measured = m.measured.Plus(sweeps.Measurement{SharedWorker: scripts.running.Add(1) > 1})
	m.startNumber = scripts.started.Add(1)
	if at.uploads.Measure != nil {
		at.saveMeter()
	}
	if at.samplesMemory() {
		at.agent.pool.Go(func() { at.watchPeakMemory(proc) })
	}
}

// endMeasuring says that the script has ended, if it ran. It must precede the start of the next script in the slot.
func (at *attempt) endMeasuring() {
	m := &at.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.startNumber > 0 {
		m.measured, m.startNumber = at.measuredSoFar(), 0
		at.agent.scripts.running.Add(-1)
	}
}

// measuredSoFar needs the meter's lock.
func (at *attempt) measuredSoFar() sweeps.Measurement {
	m := &at.meter
	hasNewNeighbor := m.startNumber > 0 && at.agent.scripts.started.Load() > m.startNumber
	return m.measured.Plus(sweeps.Measurement{SharedWorker: hasNewNeighbor})
}

// finalMeasurement measures an attempt that may finish its trial. The training of a hung script has ended with its last output.
func (at *attempt) finalMeasurement(out sweeps.Outcome, read exec.Position) (*sweeps.Measurement, []sweeps.Hint) {
	if !out.IsSilence() {
		return at.uploads.FinalMeasurement(time.Now(), read)
	}
	since := at.meter.silentSince.Load()
	if since != nil && since.Equal(exec.LastWritten(at.dir)) {
		return at.uploads.FinalMeasurement(*since, read)
	}
	// An earlier agent has stopped it, or it printed after the signal and may still have been training. The coordinator then estimates, with a warning.
	return nil, nil
}

// measureUntil returns the attempt's own part of the training up to a time, or up to its end if that came first.
func (at *attempt) measureUntil(end time.Time) sweeps.Measurement {
	ran, ago := at.runTimeAndAge()
	omitted := min(max(time.Since(end)-ago, 0), ran)
	own := sweeps.Measurement{Seconds: (ran - omitted).Seconds()}
	if _, out := at.phaseAndOutcome(); out != nil && out.Measurement != nil {
		own = own.Plus(*out.Measurement)
	}
	at.meter.mu.Lock()
	defer at.meter.mu.Unlock()
	return own.Plus(at.measuredSoFar())
}

// watchPeakMemory samples the memory of a running script. The series of package usage are too coarse to rank trials by their peaks.
func (at *attempt) watchPeakMemory(proc process) {
	// A sample may take a fiftieth of the time, but even a short trial gets about ten.
	const minPause, costFactor, minSamples = 100 * time.Millisecond, 50, 10
	for pause := minPause; ; {
		select {
		case <-proc.Done():
			return
		case <-at.agent.shutdownDone:
			return
		case <-time.After(pause):
		}
		began := time.Now()
		sample := sweeps.Measurement{Memory: usage.PeakMemoryOfTree(proc.Pid())}
		if at.samplesGPUs() {
			reading, _ := gpu.Read(at.haltCtx) // the GPU tracker reports a driver that fails
			own := gpu.Trial{PID: proc.Pid(), Report: exec.ReportFile(at.dir), GPUs: at.start.GPUs}
			if bytes := reading.UsageOf(own, at.agent.trialsOnGPUs()).Memory; bytes != nil {
				sample.GPUMemory = *bytes / sweeps.GiB
			}
		}
		at.addSample(sample)
		pause = max(minPause, min(costFactor*time.Since(began), time.Since(proc.StartTime())/minSamples))
	}
}

func (at *attempt) addSample(sample sweeps.Measurement) {
	m := &at.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.measured
	m.measured = m.measured.Plus(sample)
	if m.measured != before && m.startNumber > 0 { // after the script's end, the directory may belong to another attempt
		at.saveMeter()
	}
}
