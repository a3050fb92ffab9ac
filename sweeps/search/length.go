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
