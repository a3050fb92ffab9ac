package upload

import (
	"math"

	"swath/trainer/protocol"
)

// A single value from a trial of one epoch may be the beginning of a curve, but one from a longer trial is a final evaluation; see
// exec/singlevalues.go. Scripts do not always say how many epochs they train, so the length is taken from the parameters.

// withTrainingLengths adds the trial's possible lengths to a checkpoint's report.
func (at *Attempt) withTrainingLengths(lines []byte) []byte {
	if lengths := at.possibleTrainingLengths(); len(lengths) > 0 && at.Task.Trainer == "" {
		return protocol.WithLengths(lines, lengths)
	}
	return lines
}

// withContinuationMark marks a restored report if its checkpoint is inherited from another trial. The rounds of a population have no plain
// run to equal, so their evaluations form a curve.
func (at *Attempt) withContinuationMark(lines []byte, inherited bool) []byte {
	if !inherited || at.Task.AdjustsParameters {
		return lines
	}
	// Of the parameters that have grown, the smallest counts epochs, and the others follow from it.
	length := int64(0)
	now := at.possibleTrainingLengths()
	for name, before := range protocol.Lengths(lines) {
		if n := now[name]; n > before && (length == 0 || n < length) {
			length = n
		}
	}
	return protocol.WithContinued(lines, length)
}

// possibleTrainingLengths returns the parameters that are positive integers.
func (at *Attempt) possibleTrainingLengths() map[string]int64 {
	lengths := map[string]int64{}
	for _, leaf := range at.Params.Leaves() {
		n, _ := leaf.Value.(int64)
		if v, is := leaf.Value.(float64); is && v == math.Trunc(v) && math.Abs(v) < 1<<53 {
			n = int64(v)
		}
		if n > 0 {
			lengths[leaf.Path] = n
		}
	}
	return lengths
}
