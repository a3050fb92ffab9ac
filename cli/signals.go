package cli

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// repeatWindow is the time within which signals count as one, because timeout(1) sends its signal twice.
const repeatWindow = time.Second

// watchSignals returns a context that is cancelled by the first signal that asks swath to shut down: SIGINT, SIGTERM, a
// scheduler's early warning (SIGUSR1 or SIGUSR2) and, unless nohup ignores it, SIGHUP. A later signal may end the process
// immediately; see shutdown.mustExitAfter. Call stop at the end.
func watchSignals(holdsTrials func() bool) (ctx context.Context, stop context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	wanted := append([]os.Signal{os.Interrupt, syscall.SIGTERM}, jobEndSignals...)
	if !signal.Ignored(syscall.SIGHUP) {
		wanted = append(wanted, syscall.SIGHUP)
	}
	c := make(chan os.Signal, len(wanted))
	signal.Notify(c, wanted...)
	watchInterruptPipe(cancel)
	ended := make(chan struct{})
	go func() {
		defer signal.Stop(c)
		s := shutdownPolicy{holdsTrials: holdsTrials, inTerminal: isInTerminalForeground}
		for {
			select {
			case sig := <-c:
				cancel()
				if s.mustExitAfter(sig, time.Now()) {
					number, _ := sig.(syscall.Signal)
					os.Exit(128 + int(number)) // as shells report a process that the signal killed
				}
			case <-ended:
				return
			}
		}
	}()
	return ctx, func() {
		cancel()
		close(ended)
	}
}

// shutdownPolicy decides whether a signal cuts a graceful shutdown short.
type shutdownPolicy struct {
	holdsTrials, inTerminal     func() bool
	firstSignal, firstInterrupt time.Time
	hasHungUp                   bool
}

// mustExitAfter records a signal, and reports whether the process must exit immediately.
//
// Schedulers signal a job several times: LSF sends SIGINT and then SIGTERM, and Slurm repeats SIGTERM at the time limit. Exiting
// then would lose the checkpoints that trials are still saving, so only a user's second Ctrl-C ends a process that holds trials.
// Any other process has nothing to lose, and may be blocked in a call that ignores its context.
func (s *shutdownPolicy) mustExitAfter(sig os.Signal, now time.Time) bool {
	if sig == syscall.SIGHUP {
		if s.hasHungUp {
			return false // the shell and the kernel both report one closed terminal, possibly seconds apart
		}
		s.hasHungUp = true
	}
	if s.firstSignal.IsZero() {
		s.firstSignal = now
	}
	if sig == os.Interrupt && s.firstInterrupt.IsZero() {
		s.firstInterrupt = now
	}
	if s.holdsTrials() {
		return sig == os.Interrupt && now.Sub(s.firstInterrupt) >= repeatWindow && s.inTerminal()
	}
	return !slices.Contains(jobEndSignals, sig) && now.Sub(s.firstSignal) >= repeatWindow
}
