package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// A worker keeps a checkpoint directory that it could not upload, and reports it until the coordinator says that it may go; see
// disposition.go. The reports are stored, so that users can find the files while the worker is offline. If a later upload succeeds,
// the checkpoint joins the trial's record like any other.

// RequestFileReport is the entry of a session's outbox that asks the worker to call ReportFiles.
type RequestFileReport struct{}

// ReportFiles records which checkpoints exist only on a worker, and returns what the worker should do with its files.
func (c *Coordinator) ReportFiles(r sweeps.FileReport) (sweeps.FileOrders, error) {
	orders := sweeps.FileOrders{Artifacts: map[sweeps.SweepID]time.Duration{}, Until: r.Since}
	if !c.Running() {
		return orders, errNotRunning
	}
	reported := map[sweeps.SweepID][]sweeps.Unsent{}
	err := c.files.each(func(f sweeps.SweepFiles) {
		if slices.ContainsFunc(f.Unsent, func(u sweeps.Unsent) bool { return u.Worker == r.Worker }) {
			reported[f.Sweep] = nil
		}
		if f.ArtifactsFreed.After(r.Since) {
			orders.Artifacts[f.Sweep], orders.Until = c.cfg.Now().Sub(f.ArtifactsFreed), later(orders.Until, f.ArtifactsFreed)
		}
	})
	if err != nil {
		return orders, err
	}
	for _, u := range r.Unsent {
		u.Worker = r.Worker
		reported[u.Ref.Sweep] = append(reported[u.Ref.Sweep], u)
	}
	dispositions := map[string]sweeps.Disposition{} // by path
	for id, list := range reported {
		judged, err := c.recordUnsent(id, r.Worker, list)
		if err != nil {
			return orders, err
		}
		for _, j := range judged {
			if j.Worker == r.Worker {
				dispositions[j.Path] = j.disposition
			}
		}
	}
	for _, u := range r.Unsent {
		orders.Unsent = append(orders.Unsent, cmp.Or(dispositions[u.Path], sweeps.DispositionKeep))
	}
	for _, id := range r.Cached {
		sw, err := c.store.Sweep(string(id))
		if isNotFound(err) || err == nil && sw.State.Terminal() {
			orders.Uncache = append(orders.Uncache, id)
		}
	}
	return orders, nil
}

// recordUnsent replaces a worker's unsent checkpoints of a sweep, and returns those of all workers with their dispositions.
func (c *Coordinator) recordUnsent(id sweeps.SweepID, worker sweeps.WorkerID, list []sweeps.Unsent) ([]judgedUnsent, error) {
	sw, err := c.store.Sweep(string(id))
	if isNotFound(err) {
		// A sweep may also be unknown because it belongs to another coordinator, or because this one was restored from an older backup.
		f, err := c.files.get(id)
		if err != nil || f.CheckpointsFreed.IsZero() {
			return nil, err
		}
		var judged []judgedUnsent
		for _, u := range list {
			judged = append(judged, judgedUnsent{Unsent: u, disposition: sweeps.DispositionDelete})
		}
		return judged, nil
	}
	if err != nil {
		return nil, err
	}
	changed, err := c.files.update(id, func(f *sweeps.SweepFiles) {
		if len(f.Unsent) == 0 {
			f.RankingVersion = rankingVersion
		}
		f.Unsent = append(slices.DeleteFunc(f.Unsent, func(u sweeps.Unsent) bool { return u.Worker == worker }), list...)
		slices.SortFunc(f.Unsent, func(a, b sweeps.Unsent) int {
			return cmp.Or(cmp.Compare(a.Ref.Index, b.Ref.Index), cmp.Compare(b.Ref.Attempt, a.Ref.Attempt), cmp.Compare(a.Worker, b.Worker))
		})
	})
	if err != nil && changed {
		c.cfg.Log.Warn("cannot record which checkpoints are only on a worker; retrying at its next report", "sweep", sw.Name, "err", err)
	}
	if changed {
		c.blobs.requestRanking(id)
		c.wakeCollector()
		c.watch.touch(id)
	}
	return c.judgeUnsent(sw)
}

