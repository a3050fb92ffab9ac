package worker

import (
	"cmp"
	"time"

	"swath/sweeps"
)

// watchDiskSpace checks regularly whether the disk has room for more trials, until the
// agent shuts down. While there is no room, no waiting attempt is started, but running ones
// continue. The sessions inform the coordinator.
func (a *Agent) watchDiskSpace() {
	if a.cfg.LowDisk == nil && a.cfg.DiskFull == nil {
		return
	}
	tick := time.NewTicker(a.timeouts.disk)
	defer tick.Stop()
	for {
		a.checkDiskSpace()
		select {
		case <-a.shutdownBegun:
			return
		case <-tick.C:
		}
	}
}

// checkDiskSpace checks once, and returns when the disk was last seen to be full.
func (a *Agent) checkDiskSpace() (lastFull time.Time) {
	isFull := a.cfg.DiskFull != nil && a.cfg.DiskFull()
	if isFull {
		a.uploads.EmptyCache()
	}
	var reason string
	if a.cfg.LowDisk != nil {
		// The cache gives way to trials.
		reason = a.cfg.LowDisk()
		if reason != "" && a.uploads.EmptyCache() {
			reason = a.cfg.LowDisk()
		}
	}
	a.mu.Lock()
	previous := a.lowDiskReason
	a.lowDiskReason = reason
	if isFull {
		a.lastFull = time.Now()
	}
	lastFull = a.lastFull
	a.mu.Unlock()
	a.slots.Pause(reason != "")
	switch {
	case previous == "" && reason != "":
		a.log.Warn("the disk is almost full; running trials continue, but no new trials start until space is freed", "why", reason)
	case previous != "" && reason == "":
		a.log.Warn("the disk has free space again; starting new trials")
	}
	return lastFull
}

// refusalReason says why the agent accepts no trials; empty if it does.
func (a *Agent) refusalReason() string {
	if a.isCollectingHandover() {
		return "its job has ended, and its results are being collected"
	}
	a.mu.Lock()
	full := a.lowDiskReason
	a.mu.Unlock()
	return cmp.Or(full, a.tooLateReason())
}

// attributeToFullDisk corrects the outcome of a failed process if the disk was full while it ran. The
// trainer could not write its report then, and no trainer can do anything about that. There
// may be room again by the time that it ends. Such an attempt counts as lost, which is not
// charged to the trial. It can happen five times in a row at most, as the trial itself may
// fill the disk.
func (a *Agent) attributeToFullDisk(started time.Time, out sweeps.Outcome) sweeps.Outcome {
	switch out.Class {
	case sweeps.ClassExit, sweeps.ClassSignal, sweeps.ClassSpec: // a full disk may have caused these
	case sweeps.ClassLost: // it could not start, as its files could not be written
		a.checkDiskSpace()
		return out
	default:
		return out
	}
	if started.IsZero() { // no process was started: the disk's present state counts
		started = time.Now()
	}
	// The disk may have filled up since the last check. If it is still full, this check also pauses the slots, so
	// that the next attempt does not fail in the same way.
	if full := a.checkDiskSpace(); full.IsZero() || full.Before(started.Add(-a.timeouts.disk)) {
		return out
	}
	out.Message = "the disk of worker " + a.cfg.Name + " was full: " + out.Describe()
	out.Class = sweeps.ClassLost
	return out
}
