package sweeps

import "maps"

// PlannedLength has the values of the parameters that say how long a trial trains, by name. It is empty if the script decides that.
type PlannedLength map[string]float64

// IsAtMost reports whether a trial is known to train no longer than another. Lengths that different parameters set have no order.
func (l PlannedLength) IsAtMost(other PlannedLength) bool {
	return maps.EqualFunc(l, other, func(own, theirs float64) bool { return own <= theirs })
}