// Unsent lists the checkpoints of a sweep that are only on workers and still wanted, by index, the latest first. If trial is not
// empty, it lists those of that trial only, which is named as in FindTrial.
func (c *Coordinator) Unsent(nameOrID, trial string) (list []sweeps.Unsent, err error) {
	only := int64(-1)
	if trial != "" {
		t, err := c.FindTrial(trial)
		if err != nil {
			return nil, err
		}
		ran := t.Latest() // of another sweep, if the result was reused
		nameOrID, only = string(ran.Sweep), ran.Index
	}
	sw, err := c.find(nameOrID)
	if err != nil {
		return nil, err
	}
	judged, err := c.judgeUnsent(sw)
	for _, j := range judged {
		if j.disposition != sweeps.DispositionDelete && !j.Running && (only < 0 || j.Ref.Index == only) {
			list = append(list, j.Unsent)
		}
	}
	return list, err
}

// wantsLate reports whether the coordinator wants a checkpoint of an attempt that has ended, and whether it is the trial's final one.
func (c *Coordinator) wantsLate(worker sweeps.WorkerID, ref sweeps.AttemptRef) (wanted, final bool) {
	sw, err := c.store.Sweep(string(ref.Sweep))
	if err != nil {
		return false, false
	}
	judged, _ := c.judgeUnsent(sw) // the worker tries again
	i := slices.IndexFunc(judged, func(j judgedUnsent) bool { return j.Worker == worker && j.Ref == ref })
	if i < 0 || judged[i].disposition != sweeps.DispositionUpload {
		return false, false
	}
	return true, judged[i].trial.State == sweeps.TrialFinished
}

// recordLate adds a checkpoint of an attempt that has ended to its trial's record.
func (c *Coordinator) recordLate(ctx context.Context, worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint) error {
	c.reruns.Lock() // keeps the trial from being rerun or discarded meanwhile
	defer c.reruns.Unlock()
	if wanted, _ := c.wantsLate(worker, ref); !wanted {
		return fmt.Errorf("%w: the checkpoint is no longer needed", sweeps.ErrFenced)
	}
	sw, t, err := c.records(ref.TrialKey)
	if err != nil {
		return err
	}
	l, err := c.specs.get(sw)
	if err != nil {
		return err
	}
	ckpt.Attempt, ckpt.Value = ref.Attempt, c.valueAt(ctx, ref, ckpt)
	mayBeBest := c.mayBeBest(ref)
	_, err = c.revise(ctx, sw, func(sw *sweeps.Sweep) dispatch.Event {
		return dispatch.LateCheckpoint{Sweep: sw, Trial: t, Policy: l.policy(), Checkpoint: ckpt, Barred: !mayBeBest}
	})
	if err != nil {
		return err
	}
	if t.State.Terminal() { // the commit had no record of the trial, from which the account would learn of the checkpoint
		if _, t, err = c.records(ref.TrialKey); err != nil {
			return err
		}
		if f, err := c.files.get(ref.Sweep); err != nil || f.RankingVersion < rankingVersion {
			c.drop(c.blobs.updateInherited(t))
		} else {
			c.tidy(dispatch.Changes{Trials: []*sweeps.Trial{t}})
		}
	}
	if mayBeBest {
		if err := c.noteBestEpoch(ref, ckpt); err != nil {
			return err
		}
	}
	// The worker deletes its copy when the upload is acknowledged. Its next report says the same, but it may exit before that.
	_, _ = c.files.update(ref.Sweep, func(f *sweeps.SweepFiles) {
		f.Unsent = slices.DeleteFunc(f.Unsent, func(u sweeps.Unsent) bool { return u.Worker == worker && u.Ref == ref })
	})
	c.blobs.requestRanking(ref.Sweep)
	c.watch.touch(ref.Sweep)
	return nil
}

// records reads the stored records of a trial and its sweep.
func (c *Coordinator) records(key sweeps.TrialKey) (*sweeps.Sweep, *sweeps.Trial, error) {
	sw, err := c.store.Sweep(string(key.Sweep))
	if err != nil {
		return nil, nil, err
	}
	rows, err := c.store.Rows(key.Sweep, []int64{key.Index})
	if err != nil || rows[0] == nil {
		return nil, nil, errors.Join(err, fmt.Errorf("%w: no trial %s", sweeps.ErrNotFound, key))
	}
	return sw, rows[0], nil
}
