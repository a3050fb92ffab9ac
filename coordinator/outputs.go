package coordinator

import (
	"errors"
	"maps"
	"math"
	"slices"
	"sync"

	"swath/results/analysis"
	"swath/sweeps"
)

// The output of a trial is its last checkpoint, which the worker uploads after the training script has exited. It is usually the
// trained model. The record of every finished trial refers to its output, but the file is deleted once it cannot win any more and a
// better one is stored; [analysis.Ranking.JudgeModels] decides. As long as no trial can be called better, for example because the
// objective is missing or ambiguous, all outputs stay, within the quota.
//
// The comparison reads the current records and the current sweep file. It therefore needs no stored state, and follows an edit or a
// reread.

// standing is the rank of an output that no better one has replaced.
type standing int

const (
	// unbeaten outputs are evicted last; see quota.go.
	unbeaten standing = iota + 1
	// leading outputs are never evicted: the best one of each part of a sweep that has not ended, and new ones until they are compared.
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
	k.outputs[trial.Sweep][trial.Index] = leading
	k.unranked[trial.Sweep]++
}

// withdraw removes an output from the comparison. The caller holds mu.
func (k *blobs) withdraw(trial sweeps.TrialKey) {
	if delete(k.outputs[trial.Sweep], trial.Index); len(k.outputs[trial.Sweep]) == 0 {
		delete(k.outputs, trial.Sweep)
	}
}

// trialsPerComparison bounds the cost of comparisons, which read all trials of a sweep: one is due when a sweep has this many trials
// for each new output. So a sweep's size does not change the cost per trial, and few outputs wait.
const trialsPerComparison = 100

// due is the count in blobs.unranked of a sweep that needs a comparison regardless of its size.
const due = math.MaxInt32

// closeRanking requests a last comparison for a sweep that has ended, after which its best output may be evicted. The caller holds mu.
func (k *blobs) closeRanking(id sweeps.SweepID) {
	if !k.inherited[id].Terminal() {
		delete(k.inherited, id)
	}
	for _, s := range k.outputs[id] {
		if s == leading {
			k.unranked[id] = due
		}
	}
}

// takeUnranked returns the outputs of the sweeps that need a comparison: the digest of each, by sweep and trial index. It leaves out
// sweeps that should wait for more new outputs than they have.
func (k *blobs) takeUnranked(waitFor func(sweeps.SweepID) int64) map[sweeps.SweepID]map[int64]string {
	k.mu.Lock()
	ids := slices.Collect(maps.Keys(k.unranked))
	k.mu.Unlock()
	all := map[sweeps.SweepID]map[int64]string{}
	for _, id := range ids {
		least := waitFor(id)
		k.mu.Lock()
		if k.unranked[id] >= least {
			delete(k.unranked, id)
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
		k.mu.Unlock()
	}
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
		k.unranked[id] = due
	}
}

// needsRanking reports whether rankOutputs has work to do.
func (k *blobs) needsRanking() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.unranked) > 0
}

// rankOutputs compares the outputs of all sweeps in which trials have finished, and deletes those that are beaten.
func (c *Coordinator) rankOutputs() { c.rankOutputsAfter(func(sweeps.SweepID) int64 { return 0 }) }

// rankDueOutputs is like rankOutputs, but lets the outputs of a large sweep accumulate.
func (c *Coordinator) rankDueOutputs() {
	c.rankOutputsAfter(func(id sweeps.SweepID) int64 {
		if sw, err := c.store.Sweep(string(id)); err == nil {
			return sw.Counts.Ended() / trialsPerComparison
		}
		return 0
	})
}

func (c *Coordinator) rankOutputsAfter(waitFor func(sweeps.SweepID) int64) {
	c.ranking.Lock()
	defer c.ranking.Unlock()
	for id, outputs := range c.blobs.takeUnranked(waitFor) {
		if err := c.rankOutputsOf(id, outputs); err != nil && !isNotFound(err) {
			c.cfg.Log.Warn("cannot compare the outputs of finished trials, so all are kept", "sweep", id, "err", err)
		}
	}
}

func (c *Coordinator) rankOutputsOf(id sweeps.SweepID, outputs map[int64]string) error {
	if len(outputs) == 0 {
		return nil
	}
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
	judge, err := c.outputJudge(sw, l, indices)
	if err != nil {
		return err
	}
	verdicts := judge(indices)
	ended, needed := sw.State.Terminal(), keepsBeatenOutputs(sw, l)
	var dropped []string
	beaten := map[int64]bool{}
	k := &c.blobs
	k.mu.Lock()
	_, inherited := k.inherited[id]
	for index, digest := range outputs {
		trial := owner{Sweep: id, Index: index}
		switch o := k.owners[trial]; {
		case k.outputs[id][index] == 0 || len(o.digests) == 0 || o.digests[0] != digest: // rerun or removed meanwhile
		case verdicts[index] == analysis.Beaten && (needed || !inherited):
			beaten[index] = !inherited
			if k.withdraw(trial); !needed {
				dropped = append(dropped, k.set(trial, owned{})...)
			}
		case verdicts[index] == analysis.Leads && !ended:
			k.outputs[id][index] = leading
		default:
			k.outputs[id][index] = unbeaten
		}
	}
	k.mu.Unlock()
	return errors.Join(c.dropBestEpochs(id, beaten), k.discard(dropped))
}

// keepsBeatenOutputs reports whether a sweep keeps the output of every finished trial for now.
func keepsBeatenOutputs(sw *sweeps.Sweep, l *parsedSpec) bool {
	return l.spec.Retention.Last > 0 || l.spec.Method.Promotes() && !sw.State.Terminal()
}

// outputJudge returns a function that decides about the outputs of some trials, given that only those are stored. indices has all
// trials that it may be asked about.
func (c *Coordinator) outputJudge(sw *sweeps.Sweep, l *parsedSpec, indices []int64) (func(stored []int64) map[int64]analysis.Verdict, error) {
	if l.spec.DiscardOutput {
		return func(stored []int64) map[int64]analysis.Verdict {
			verdicts := map[int64]analysis.Verdict{}
			for _, index := range stored {
				verdicts[index] = analysis.Beaten
			}
			return verdicts
		}, nil
	}
	ranking, err := c.rank(sw, l.spec, indices...)
	if err != nil {
		return nil, err
	}
	isAmbiguous := sync.OnceValue(func() bool { return c.checks.IsAmbiguous(sw, l.spec) })
	return func(stored []int64) map[int64]analysis.Verdict {
		verdicts := ranking.JudgeModels(stored)
		maps.DeleteFunc(verdicts, func(_ int64, v analysis.Verdict) bool { return v == analysis.Beaten && isAmbiguous() })
		return verdicts
	}, nil
}
