package worker

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// lifecycle is the state of an attempt, from Start to Forget, with channels for the goroutines that wait for its changes:
//
//	Start ──► waiting ──a slot falls free──► running ──process ends──► ended ──Forget──► forgotten
//	             ├──Stop, shutdown: ended without ever running───────────▲                  ▲
//	             ├──Recall: returned      └──────────────Forget: killed─────────────────────┤
//	             └──Forget──────────────────────────────────────────────────────────────────┘
type lifecycle struct {
	haltCtx      context.Context // done when the attempt must not begin any more: after the first stop, forget or recall
	halt         func()          // ends haltCtx
	firstReport  chan struct{}   // closed when there is something to report before the end: the output of a setup, or the start
	done         chan struct{}   // closed when end is set
	forgottenCh  chan struct{}   // closed by forget
	returnedCh   chan struct{}   // closed when the attempt was given back and its files are gone
	wakeReporter chan struct{}   // signaled when there may be something new to report

	mu          sync.Mutex
	phase       phase
	proc        process            // nil before it was sent to the keeper, or started
	onProcess   []func(process)    // what to do with proc when there is one
	stopOutcome *sweeps.Outcome    // what to report if it is stopped before it runs; set by the first stop
	end         *exec.End          // how it ended; nil before, and never changed afterwards
	provenance  *sweeps.Provenance // what its process runs; nil before the start, and if it is not known
	launchDir   string             // the working directory, from the moment the process is requested
	launchAt    time.Time          // that moment
}

// phase is the state of an attempt.
type phase int

const (
	phaseWaiting   phase = iota // for a slot
	phaseRunning                // its process was started, by this agent or an earlier one
	phaseEnded                  // the coordinator has not acknowledged the end yet
	phaseReturned               // it was given back before it began
	phaseForgotten              // the agent does not hold it any more; its process may still be ending
)

// nextPhases are the allowed transitions. An event that comes too late for its transition
// leaves the attempt as it is.
var nextPhases = [...][]phase{
	phaseWaiting:   {phaseRunning, phaseEnded, phaseReturned, phaseForgotten},
	phaseRunning:   {phaseEnded, phaseForgotten},
	phaseEnded:     {phaseForgotten},
	phaseReturned:  nil,
	phaseForgotten: nil,
}

// process is the attempt's process, which the agent itself or its keeper started.
type process interface {
	// AwaitStart waits until it runs. An error says why it never will.
	AwaitStart() error
	Pid() int
	Note() string
	// StartMethod says in which way a process that may be warm was started.
	StartMethod() string
	// StartTime is when the process was started; zero if it is not known.
	StartTime() time.Time
	Stop(why sweeps.Outcome)
	Kill()
	Wait() (sweeps.Outcome, time.Time)
	// Done is closed when Wait returns at once.
	Done() <-chan struct{}
	// WasSilent reports whether a process that has ended wrote nothing, and no process is left
	// that could.
	WasSilent() bool
}

func newLifecycle() lifecycle {
	halted, halt := context.WithCancel(context.Background())
	return lifecycle{
		haltCtx: halted, halt: halt,
		firstReport:  make(chan struct{}),
		done:         make(chan struct{}),
		forgottenCh:  make(chan struct{}),
		returnedCh:   make(chan struct{}),
		wakeReporter: make(chan struct{}, 1),
	}
}

// enterPhase moves the attempt to another phase, and reports whether the transition is allowed.
// The caller holds mu.
func (l *lifecycle) enterPhase(next phase) (allowed bool) {
	if !slices.Contains(nextPhases[l.phase], next) {
		return false
	}
	l.phase = next
	return true
}

// phaseAndOutcome returns the attempt's phase, and its outcome, which is nil before the end.
func (l *lifecycle) phaseAndOutcome() (phase, *sweeps.Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end == nil {
		return l.phase, nil
	}
	return l.phase, &l.end.Outcome
}

// runTimeAndAge returns how long the attempt has run, or ran if it has ended, and how long ago it ended.
// A value is 0 if it is not known.
func (l *lifecycle) runTimeAndAge() (ran, ago time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var began time.Time
	until := time.Now()
	switch {
	case l.end != nil:
		began, until = l.end.Began, l.end.Ended
		ago = max(0, time.Since(until))
	case l.phase == phaseRunning:
		began = l.proc.StartTime()
	}
	if !began.IsZero() {
		ran = max(1, until.Sub(began)) // the clock may have been set back
	}
	return ran, ago
}

