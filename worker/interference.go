package worker

import (
	"slices"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/exec"
	"swath/worker/gpu"
)

// interference returns the signs that another trial has disturbed an attempt that has ended; nil for none. A retry's log is searched even without
// a neighbor, because a line that recurs there is harmless.
func (at *attempt) interference() *sweeps.Interference {
	at.meter.mu.Lock()
	mayHaveMissedNeighbor := at.meter.isAdopted && at.agent.cfg.Slots > 1
	seen := sweeps.Interference{HadNeighbor: at.measuredSoFar().SharedWorker || mayHaveMissedNeighbor}
	at.meter.mu.Unlock()
	if (seen.HadNeighbor || at.start.Ref.Attempt > 1) && !at.wroteNothing() {
		seen.BindErrors, seen.MemoryErrors = exec.FindContentionErrors(at.dir)
	}
	seen.ChosenGPUs = at.chosenGPUs()
	if seen.BindErrors == nil && seen.MemoryErrors == nil && seen.ChosenGPUs == "" {
		return nil
	}
	return &seen
}

// gpuNumbers matches a choice by number. A script that picks one of the assigned devices has its ID.
var gpuNumbers = lazyregexp.New(`^\d+(?:, ?\d+)*$`)

// chosenGPUs returns the value by which the script has replaced its assigned GPUs. Without Python's record, only a number in the source counts,
// because an assignment from an option may never run.
func (at *attempt) chosenGPUs() string {
	isConfined := at.agent.gpus.set.Vendor == gpu.AMD // by ROCR_VISIBLE_DEVICES, so its numbers count only its own devices
	if len(at.start.GPUs) == 0 || at.task.Trainer != "" || isConfined {
		return ""
	}
	var values []string
	for _, f := range at.readOpens() {
		if f.Operation == code.OpGPUs {
			values = append(values, f.Copy)
		}
	}
	if run := at.currentProvenance(); values == nil && run != nil {
		values = []string{command.FindGPUSelection(at.task.Command, at.agent.provenances.programIn(at, run.Dir).Sources()).Value}
	}
	assigned := at.agent.gpus.set.Env(at.start.GPUs)
	for _, value := range values {
		if gpuNumbers().MatchString(value) && !slices.Contains(assigned, "CUDA_VISIBLE_DEVICES="+value) {
			return value
		}
	}
	return ""
}
