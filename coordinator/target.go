package coordinator

import (
	"context"
	"log/slog"
	"sync"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// targetChecker closes the sweeps whose target only a ranking can decide. A ranking reads all trials, so it runs beside the event loop. The
// dispatcher decides the other targets; see [spec.Spec.TargetForRunningTrials].
type targetChecker struct {
	log                 *slog.Logger
	store               Store
	specs               *specCache
	targetReachedReason func(*sweeps.Sweep, *spec.Spec) (why string, err error)
	enqueue             func(dispatch.Event)

	pendingSweeps sync.Map // the ids of the sweeps that may have reached their targets
	wake          chan struct{}
}

// run checks targets until ctx is done.
func (tc *targetChecker) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-tc.wake:
			tc.checkPending()
		}
	}
}

// onCommit remembers the changed sweeps that need a check.
func (tc *targetChecker) onCommit(changes dispatch.Changes) {
	for _, sw := range changes.Sweeps {
		if !sw.MayReachTarget() || sw.State.Terminal() || sw.Counts.Finished == 0 {
			continue
		}
		if parsed, err := tc.specs.get(sw); err == nil && parsed.spec.Target != nil && parsed.spec.TargetForRunningTrials() == nil {
			tc.pendingSweeps.Store(sw.ID, true)
			signal(tc.wake)
		}
	}
}

// checkPending closes the remembered sweeps that have reached their targets.
func (tc *targetChecker) checkPending() {
	for key := range tc.pendingSweeps.Range {
		tc.pendingSweeps.Delete(key)
		id, _ := key.(sweeps.SweepID)
		if err := tc.check(id); err != nil && !isNotFound(err) {
			tc.log.Warn("cannot check whether a sweep has reached its target", "sweep", id, "err", err)
		}
	}
}

func (tc *targetChecker) check(id sweeps.SweepID) error {
	sw, err := tc.store.Sweep(string(id))
	if err != nil {
		return err
	}
	parsed, err := tc.specs.get(sw)
	if err != nil {
		return err
	}
	why, err := tc.targetReachedReason(sw, parsed.spec)
	if why != "" {
		tc.enqueue(dispatch.TargetReached{Sweep: id, Reason: why})
	}
	return err
}

// targetReachedReason returns why a sweep needs no more trials by a file, because it has reached the target. It is empty if it has not.
func (c *Coordinator) targetReachedReason(sw *sweeps.Sweep, file *spec.Spec) (why string, err error) {
	if file.Target == nil {
		return "", nil
	}
	ranking, err := c.rankTrials(sw, file)
	if err != nil {
		return "", err
	}
	return ranking.TargetReachedMessage(), nil
}
