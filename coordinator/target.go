package coordinator

import (
	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// noteTargets remembers the changed sweeps whose target only a ranking can decide, and reports whether there are any. The dispatcher
// decides the other targets; see [spec.Spec.LiveTarget].
func (c *Coordinator) noteTargets(changes dispatch.Changes) (some bool) {
	for _, sw := range changes.Sweeps {
		if sw.Closed || sw.State.Terminal() || sw.Counts.Finished == 0 {
			continue
		}
		if l, err := c.specs.get(sw); err == nil && l.spec.Target != nil && l.spec.LiveTarget() == nil {
			c.targets.Store(sw.ID, true)
			some = true
		}
	}
	return some
}

// checkTargets closes the remembered sweeps that have reached their targets.
func (c *Coordinator) checkTargets() {
	for key := range c.targets.Range {
		c.targets.Delete(key)
		id, _ := key.(sweeps.SweepID)
		if err := c.checkTarget(id); err != nil && !isNotFound(err) {
			c.cfg.Log.Warn("cannot check whether a sweep has reached its target", "sweep", id, "err", err)
		}
	}
}

func (c *Coordinator) checkTarget(id sweeps.SweepID) error {
	sw, err := c.store.Sweep(string(id))
	if err != nil {
		return err
	}
	l, err := c.specs.get(sw)
	if err != nil {
		return err
	}
	why, err := c.enough(sw, l.spec)
	if why != "" {
		c.enqueue(dispatch.TargetReached{Sweep: id, Why: why})
	}
	return err
}

// enough returns why a sweep needs no more trials by a file, because it has reached the target. It is empty if it has not.
func (c *Coordinator) enough(sw *sweeps.Sweep, file *spec.Spec) (why string, err error) {
	if file.Target == nil {
		return "", nil
	}
	ranking, err := c.rank(sw, file)
	if err != nil {
		return "", err
	}
	return ranking.TargetReached(), nil
}
