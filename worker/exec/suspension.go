package exec

import (
	"fmt"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// This file keeps an attempt's time. The script's parent does that, because it is suspended with the script. An agent may be stopped or
// replaced while the script runs, so it reads the parent's findings from a file.

// maxLoadDelay is the longest time for which a busy machine is assumed to keep the script's parent waiting.
const maxLoadDelay = 10 * time.Second

// Suspension is a time in which an attempt could not run, because its job was suspended or its machine slept.
type Suspension struct {
	Began  time.Time     `json:"began"`
	Length time.Duration `json:"length"`
}

// Suspensions are those of one attempt, the earliest first.
type Suspensions []Suspension

func suspensionsFile(attemptDir string) string { return filepath.Join(attemptDir, "suspensions.json") }

// LoadSuspensions returns the suspensions that the attempt of a directory has had so far.
func LoadSuspensions(attemptDir string) (list Suspensions) {
	_ = fileio.ReadJSON(suspensionsFile(attemptDir), &list) // most attempts have no such file
	return list
}

// TotalUntil returns for how long the attempt was suspended before a time.
func (list Suspensions) TotalUntil(end time.Time) (total time.Duration) {
	for _, s := range list {
		total += min(max(end.Sub(s.Began), 0), s.Length)
	}
	return total
}

// Postpone returns the time to which the suspensions have moved a deadline.
func (list Suspensions) Postpone(deadline time.Time) time.Time {
	for _, s := range list {
		if s.Began.Before(deadline) {
			deadline = deadline.Add(s.Length)
		}
	}
	return deadline
}

// attemptTime is the time that a [Process] has had.
type attemptTime struct {
	clock       AwakeClock
	timer       *time.Timer // calls onTick
	awake       time.Duration
	stoppedFor  time.Duration // the last part of awake, in which the leader was seen to be stopped
	suspensions Suspensions
}

// onTick advances the attempt's time, and stops the attempt at its time limit.
func (p *Process) onTick() {
	p.mu.Lock()
	if p.exited {
		p.mu.Unlock()
		return
	}
	p.advanceTime(time.Now())
	isOverdue := p.cmd.Timeout > 0 && p.time.awake >= p.cmd.Timeout
	p.time.timer.Reset(p.untilNextTick())
	p.mu.Unlock()
	switch {
	case !isOverdue:
	case p.cmd.Finishes:
		p.Stop(sweeps.Outcome{Class: sweeps.ClassOK})
	default:
		p.Stop(sweeps.Outcome{Class: sweeps.ClassTimeout, Message: fmt.Sprintf("stopped after its time limit of %s", p.cmd.Timeout)})
	}
}

// untilNextTick needs the lock. A tick comes early to meet the time limit exactly.
func (p *Process) untilNextTick() time.Duration {
	interval := clockResolution
	if left := p.cmd.Timeout - p.time.awake; left > 0 {
		interval = min(interval, left)
	}
	return time.Until(p.time.clock.LastTick.Add(interval))
}

// advanceTime needs the lock.
func (p *Process) advanceTime(now time.Time) {
	t := &p.time
	awake, suspended := t.clock.Tick(now)
	t.awake += awake
	switch {
	case suspended > 0:
		// Slurm stops the script with SIGTSTP two seconds before it stops the keeper, which is immune to that signal.
		t.awake -= t.stoppedFor
		suspended += t.stoppedFor
		t.stoppedFor = 0
		t.suspensions = append(t.suspensions, Suspension{Began: now.Add(-suspended), Length: suspended})
		_ = fileio.ReplaceJSON(suspensionsFile(p.cmd.AttemptDir), t.suspensions) // the time limit does not depend on the file
	case !p.exited && isStopped(p.leader.Pid):
		t.stoppedFor += awake
	default:
		t.stoppedFor = 0
	}
}
