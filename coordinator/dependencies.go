package coordinator

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// checkDependencies returns an error if the sweeps that a sweep should wait for do not exist, or wait for this one themselves.
// The sweeps in accepted need not exist.
func (c *Coordinator) checkDependencies(id sweeps.SweepID, after, accepted []string) error {
	const deepest = 100
	for depth := 0; len(after) > 0 && depth < deepest; depth++ {
		var next []string
		for _, name := range after {
			other, err := c.findSweep(name)
			if err != nil && depth == 0 && !slices.Contains(accepted, name) {
				return fmt.Errorf("after: %w", err)
			}
			if err != nil || other.State.Terminal() {
				continue
			}
			if other.ID == id {
				return fmt.Errorf("%w: after: sweep %q would wait for itself", sweeps.ErrInvalid, other.Name)
			}
			if parsed, err := c.specs.get(other); err == nil {
				next = append(next, parsed.spec.After...)
			}
		}
		after = next
	}
	return nil
}
