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
	gpu         gpu.Meter
	load        meanLoad
	isAdopted   bool // an earlier agent has started the attempt

	silentSince atomic.Pointer[time.Time] // nil unless this agent has stopped the script for its silence
}

// meterFile, in an attempt's directory, has what was measured so far, for an agent that takes the attempt over.
const meterFile = "meter.json"

// savedMeter is the content of meterFile.
type savedMeter struct {
	sweeps.Measurement
	GPU gpu.Meter `json:"gpu,omitzero"`
}

// measures reports whether the attempt's sweep has a measured metric.
func (at *attempt) measures(metric string) bool {
	return slices.Contains(sweeps.MeasuredMetrics(at.task.Metrics), metric)
}

func (at *attempt) samplesGPUs() bool {
	return at.measures(sweeps.MeasuredGPUMemory) && len(at.start.GPUs) > 0
}

func (at *attempt) samplesMemory() bool {
	return at.measures(sweeps.MeasuredMemory) || at.samplesGPUs() || at.task.Resources.AutoGPU
}

// saveMeter needs the meter's lock.
func (at *attempt) saveMeter() {
	saved := savedMeter{at.measuredSoFar(), at.meter.gpu}
	_ = fileio.ReplaceJSON(filepath.Join(at.dir, meterFile), saved) // an agent that needs the file also warns about missed samples
}

// restoreMeter continues from what an earlier agent has measured. hasRunAlone says that the script may have run without an agent.
func (at *attempt) restoreMeter(hasRunAlone bool) {
	at.meter.isAdopted = true
	if at.uploads.Measure != nil {
		var saved savedMeter
		err := fileio.ReadJSON(filepath.Join(at.dir, meterFile), &saved)
		at.meter.gpu = saved.GPU
		at.meter.measured = saved.Plus(sweeps.Measurement{MissedSamples: hasRunAlone || err != nil})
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
	if !out.Has(sweeps.CauseSilence) {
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
	omitted += exec.LoadSuspensions(at.dir).TotalUntil(end)
	own := sweeps.Measurement{Seconds: max(ran-omitted, 0).Seconds()}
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
		if at.samplesGPUs() || at.task.Resources.AutoGPU {
			used := at.gpuUsage(at.readGPUsForSample(), at.agent.trialsOnGPUs())
			if used.Memory != nil {
				sample.GPUMemory = *used.Memory / sweeps.GiB
			}
			at.addLoad(proc, used)
		}
		at.addSample(sample)
		pause = max(minPause, min(costFactor*time.Since(began), time.Since(proc.StartTime())/minSamples))
	}
}

// recordGPUBaseline records how much memory other programs use on the attempt's GPUs, before its script starts. A reading delays the start, so
// only a sweep that has this memory as a metric gets a new one.
func (at *attempt) recordGPUBaseline() {
	if len(at.start.GPUs) == 0 {
		return
	}
	g := at.agent.gpus
	baseline := map[string]int64{}
	g.mu.Lock()
	for _, share := range at.start.GPUs {
		baseline[share.GPU] = g.background.BaselineMemory(share.GPU)
	}
	g.mu.Unlock()
	if at.samplesGPUs() {
		reading, _ := gpu.Read(at.haltCtx) // the GPU tracker reports a driver that fails
		for _, d := range reading.Devices {
			baseline[d.ID] = d.Used
		}
	}
	at.meter.mu.Lock()
	defer at.meter.mu.Unlock()
	at.meter.gpu = gpu.Meter{Baseline: baseline}
}

// gpuUsage returns what a reading shows of the attempt, which is one of the trials.
func (at *attempt) gpuUsage(reading gpu.Reading, trials []gpu.Trial) gpu.Usage {
	m := &at.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	wasListed := m.gpu.IsListed
	used := m.gpu.Observe(reading, gpu.Trial{Report: exec.ReportFile(at.dir), GPUs: at.start.GPUs}, trials)
	if m.gpu.IsListed && !wasListed {
		m.measured.GPUMemory = 0 // what the devices gained until now may belong to other programs
	}
	return used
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
