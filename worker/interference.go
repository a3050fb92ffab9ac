package worker

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/exec"
	"swath/worker/gpu"
)

// interference returns the signs that another trial has disturbed an attempt that has ended; nil for none. The log of a retry, or of a trial
// with a GPU, is searched even without a neighbor, because that shows which lines are harmless.
func (at *attempt) interference() *sweeps.Interference {
	at.meter.mu.Lock()
	mayHaveMissedNeighbor := at.meter.isAdopted && at.agent.cfg.Slots > 1
	seen := sweeps.Interference{HadNeighbor: at.measuredSoFar().SharedWorker || mayHaveMissedNeighbor}
	at.meter.mu.Unlock()
	hasGPU := len(at.start.GPUs) > 0
	if (seen.HadNeighbor || at.start.Ref.Attempt > 1 || hasGPU) && !at.wroteNothing() {
		seen.BindErrors, seen.MemoryErrors = exec.FindContentionErrors(at.dir, hasGPU)
	}
	seen.ChosenGPUs = at.chosenGPUs()
	if seen.BindErrors == nil && seen.MemoryErrors == nil && seen.ChosenGPUs == "" {
		return nil
	}
	return &seen
}

// gpuNumbers matches a choice by number, and no ID of an assigned device.
var gpuNumbers = lazyregexp.New(`^\d+(?:,\d+)*$`)

// chosenGPUs returns the numbers to which the script has set CUDA_VISIBLE_DEVICES. Where Python's record cannot show that, only a number in the
// source counts, because an assignment from an option may never run.
func (at *attempt) chosenGPUs() (value string) {
	isConfined := at.agent.gpus.set.Vendor == gpu.AMD // by ROCR_VISIBLE_DEVICES, so its numbers count only its own devices
	run := at.currentProvenance()
	if len(at.start.GPUs) == 0 || at.task.Trainer != "" || isConfined || run == nil {
		return ""
	}
	inSource := func() string {
		return command.FindGPUSelection(at.task.Command, at.agent.provenances.programIn(at, run.Dir).Sources()).Value
	}
	switch { // the record has ended
	case !at.readOpens().IsComplete():
		value = inSource()
	case at.opens.gpus != "":
		value = at.opens.gpus
	default: // a wrapper may have set the variable, perhaps to the number that was assigned anyway
		inherited := at.opens.inheritedGPUs
		if !slices.Contains(at.agent.gpus.set.Env(at.start.GPUs), "CUDA_VISIBLE_DEVICES="+inherited) || inherited == inSource() {
			value = inherited
		}
	}
	return gpuNumbers().FindString(strings.ReplaceAll(value, " ", ""))
}
