package worker

import (
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// watchSilence measures for how long the attempt has printed and reported nothing, and stops it at its sweep's silence_timeout. Loggers count,
// too, because their metrics are added to the report. The agent has its own clock for this, because a script may wait for a stopped agent,
// as the W&B client does.
func (at *attempt) watchSilence() {
	if at.isSecondaryNode() { // most programs print on the first machine only
		return
	}
	const ticksPerLimit = 20
	limit, interval := at.task.SilenceTimeout, sweeps.ActivityInterval()
	if limit > 0 {
		interval = min(interval, max(limit/ticksPerLimit, time.Millisecond))
	}
	at.agent.pool.Go(func() {
		clock := exec.NewAwakeClock(time.Now(), interval, interval)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		activity := sweeps.Activity{Ref: at.start.Ref}
		var lastWritten time.Time
		for limit <= 0 || activity.Silence < limit {
			select {
			case <-at.proc.Done():
				return
			case <-at.agent.shutdownDone:
				return
			case <-tick.C:
			}
			awake, _ := clock.Tick(time.Now())
			activity.Age += awake
			activity.Silence += awake
			if written := exec.LastWritten(at.dir); !written.Equal(lastWritten) {
				lastWritten, activity.Silence = written, 0
			}
			at.unsentActivity.Store(new(activity))
		}
		at.meter.silentSince.Store(&lastWritten)
		at.stop(sweeps.Outcome{Class: sweeps.ClassTimeout, Cause: sweeps.CauseSilence, Message: sweeps.CauseSilence.Message() + limit.String()})
	})
}

// takeActivities returns the latest measurements that have not been sent.
func (a *Agent) takeActivities() (list []sweeps.Activity) {
	for _, at := range a.heldAttempts() {
		if activity := at.unsentActivity.Swap(nil); activity != nil {
			list = append(list, *activity)
		}
	}
	return list
}
