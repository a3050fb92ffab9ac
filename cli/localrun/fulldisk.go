package localrun

import (
	"context"
	"errors"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
	"swath/worker"
)

// ErrGaveUp means that a run ended before its sweep did, because the disk is full or the machine's allocation is
// ending. It is not printed, because the user has already been told.
var ErrGaveUp = errors.New("the run cannot continue on this machine")

// watchDiskAndAllocation watches the disk during a run of a coordinator in this process. It tells the user when the disk stops the
// run, and when there is space again. If nothing progresses for DiskWait, it cancels the context that it returned. It also does that if the
// machine is taken away too soon for another trial. done ends the watch, and returns ErrGaveUp in these cases. The run also ends, with
// another error, if another machine took the home.
func (a *Runner) watchDiskAndAllocation(ctx context.Context, s *home.Server, sweep Target, agent *worker.Agent) (watched context.Context, done func() error) {
	watched, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		lastProblem := ""
		var stuckSince time.Time
		for {
			select {
			case <-watched.Done():
				return
			case <-s.LeaseLost():
				cancel(s.LeaseLostError())
				return
			case <-tick.C:
			}
			if why := agent.TooLateReason(); why != "" {
				if sw, err := s.Coordinator.SweepRecord(sweep.ID); err == nil && sw.State == sweeps.SweepRunning {
					a.Warn("stopping, because %s\nhint: repeat the command to resume %s", why, sweep.Name)
					cancel(ErrGaveUp)
					return
				}
			}
			problem, stuck := s.Coordinator.HealthProblem()
			switch {
			case problem != "" && lastProblem == "":
				a.Warn("waiting for free disk space: %s", console.ErrorLine(errors.New(problem)))
			case problem == "" && lastProblem != "":
				a.Note("disk space is available again; resuming")
			}
			lastProblem = problem
			if !stuck {
				stuckSince = time.Time{}
				continue
			}
			if stuckSince.IsZero() {
				stuckSince = time.Now()
			}
			if a.Config.DiskWait > 0 && time.Since(stuckSince) >= a.Config.DiskWait {
				a.Warn("giving up after %s: %s\nhint: the results so far are saved; free some space, and repeat the command to resume %s",
					a.Config.DiskWait, console.ErrorLine(errors.New(problem)), sweep.Name)
				cancel(ErrGaveUp)
				return
			}
		}
	}()
	return watched, func() error {
		cancel(nil)
		<-ended
		if cause := context.Cause(watched); errors.Is(cause, ErrGaveUp) || errors.Is(cause, sweeps.ErrConflict) {
			return cause
		}
		return nil
	}
}