// recordLaunch records that the attempt's process is about to start in dir.
func (l *lifecycle) recordLaunch(dir string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.launchDir = dir
	l.launchAt = time.Now()
}

// runInterval returns where and when the attempt's process ran; dir is empty if it has not. If it still runs, the end is now. A process may write
// files before the agent learns that it has started, so until then it counts from the moment it was requested.
func (l *lifecycle) runInterval() (dir string, began, ended time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.provenance != nil && l.end != nil:
		return l.provenance.Dir, cmp.Or(l.end.Began, l.end.Ended), l.end.Ended
	case l.provenance != nil && l.phase == phaseRunning:
		return l.provenance.Dir, cmp.Or(l.proc.StartTime(), time.Now()), time.Now()
	case l.phase <= phaseRunning:
		return l.launchDir, l.launchAt, time.Now()
	}
	return "", time.Time{}, time.Time{}
}

// currentProvenance returns what the attempt's process runs, or ran; nil if it is not known.
func (l *lifecycle) currentProvenance() *sweeps.Provenance {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.provenance
}

// signalFirstReport says that there is something to report. Only the attempt's own goroutine calls it.
func (l *lifecycle) signalFirstReport() {
	select {
	case <-l.firstReport:
	default:
		close(l.firstReport)
	}
}

// stop ends the attempt with SIGTERM, and with SIGKILL after the grace. The outcome gets
// the given class, unless the attempt has ended or was stopped before. stop does not wait.
func (l *lifecycle) stop(why sweeps.Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end != nil {
		return
	}
	if l.stopOutcome == nil {
		why.ExitCode = -1
		l.stopOutcome = new(why)
	}
	l.halt()
	l.withProcess(func(p process) { p.Stop(why) })
}

// earlyStopOutcome returns the outcome of an attempt that was stopped before it ran, nil if it was
// not.
func (l *lifecycle) earlyStopOutcome() *sweeps.Outcome {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase > phaseEnded {
		return &sweeps.Outcome{Class: sweeps.ClassPreempted, ExitCode: -1, Message: "forgotten before it ran"}
	}
	return l.stopOutcome
}

// withProcess calls do with the attempt's process, as soon as there is one. The caller holds mu.
func (l *lifecycle) withProcess(do func(process)) {
	if l.proc == nil {
		l.onProcess = append(l.onProcess, do)
		return
	}
	do(l.proc)
}

// setProcess stores the attempt's process, and makes the calls that waited for it.
func (l *lifecycle) setProcess(proc process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.proc = proc
	for _, do := range l.onProcess {
		do(proc)
	}
	l.onProcess = nil
}

// markRunning says that the attempt's process runs, or ran, and what.
func (l *lifecycle) markRunning(ran *sweeps.Provenance) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.enterPhase(phaseRunning) // unless it was forgotten
	l.provenance = ran
}

// finish publishes how the attempt ended. It returns false for an attempt that was given back.
func (l *lifecycle) finish(end exec.End) (published bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase == phaseReturned {
		return false
	}
	l.enterPhase(phaseEnded)        // unless it was forgotten
	end.Outcome.ConvertFormerText() // Compatibility: needed for protocol 2.
	l.end = &end
	close(l.done)
	wake(l.wakeReporter)
	return true
}

// forget kills the process if it still runs. It returns false if the attempt was given back, or
// forgotten before.
func (l *lifecycle) forget() (wasHeld bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.enterPhase(phaseForgotten) {
		return false
	}
	l.halt()
	if l.end == nil {
		l.withProcess(process.Kill)
	}
	close(l.forgottenCh)
	return true
}

// giveBack ends an attempt that waits for a slot, and reports whether it was still waiting.
func (l *lifecycle) giveBack() (wasWaiting bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.enterPhase(phaseReturned) {
		return false
	}
	l.halt()
	return true
}

// wasSilent reports whether an attempt that has ended wrote nothing, and no process is left that
// could.
func (l *lifecycle) wasSilent() bool {
	l.mu.Lock()
	proc := l.proc
	l.mu.Unlock()
	return proc != nil && proc.WasSilent()
}
