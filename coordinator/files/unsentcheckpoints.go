package files

import (
	"cmp"
	"slices"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// A worker keeps a checkpoint directory that it could not upload, and reports it until the coordinator says that it may go; see
// disposition.go. The reports are stored, so that users can find the files while the worker is offline. If a later upload succeeds,
// the checkpoint joins the trial's record like any other.

// RequestFileReport is the entry of a session's outbox that asks the worker to call [Files.HandleFileReport].
type RequestFileReport struct{}

// HandleFileReport records which checkpoints exist only on a worker, and returns what the worker should do with its files.
func (fs *Files) HandleFileReport(r sweeps.FileReport) (sweeps.FileOrders, error) {
	orders := sweeps.FileOrders{Artifacts: map[sweeps.SweepID]time.Duration{}, LastDeletion: r.Since}
	if !fs.hooks.IsRunning() {
		return orders, ErrNotRunning
	}
	reported := map[sweeps.SweepID][]sweeps.UnsentCheckpoint{}
	err := fs.Records.each(func(f sweeps.SweepFiles) {
		if slices.ContainsFunc(f.UnsentCheckpoints, func(u sweeps.UnsentCheckpoint) bool { return u.Worker == r.Worker }) {
			reported[f.Sweep] = nil // its old entries are removed even if it reports none now
		}
		if f.ArtifactsFreed.After(r.Since) {
			orders.Artifacts[f.Sweep] = fs.cfg.Now().Sub(f.ArtifactsFreed)
			orders.LastDeletion = maxTime(orders.LastDeletion, f.ArtifactsFreed)
		}
	})
	if err != nil {
		return orders, err
	}
	for _, u := range r.UnsentCheckpoints {
		u.Worker = r.Worker
		reported[u.Ref.Sweep] = append(reported[u.Ref.Sweep], u)
	}
	dispositions := map[string]sweeps.Disposition{} // by path
	for id, list := range reported {
		judged, err := fs.recordUnsent(id, r.Worker, list)
		if err != nil {
			return orders, err
		}
		for _, j := range judged {
			if j.Worker == r.Worker {
				dispositions[j.Path] = j.disposition
			}
		}
	}
	for _, u := range r.UnsentCheckpoints {
		orders.Dispositions = append(orders.Dispositions, cmp.Or(dispositions[u.Path], sweeps.DispositionKeep))
	}
	for _, id := range r.CachedSweeps {
		sw, err := fs.store.Sweep(string(id))
		if isNotFound(err) || (err == nil && sw.State.Terminal()) {
			orders.Uncache = append(orders.Uncache, id)
		}
	}
	return orders, nil
}

// recordUnsent replaces a worker's unsent checkpoints of a sweep, and returns those of all workers with their dispositions.
func (fs *Files) recordUnsent(id sweeps.SweepID, worker sweeps.WorkerID, list []sweeps.UnsentCheckpoint) ([]judgedUnsent, error) {
	sw, err := fs.store.Sweep(string(id))
	if isNotFound(err) {
		// A sweep may also be unknown because it belongs to another coordinator, or because this one was restored from an older backup.
		f, err := fs.Records.Get(id)
		if err != nil || f.CheckpointsFreed.IsZero() {
			return nil, err
		}
		var judged []judgedUnsent
		for _, u := range list {
			judged = append(judged, judgedUnsent{UnsentCheckpoint: u, disposition: sweeps.DispositionDelete})
		}
		return judged, nil
	}
	if err != nil {
		return nil, err
	}
	changed, err := fs.Records.Update(id, func(f *sweeps.SweepFiles) {
		if len(f.UnsentCheckpoints) == 0 {
			f.RankingVersion = rankingVersion
		}
		f.UnsentCheckpoints = append(slices.DeleteFunc(f.UnsentCheckpoints, func(u sweeps.UnsentCheckpoint) bool { return u.Worker == worker }), list...)
		slices.SortFunc(f.UnsentCheckpoints, func(a, b sweeps.UnsentCheckpoint) int {
			return cmp.Or(cmp.Compare(a.Ref.Index, b.Ref.Index), cmp.Compare(b.Ref.Attempt, a.Ref.Attempt), cmp.Compare(a.Worker, b.Worker))
		})
	})
	if err != nil && changed {
		fs.cfg.Log.Warn("cannot record which checkpoints are only on a worker; retrying at its next report", "sweep", sw.Name, "err", err)
	}
	if changed {
		fs.blobs.requestRanking(id)
		fs.wakeCollector()
		fs.watchers.Notify(id)
	}
	return fs.judgeUnsent(sw)
}

// UnsentCheckpoints lists the checkpoints of a sweep that are only on workers and still wanted, by index, the latest first.
func (fs *Files) UnsentCheckpoints(sw *sweeps.Sweep) (list []sweeps.UnsentCheckpoint, err error) {
	judged, err := fs.judgeUnsent(sw)
	for _, j := range judged {
		isWanted := j.disposition != sweeps.DispositionDelete && !j.Running
		if isWanted {
			list = append(list, j.UnsentCheckpoint)
		}
	}
	return list, err
}

// WantsLateCheckpoint reports whether the coordinator wants a checkpoint of an attempt that has ended, and whether it is the trial's final one.
func (fs *Files) WantsLateCheckpoint(worker sweeps.WorkerID, ref sweeps.AttemptRef) (wanted, final bool) {
	sw, err := fs.store.Sweep(string(ref.Sweep))
	if err != nil {
		return false, false
	}
	judged, _ := fs.judgeUnsent(sw) // the worker tries again
	i := slices.IndexFunc(judged, func(j judgedUnsent) bool { return j.Worker == worker && j.Ref == ref })
	if i < 0 || judged[i].disposition != sweeps.DispositionUpload {
		return false, false
	}
	return true, judged[i].trial.State == sweeps.TrialFinished
}

// OnLateCheckpointCommit takes over a checkpoint that was unsent, now that its trial's record refers to it.
func (fs *Files) OnLateCheckpointCommit(worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint, trialEnded, mayBeBest bool) error {
	if trialEnded { // the commit had no record of the trial, from which the index would learn of the checkpoint
		_, t, err := ReadRecords(fs.store, ref.TrialKey)
		if err != nil {
			return err
		}
		if f, err := fs.Records.Get(ref.Sweep); err != nil || f.RankingVersion < rankingVersion {
			fs.scheduleDeletion(fs.blobs.setTrialKeepingOtherModels(t))
		} else {
			fs.updateBlobIndex(dispatch.Changes{Trials: []*sweeps.Trial{t}})
		}
	}
	if mayBeBest {
		if err := fs.RecordBestEpoch(ref, ckpt); err != nil {
			return err
		}
	}
	// The worker deletes its copy when the upload is acknowledged. Its next report says the same, but it may exit before that.
	_, _ = fs.Records.Update(ref.Sweep, func(f *sweeps.SweepFiles) {
		f.UnsentCheckpoints = slices.DeleteFunc(f.UnsentCheckpoints, func(u sweeps.UnsentCheckpoint) bool { return u.Worker == worker && u.Ref == ref })
	})
	fs.blobs.requestRanking(ref.Sweep)
	fs.watchers.Notify(ref.Sweep)
	return nil
}
