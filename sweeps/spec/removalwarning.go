package spec

import (
	"fmt"
	"slices"

	"swath/internal/plural"
	"swath/sweeps"
)

// RemovalWarning names the unfinished sweeps among all that take results from a sweep, by warm_start or reuse; empty if there are none.
func RemovalWarning(removed *sweeps.Sweep, all []*sweeps.SweepStatus) string {
	isRemoved := func(nameOrID string) bool { return nameOrID == removed.Name || nameOrID == string(removed.ID) }
	var names []string
	for _, other := range all {
		if other.State.Terminal() || other.ID == removed.ID {
			continue
		}
		if file, err := ParseSweep(other.Sweep); err == nil && slices.ContainsFunc(slices.Concat(file.WarmStart, file.ReuseFrom), isRemoved) {
			names = append(names, other.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("%s will continue without the results of %s, which `warm_start` or `reuse` names", plural.List(names), removed.Name)
}
