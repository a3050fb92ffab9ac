package autoscale

import (
	"context"
	"slices"

	"swath/launch"
	"swath/sweeps"
)

// stopDrainedWorkers ends the outdated jobs that have finished their trials. Until their idle exit, they would keep new jobs out.
func (k *Autoscaler) stopDrainedWorkers(ctx context.Context, workers []sweeps.WorkerStatus) {
	if k.options.StopWorker == nil {
		return
	}
	for id, job := range k.Jobs {
		i := slices.IndexFunc(workers, func(w sweeps.WorkerStatus) bool {
			return isWorkerOfJob(w, id) && w.NoTrials == launch.OutdatedJobReason && w.Running == 0
		})
		wasDrained := job.isDrained // the worker gets one pass to report its unsent checkpoints
		job.isDrained = i >= 0
		if !wasDrained || !job.isDrained || k.mayHoldOnlyCopy(ctx, workers[i].ID) {
			continue
		}
		if err := k.options.StopWorker(ctx, id); err != nil {
			k.printOnce(k.options.Warn, "cannot stop the outdated job %s: %s", id, k.options.Message(err))
		}
	}
}

// mayHoldOnlyCopy reports whether a checkpoint could be erased with a worker's job. Such a worker decides for itself when to exit.
func (k *Autoscaler) mayHoldOnlyCopy(ctx context.Context, worker sweeps.WorkerID) bool {
	all, err := k.client.Sweeps(ctx)
	for _, sw := range all {
		unsent, err := k.client.UnsentCheckpoints(ctx, string(sw.ID), "")
		if err != nil || slices.ContainsFunc(unsent, func(u sweeps.UnsentCheckpoint) bool { return u.Worker == worker }) {
			return true
		}
	}
	return err != nil
}
