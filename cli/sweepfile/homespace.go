package sweepfile

import (
	"cmp"
	"context"
	"os"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/results/analysis"
	"swath/sweeps/spec"
	"swath/worker/view"
)

// warnOfSmallHome warns if the outputs of a new sweep may fill the home's disk. The user's files that outputs hides stand for those of one trial.
func (a *Loader) warnOfSmallHome(ctx context.Context, cl *home.Client, f *File) {
	if len(f.Spec.Outputs) == 0 || !a.Config.StoresCheckpointsInHome(cl) {
		return
	}
	slots := 0
	workers, _ := cl.Workers(ctx) // the submission meets the error again
	for _, w := range workers {
		if w.Connected {
			slots += w.Slots
		}
	}
	if !a.Config.IsLongLivedCoordinator(cl) { // the worker of a run may not have connected yet
		slots = cmp.Or(slots, a.Config.Slots)
	}

	const maxShare = 0.8 // logs, uploads and the coordinator's reserve need the rest
	size, trials := f.hiddenBytes(), f.countTrialsWithOutputs(slots)
	if free, _, known := fileio.DiskSpace(a.Config.Home); known && float64(size)*float64(trials) > maxShare*float64(free) {
		a.Warn("the home %s has %s free, and must hold the outputs of up to %s; your own files at those paths have %s\n"+
			"hint: if each trial saves as much, choose a larger disk with --home DIR", a.Config.Home, bytesize.Format(free), console.TrialCount(trials), bytesize.Format(size))
	}
}

// hiddenBytes returns the size of the user's files that outputs hides.
func (f *File) hiddenBytes() (size int64) {
	names, _ := view.HiddenFiles(f.WorkDir, f.Spec.Outputs)
	for _, name := range names {
		if info, err := os.Stat(f.projectPath(name)); err == nil {
			size += info.Size()
		}
	}
	return size
}

// countTrialsWithOutputs estimates how many trials have outputs at the same time: those that run, and those that keep them. A sweep without a
// number of trials counts as if it kept only the best ones, because nothing tells how long it runs.
func (f *File) countTrialsWithOutputs(slots int) int64 {
	s := f.Spec
	if (s.CheckpointRetention.Last > 0 || s.Method.Promotes()) && f.Count.Bounded {
		return f.Count.Trials
	}
	trials := int64(min(slots, cmp.Or(s.MaxConcurrentTrials, slots)))
	if !s.DiscardFinalModel {
		trials += (1 + analysis.MaxContenders) * s.GridSize(spec.Separate)
	}
	return min(trials, f.Count.Trials)
}
