package coordinator

import (
	"maps"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
)

// The output of a trial is its last checkpoint, which the worker uploads after the training script has exited. It is usually the
// trained model. The record of every finished trial refers to its output, but the file is deleted as soon as a better trial has an
// output. So a sweep stores only the best trial's output, or the outputs of its Pareto front. As long as no trial can be called
// better, for example because the objective is missing or ambiguous, all outputs stay, within the quota.
//
// The comparison reads the current records and the current sweep file. It therefore needs no stored state, and follows an edit or a
// reread.

// standing is the rank of an output that no better one has replaced.
type standing int

const (
	// unbeaten outputs are evicted last; see quota.go.
	unbeaten standing = iota + 1
	// leading outputs are never evicted: the best one of a sweep that has not ended, and new ones until they are compared.
	leading
)

// enter registers the output of a finished trial for comparison, or withdraws that of a trial that runs again. The caller holds mu.
func (k *blobs) enter(trial sweeps.TrialKey, o owned) {
	if !o.done || len(o.digests) == 0 || k.sizes[o.digests[0]] == 0 {
		k.withdraw(trial)
		return
	}
	if k.outputs[trial.Sweep] == nil {
		k.outputs[trial.Sweep] = map[int64]standing{}
	}
	k.outputs[trial.Sweep][trial.Index], k.unranked[trial.Sweep] = leading, true
}

// withdraw removes an output from the comparison. The caller holds mu.
func (k *blobs) withdraw(trial sweeps.TrialKey) {
	if delete(k.outputs[trial.Sweep], trial.Index); len(k.outputs[trial.Sweep]) == 0 {
		delete(k.outputs, trial.Sweep)
	}
}

// closeRanking requests a last comparison for a sweep that has ended, after which its best output may be evicted. The caller holds mu.
func (k *blobs) closeRanking(id sweeps.SweepID) {
	for _, s := range k.outputs[id] {
		if s == leading {
			k.unranked[id] = true
		}
	}
}

// takeUnranked returns the outputs of the sweeps that need a comparison: the digest of each, by sweep and trial index.
func (k *blobs) takeUnranked() map[sweeps.SweepID]map[int64]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	all := map[sweeps.SweepID]map[int64]string{}
	for id := range k.unranked {
		all[id] = map[int64]string{}
		for index := range k.outputs[id] {
			trial := owner{Sweep: id, Index: index}
			if digest := k.storedOutput(trial); digest != "" {
				all[id][index] = digest
			} else { // evicted, so it must not replace another output
				k.withdraw(trial)
			}
		}
	}
	clear(k.unranked)
	return all
}

// storedOutput returns the digest of a finished trial's output; empty if it is not stored. The caller holds mu.
func (k *blobs) storedOutput(trial owner) string {
	if digests := k.owners[trial].digests; len(digests) > 0 && k.sizes[digests[0]] > 0 {
		return digests[0]
	}
	return ""
}

// requestRanking requests a comparison of a sweep's outputs.
func (k *blobs) requestRanking(id sweeps.SweepID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.outputs[id]) > 0 {
		k.unranked[id] = true
	}
}

// needsRanking reports whether rankOutputs has work to do.
func (k *blobs) needsRanking() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.unranked) > 0
}

// rankOutputs compares the outputs of the sweeps in which trials have finished, and deletes those that are beaten.
func (c *Coordinator) rankOutputs() {
	c.ranking.Lock()
	defer c.ranking.Unlock()
	for id, outputs := range c.blobs.takeUnranked() {
		if err := c.rankOutputsOf(id, outputs); err != nil && !isNotFound(err) {
			c.cfg.Log.Warn("cannot compare the outputs of finished trials, so all are kept", "sweep", id, "err", err)
		}
	}
}

