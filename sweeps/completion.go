package sweeps

import "math"

// This file defines whether a trial has a result. Records, rows and columns store trials differently, so the rules take plain values.

// Completion says how a trial's training ended, as far as its result is concerned.
type Completion uint8

// The completions. Only the last two can have a result.
const (
	CompletionNone     Completion = iota // it has not ended, failed, was cancelled or discarded, or did not report the metric
	CompletionDiverged                   // its last value is not finite, whatever it reached before
	CompletionStopped                    // it was stopped early, so its values are those of a shorter run
	CompletionFull
)

// IsDiverged reports whether a series with this last value has diverged.
func IsDiverged(last float64) bool { return math.IsNaN(last) || math.IsInf(last, 0) }

// CompletionOf classifies a trial by its last value of a metric, if it has reported one.
func CompletionOf(state TrialState, class Class, last float64, reported bool) Completion {
	switch {
	case class == ClassDiverged, reported && IsDiverged(last):
		return CompletionDiverged
	case state != TrialFinished:
		return CompletionNone
	case class == ClassStopped:
		return CompletionStopped
	case reported:
		return CompletionFull
	}
	return CompletionNone
}

// HasResult reports whether a trial's best value is a result. [ResultRule] has decided which value that is.
func (c Completion) HasResult(best float64, unranked Unranked) bool {
	return (c == CompletionFull || c == CompletionStopped) && !IsDiverged(best) && unranked == ""
}

// Completion classifies the trial by one of its metrics.
func (t *Trial) Completion(metric string) Completion {
	s, reported := t.Metrics[metric]
	return CompletionOf(t.State, t.Outcome.Class, s.Last, reported && !t.Unranked.IsDiscard())
}

// Result returns the value by which the trial is ranked, or NaN if it has none.
func (t *Trial) Result(o Objective) float64 {
	s, reported := t.Metrics[o.Name]
	best, _ := s.Best(o.Goal)
	if !reported || !t.Completion(o.Name).HasResult(best, t.Unranked) {
		return math.NaN()
	}
	return best
}
