package coordinator

import (
	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// RecordAdvance tells the dispatcher of new values of the objective, by which it measures the rate of trials that may share a GPU.
func (s *Session) RecordAdvance(ref sweeps.AttemptRef, points []sweeps.Point) {
	file, _ := s.c.currentSpec(ref.Sweep) // without it, no trial starts
	if file == nil || !file.Resources.AutoGPU {
		return
	}
	advance, objective := dispatch.AttemptAdvanced{Ref: ref}, file.WorkerObjective()
	for _, p := range points {
		if p.Metric == objective && !p.Partial {
			advance.Values++
		}
	}
	if advance.Values > 0 {
		s.c.enqueueEvent(advance)
	}
}

// gpuSharingNotes says how many trials of a sweep run on a GPU, unless its file decides that.
func gpuSharingNotes(sw *sweeps.Sweep, file *spec.Spec) (notes []string) {
	if why := sw.WhyOnePerMachine(); why != "" {
		return []string{"each machine runs one trial at a time, because " + why}
	}
	if !file.Resources.AutoGPU {
		return nil
	}
	if obstacle := file.SharingObstacle(); obstacle != "" {
		return []string{"GPU sharing: each trial has its own GPU, because " + obstacle}
	}
	if sw.GPUSharing == nil && sw.Counts.Running > 0 {
		return []string{sweeps.GPUSharing{Kind: "GPU"}.Describe(sweeps.GPURoom{})}
	}
	for _, sharing := range sw.GPUSharing {
		notes = append(notes, sharing.Summary)
	}
	return notes
}
