package search

import (
	"regexp"

	"swath/sweeps"
)

var lengthName = regexp.MustCompile(`(?i)(^|[.+])((n|num|max|total|train|training)[_-]?)*(epochs?|steps|iters?|iterations|rounds)$`)

// Lengths returns the integer parameters whose names say that they set the training length, such as epochs or trainer.max_steps.
func Lengths(params sweeps.Params) map[string]int64 {
	lengths := map[string]int64{}
	for _, leaf := range params.Leaves() {
		if n, ok := sweeps.Whole(leaf.Value).(int64); ok && lengthName.MatchString(leaf.Path) {
			lengths[leaf.Path] = n
		}
	}
	return lengths
}

// AtEnd reports whether a trial that has reported count values, the last one at step, has probably finished its training. No rule should
// stop such a trial: that saves nothing, and loses what follows the last epoch, such as the test evaluation. A wrong guess is cheap, because
// the trial is checked again at its next value.
//
// completed reports whether another trial ended by itself after exactly n values.
func AtEnd(params sweeps.Params, count int, step int64, completed func(n int) bool) bool {
	for _, length := range Lengths(params) {
		if length > 0 && (length == int64(count) || length == step) {
			return true
		}
	}
	// Scripts with their own early stopping end after any number of values. If all of these lengths counted, no trial could be stopped.
	return completed(count) && !(completed(count-1) && completed(count+1))
}