func (c *Coordinator) rankOutputsOf(id sweeps.SweepID, outputs map[int64]string) error {
	sw, err := c.store.Sweep(string(id))
	if err != nil {
		return err
	}
	l, err := c.specs.get(sw)
	if err != nil {
		return err
	}
	f, err := c.files.get(id)
	if err != nil {
		return err
	}
	// If a trial's final model is only on a worker, its stored checkpoint is an earlier one, which must not replace another output.
	indices := slices.DeleteFunc(slices.Sorted(maps.Keys(outputs)), func(index int64) bool {
		return slices.ContainsFunc(f.Unsent, func(u sweeps.Unsent) bool { return u.Ref.Index == index && u.Complete })
	})
	best, beaten, err := c.compareOutputs(sw, l, indices)
	if err != nil {
		return err
	}
	ended, needed := sw.State.Terminal(), keepsBeatenOutputs(sw, l)
	var dropped []string
	k := &c.blobs
	k.mu.Lock()
	for index, digest := range outputs {
		trial := owner{Sweep: id, Index: index}
		switch o := k.owners[trial]; {
		case k.outputs[id][index] == 0 || len(o.digests) == 0 || o.digests[0] != digest: // rerun or removed meanwhile
		case beaten[index]:
			if k.withdraw(trial); !needed {
				dropped = append(dropped, k.set(trial, owned{})...)
			}
		case index == best && !ended:
			k.outputs[id][index] = leading
		default:
			k.outputs[id][index] = unbeaten
		}
	}
	k.mu.Unlock()
	return k.discard(dropped)
}

// keepsBeatenOutputs reports whether a sweep keeps the output of every finished trial for now.
func keepsBeatenOutputs(sw *sweeps.Sweep, l *parsedSpec) bool {
	return l.spec.Retention.Last > 0 || l.spec.Method.Promotes() && !sw.State.Terminal()
}

// compareOutputs returns the best of the trials at the indices, or -1, and the trials whose output is no longer wanted.
func (c *Coordinator) compareOutputs(sw *sweeps.Sweep, l *parsedSpec, indices []int64) (best int64, beaten map[int64]bool, err error) {
	beaten = map[int64]bool{}
	if l.spec.DiscardOutput {
		for _, index := range indices {
			beaten[index] = true
		}
		return -1, beaten, nil
	}
	goals := l.spec.Objectives()
	if len(goals) == 0 {
		return -1, nil, nil
	}
	trials, err := c.store.Rows(sw.ID, indices)
	if err != nil {
		return -1, nil, err
	}
	var rows []results.Row
	objectives := results.ObjectivesOf(l.spec)
	for _, t := range trials {
		if t != nil && t.State == sweeps.TrialFinished { // a discarded trial keeps its output for `discard --undo`
			rows = append(rows, results.FromTrial(t, objectives, t.Ended))
		}
	}
	var leader *results.Row
	for i := range rows {
		if _, valid := rows[i].Result(goals[0].Name); valid && (leader == nil || results.Better(goals[0], &rows[i], leader)) {
			leader = &rows[i]
		}
	}
	if leader == nil {
		return -1, nil, nil
	}
	if len(rows) == 1 || c.checks.IsAmbiguous(sw, l.spec) {
		return leader.Index, nil, nil
	}
	for i := range rows {
		beaten[rows[i].Index] = rows[i].Index != leader.Index
	}
	if len(goals) > 1 {
		for _, i := range paretoFront(rows, goals) {
			beaten[rows[i].Index] = false
		}
	}
	return leader.Index, beaten, nil
}

// paretoFront returns the positions of the rows that no other row dominates.
func paretoFront(rows []results.Row, goals []sweeps.Objective) []int {
	costs := make([][]float64, len(rows))
	for i := range rows {
		for _, goal := range goals {
			v, ok := rows[i].Contends(goal.Name)
			switch {
			case !ok:
				v = math.NaN()
			case goal.Goal == sweeps.Maximize:
				v = -v
			}
			costs[i] = append(costs[i], v)
		}
	}
	if fronts := sweeps.Fronts(costs, 1); len(fronts) > 0 {
		return fronts[0]
	}
	return nil
}
