//go:build linux && system

package faults_test

import (
	"maps"
	"math"
	"slices"
	"time"
)

// retention tracks which saves swath must keep: the newest complete checkpoint of every unfinished trial, and the best model. On disks
// with room, it must keep every model.
//
// A lost checkpoint is hidden as soon as the next attempt saves one, which takes less than a second. So findMissing searches the disks
// during every wait, even while the coordinator is down, and checkRetention later decides whether each deletion was allowed.
type retention struct {
	released  map[int]int              // by trial, the last attempt whose saves may be deleted
	abandoned map[process]bool         // executions from before a rollback
	restored  []checkpoint             // the content of the backup of the last rollback
	vanished  map[checkpoint]time.Time // saves that had no copy while they were the newest of their trial
}

func newRetention() retention {
	return retention{released: map[int]int{}, abandoned: map[process]bool{}, vanished: map[checkpoint]time.Time{}}
}

// newest returns the newest save of each trial, unless it is released. This allows the script to replace its own checkpoints, and a
// later attempt to supersede those of an earlier one.
func (k *retention) newest(l ledger) map[int]checkpoint {
	saves := slices.Clone(k.restored)
	for _, e := range l.saves {
		if !k.abandoned[e.by] {
			saves = append(saves, e.checkpoint)
		}
	}
	newest := map[int]checkpoint{}
	for _, c := range saves {
		if c.attempt > k.released[c.index] && c.compare(newest[c.index]) > 0 {
			newest[c.index] = c
		}
	}
	return newest
}

// lastStart returns the start of a trial's latest attempt, or zero.
func (k *retention) lastStart(l ledger, index int) (last entry) {
	for _, e := range l.starts {
		if e.by.index == index && !k.abandoned[e.by] && e.by.attempt >= last.by.attempt {
			last = e
		}
	}
	return last
}

// release allows swath to delete what a trial's attempts in the ledger have saved.
func (r *run) release(l ledger, index int) {
	k := &r.retention
	k.released[index] = max(k.released[index], k.lastStart(l, index).by.attempt, k.newest(l)[index].attempt)
}

// releaseBeatenBy is called after a trial was discarded or rerun. The models that it has replaced do not come back, although one of
// their trials may now be the best.
func (r *run) releaseBeatenBy(withdrawn trial) {
	loss, ranked := withdrawn.Metrics["loss"]
	trials, l := r.trials(), r.ledger()
	for i, other := range trials {
		beaten := other.State != "finished" || other.Metrics["loss"] >= loss // a discarded trial shows no metrics
		if ranked && i != withdrawn.Index && other.hasResult() && beaten {
			r.release(l, i)
		}
	}
}

// rollBack is called after a failover or `rm`, when only the checkpoints of the backup remain required. The workers must be connected,
// so that they start no more attempts that the backup does not have.
func (r *run) rollBack(restored []checkpoint) {
	k := &r.retention
	for _, e := range r.ledger().starts {
		k.abandoned[e.by] = true
	}
	k.restored = restored
	clear(k.vanished)
}

// findMissing records the newest saves that have no copy.
func (r *run) findMissing() {
	k := &r.retention
	wanted := slices.DeleteFunc(slices.Collect(maps.Values(k.newest(r.ledger()))), func(c checkpoint) bool { return !k.vanished[c].IsZero() })
	missing := r.missing(wanted)
	if len(missing) == 0 {
		return
	}
	newest := k.newest(r.ledger()) // the script may have saved again during the search
	for _, c := range missing {
		if newest[c.index] == c {
			k.vanished[c] = time.Now()
		}
	}
}

// checkRetention fails the test if swath has deleted a checkpoint that it must keep.
func (r *run) checkRetention() {
	k := &r.retention
	r.findMissing()
	// The states are read after the search. A trial that is unfinished now was unfinished then, unless a rerun has released its saves.
	trials, l := r.trials(), r.ledger()
	newest := k.newest(l)
	for c, when := range k.vanished {
		t, listed := trials[c.index]
		if c.attempt > k.released[c.index] && (listed && !t.hasResult() || newest[c.index].attempt > c.attempt) {
			r.t.Errorf("lost the newest checkpoint of an unfinished trial: %s had no copy at %s; the trial is now %s (%s)",
				c, when.Format("15:04:05.000"), t.State, t.Class)
		}
	}
	// A better trial may finish and replace the model during the search, so a failure counts only if the best trials are the same afterward.
	for models := r.bestModels(trials); len(models) > 0 && len(r.missing(models)) == len(models); {
		before := models
		if models = r.bestModels(r.trials()); slices.Equal(models, before) {
			r.t.Errorf("lost the best model: %s has no copy", models[0])
			break
		}
	}
	if len(r.mounts) == 0 {
		for index, t := range trials {
			if lost := r.missing(r.bestModels(map[int]trial{index: t})); len(lost) > 0 {
				r.t.Errorf("lost a model although the disks have room: %s has no copy", lost[0])
			}
		}
	}
	for _, line := range l.errors {
		r.t.Errorf("the script found a wrong checkpoint: %s", line)
	}
	if r.t.Failed() {
		r.t.FailNow()
	}
}

// bestModels returns the final checkpoints of the trials that tie for the best loss, of which swath must keep one. It returns nothing
// if one of them need not have a model.
//
// Known limitation, tolerated here: swath keeps the model of the best single trial, even if the summary recommends another
// configuration because of its mean over seeds.
func (r *run) bestModels(trials map[int]trial) (models []checkpoint) {
	best := math.Inf(1)
	for _, t := range trials {
		if loss, ok := t.Metrics["loss"]; ok && t.State == "finished" {
			best = min(best, loss)
		}
	}
	k, l := &r.retention, r.ledger()
	newest := k.newest(l)
	for _, index := range slices.Sorted(maps.Keys(trials)) {
		t := trials[index]
		if t.State != "finished" || t.Metrics["loss"] != best {
			continue
		}
		c, saved := newest[index]
		if start := k.lastStart(l, index); start.by.attempt > c.attempt {
			c = start.checkpoint // the last attempt saved nothing, so the model is what it resumed from
		} else if t.Attempts > c.attempt {
			return nil // the last attempt was stopped before its script started, or began before a rollback
		}
		if !saved || c.index != index || c.attempt <= k.released[index] {
			return nil
		}
		models = append(models, c)
	}
	return models
}
