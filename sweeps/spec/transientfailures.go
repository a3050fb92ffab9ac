package spec

import (
	"slices"

	"swath/sweeps"
)

// A transient failure is a missing result for a search. Usually the trial runs again. Otherwise, the search may propose its configuration once more.

// RetriesCrashes reports whether crashed trials may run again beyond their retries. An Optuna study has taken the failure as final.
func (s *Spec) RetriesCrashes() bool {
	return !s.IsOptunaStudy() && (!s.HasRetries || s.Retries > 0)
}

// ReplacesTransientFailures reports whether the method may propose a configuration again after a transient failure.
func (s *Spec) ReplacesTransientFailures() bool {
	return s.Method.IsAdaptive() && s.Method != Hyperband && s.Method != PBT
}

// withoutTransientFailures removes the configurations whose trials all failed transiently and get no retry, so that the search continues as
// if they had never run, and usually proposes them again. A configuration that fails a second time stays, or the search could repeat it for ever.
func (p *Plan) withoutTransientFailures(trials []*sweeps.Trial, next int64) (kept []*sweeps.Trial) {
	if !p.spec.ReplacesTransientFailures() {
		return trials
	}
	removedOnce := map[string]bool{}
	for len(trials) > 0 {
		block := trials[0].Index / p.repeat
		blockLength := 0
		transient := true
		for ; blockLength < len(trials) && trials[blockLength].Index/p.repeat == block; blockLength++ {
			getsRetry := p.spec.RetriesCrashes() && !trials[blockLength].Continued
			transient = transient && trials[blockLength].FailedTransiently() && !getsRetry
		}
		if transient && block != next/p.repeat && !removedOnce[p.spec.ConfigurationKey(trials[0].Params)] {
			removedOnce[p.spec.ConfigurationKey(trials[0].Params)] = true
		} else {
			kept = append(kept, trials[:blockLength]...)
		}
		trials = trials[blockLength:]
	}
	countLatestFailuresAsBad(kept)
	return kept
}

// countLatestFailuresAsBad makes bad results of the transient failures that follow the last finished trial, if there are several. Their
// configurations may be the cause, so the search must try an unlike one, whose success lets the dispatcher test them.
func countLatestFailuresAsBad(trials []*sweeps.Trial) {
	var failures []int
	for i, t := range slices.Backward(trials) {
		if t.State == sweeps.TrialFinished {
			break
		}
		if t.FailedTransiently() {
			failures = append(failures, i)
		}
	}
	if len(failures) < 2 {
		return
	}
	for _, i := range failures {
		trials[i] = new(*trials[i])
		trials[i].Outcome.Message += sweeps.RecurrenceNote
	}
}

// ReplacedFailures returns the indices of the transient failures that another trial with the same parameters has replaced, so that a rerun
// would only repeat it. The trials are in order of index, and of a file for which [Spec.ReplacesTransientFailures] is true.
func ReplacedFailures(trials []*sweeps.Trial) map[int64]bool {
	key := func(t *sweeps.Trial) string {
		return string(sweeps.AppendNormalizedJSON(nil, map[string]any(t.Params)))
	}
	current := map[string]*sweeps.Trial{} // the one that finished, or else the latest
	for _, t := range trials {
		if k := key(t); t.State != sweeps.TrialCancelled && (current[k] == nil || current[k].State != sweeps.TrialFinished) {
			current[k] = t
		}
	}
	replaced := map[int64]bool{}
	for _, t := range trials {
		if t.State == sweeps.TrialFailed && current[key(t)] != t && t.FailedTransiently() {
			replaced[t.Index] = true
		}
	}
	return replaced
}
