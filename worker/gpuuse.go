package worker

import (
	"context"
	"slices"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
)

// This file compares what the driver reports with what an attempt was given. A reading is one answer of the driver.

// The numbers of readings after which a GPU counts as unused. A running script may still be loading its data.
const (
	unusedAtEnd        = 3
	unusedWhileRunning = 18
)

// mayHaveUsedGPU is the value of attempt.idleSamples once a reading has not ruled that out.
const mayHaveUsedGPU = -1

// sampleGPUUse counts the reading that began at a time for the attempts that were running by then.
func (a *Agent) sampleGPUUse(began time.Time) {
	reading, readAt := a.gpus.latestReading()
	trials := a.trialsOnGPUs()
	for _, at := range a.heldAttempts() {
		phase, _ := at.phaseAndOutcome()
		ran, _ := at.runTimeAndAge()
		if phase != phaseRunning || ran < time.Since(began) || len(at.start.GPUs) == 0 || at.idleSamples.Load() == mayHaveUsedGPU {
			continue
		}
		a.gpus.mu.Lock()
		unused := !readAt.Before(began) && a.gpus.background.IsUnusedByTrial(reading, gpu.Trial{Report: exec.ReportFile(at.dir), GPUs: at.start.GPUs}, trials)
		a.gpus.mu.Unlock()
		if unused {
			at.idleSamples.Add(1)
		} else {
			at.idleSamples.Store(mayHaveUsedGPU)
		}
		wake(at.wakeReporter)
	}
}

// unusedGPUHint returns the hint for a finished attempt that has never used its GPUs.
func (at *attempt) unusedGPUHint(read exec.Position) (hint sweeps.Hint) {
	if reason := at.gpuFallbackReason(read); reason != "" {
		return sweeps.GPUFallbackHint(reason)
	}
	if at.idleSamples.Load() >= unusedAtEnd {
		hint = sweeps.UnusedGPUHint(at.task.Resources)
	}
	return hint
}

// wasGPUCrowded reports whether the attempt ran out of GPU memory beside a large process of another program. It asks the driver again,
// because that process has often just started. The retry then gets another GPU.
func (at *attempt) wasGPUCrowded(out sweeps.Outcome) bool {
	g := at.agent.gpus
	if out.Class != sweeps.ClassOOM || !out.Device || g.set.Vendor == "" {
		return false
	}
	crowded := func() bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		return slices.ContainsFunc(at.start.GPUs, func(s sweeps.GPUShare) bool { return g.background.HasLargeProcess(s.GPU) })
	}
	before := crowded()
	at.agent.checkGPUs(context.Background())
	return before || crowded()
}
