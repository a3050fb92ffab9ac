package coordinator

import (
	"fmt"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// pinnedTrials is how many trials are compared with a sweep's plan to tell which release started it.
const pinnedTrials = 1000

// pinAllFeatures applies [spec.PinFeatures] to the stored sweeps, including those that have ended, because they may be resumed.
//
// Compatibility: needed for releases up to 1d76eb96.
func (c *Coordinator) pinAllFeatures(list []*sweeps.Sweep) error {
	var changes dispatch.Changes
	for _, sw := range list {
		changed, err := c.pinFeatures(sw, func() (first []*sweeps.Trial, err error) {
			err = c.store.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
				first = append(first, t)
				return len(first) < pinnedTrials
			})
			return first, err
		})
		if err != nil {
			return err
		}
		if changed {
			changes.Sweeps = append(changes.Sweeps, sw.Clone())
		}
	}
	if len(changes.Sweeps) == 0 {
		return nil
	}
	if err := c.store.Commit(changes); err != nil {
		return fmt.Errorf("record the features of sweeps: %w", err)
	}
	return nil
}

// pinFeatures applies [spec.PinFeatures] to a record in place.
func (c *Coordinator) pinFeatures(sw *sweeps.Sweep, trials func() ([]*sweeps.Trial, error)) (changed bool, err error) {
	pinned, ignored, err := spec.PinFeatures(sw, trials)
	if err != nil {
		return false, fmt.Errorf("load the trials of sweep %q: %w", sw.Name, err)
	}
	if pinned == nil {
		return false, nil
	}
	if len(ignored) > 0 {
		c.cfg.Log.Warn("an older coordinator ignored keys of a sweep file, so they stay disabled; hint: enable them with `swath edit`",
			"sweep", sw.Name, "keys", sweeps.JoinFeatures(ignored))
	}
	*sw = *pinned
	c.invalidateCaches(sw.ID, featuresPinned)
	return true, nil
}
