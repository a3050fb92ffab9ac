package progress

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/results"
	"swath/results/apijson"
	"swath/sweeps"
)

// event is a line of JSON output. Every event has the sweep's status, so that a script needs only the last one.
type event struct {
	apijson.Event
	*app.Message               // of a warning or note event
	WaitReasons  []string      `json:"waiting,omitempty"`  // what the next trial waits for
	Warnings     []app.Message `json:"warnings,omitempty"` // in the last event: all warnings so far
}

// jsonView prints one event per line.
type jsonView struct {
	reporter
	dashboardURL   string
	started        bool
	lastStatus     apijson.Sweep
	printedAttempt map[int64]int // by index, the last attempt whose end was printed
	lastPrintTime  time.Time
	waitReasons    []string // what the next trial waits for
	err            error

	mu              sync.Mutex    // any goroutine may warn
	pendingWarnings []app.Message // warnings that have no event yet
	allWarnings     []app.Message
}

func (v *jsonView) emit(e event) {
	if v.err == nil {
		v.err = json.NewEncoder(v.a.Stdout).Encode(e)
	}
}

func (v *jsonView) update(p *sweeps.Progress) error {
	sweep := apijson.FromSweep(&p.SweepStatus)
	v.lastStatus = sweep
	if !v.started {
		v.started = true
		v.emit(event{Event: apijson.Event{Event: "sweep", Sweep: sweep, Workers: p.Workers, Slots: p.Slots, Page: v.dashboardURL}})
		v.a.StreamWarnings(func(m app.Message) {
			v.mu.Lock()
			defer v.mu.Unlock()
			v.pendingWarnings = append(v.pendingWarnings, m)
		})
	}
	for _, t := range p.EndedTrials {
		v.printTrialEnd(sweep, t)
	}
	v.consumeEndedTrials(p)
	v.announceSecondChances(p)
	v.printNewWarnings(Warnings(&p.SweepStatus), "")
	return v.emitProgress(p, time.Second)
}

// emitWarnings prints an event for each new warning.
func (v *jsonView) emitWarnings(p *sweeps.Progress) {
	v.mu.Lock()
	queued := v.pendingWarnings
	v.pendingWarnings = nil
	v.mu.Unlock()
	for _, m := range queued {
		v.emit(event{Event: apijson.Event{Event: "warning", Sweep: apijson.FromSweep(&p.SweepStatus)}, Message: &m})
	}
	v.allWarnings = append(v.allWarnings, queued...)
}

// emitProgress prints new warnings, and a progress event at most once per interval.
func (v *jsonView) emitProgress(p *sweeps.Progress, interval time.Duration) error {
	v.emitWarnings(p)
	if !isStalled(p) {
		v.waitReasons = nil
	}
	at := console.Now()
	if at.Sub(v.lastPrintTime) < interval {
		return v.err
	}
	v.lastPrintTime = at
	e := apijson.Event{Event: "progress", Sweep: apijson.FromSweep(&p.SweepStatus), Workers: p.Workers, Slots: p.Slots}
	if v.bestSoFar().feasible && !p.HasMixedResults() {
		e.Best = &v.best.row
	}
	if o, ok := v.eta(p, at); ok {
		e.SecondsLeft = o.timeLeft.Seconds()
	}
	v.emit(event{Event: e, WaitReasons: v.waitReasons})
	return v.err
}

// printTrialEnd prints the end of a trial, once per attempt.
func (v *jsonView) printTrialEnd(sweep apijson.Sweep, t *sweeps.Trial) {
	if last, printed := v.printedAttempt[t.Index]; printed && last == t.Attempt {
		return
	}
	v.printedAttempt[t.Index] = t.Attempt
	row := results.FromTrial(t, results.ObjectivesOf(v.f.Spec), console.Now())
	v.emit(event{Event: apijson.Event{Event: "trial", Sweep: sweep, Trial: &row, Class: row.Class, Error: row.Error}})
}

// catchUp prints the trials that ended after the command started, but while it was not connected.
func (v *jsonView) catchUp(ctx context.Context, cl *home.Client, id sweeps.SweepID) error {
	st, err := cl.Sweep(ctx, string(id))
	if err != nil {
		return err
	}
	return cl.Trials(ctx, string(id), func(t *sweeps.Trial) bool {
		if t.State.Terminal() && t.Ended.After(v.a.StartTime) {
			v.printTrialEnd(apijson.FromSweep(st), t)
		}
		return v.err == nil
	})
}

// refresh shows at intervals that the command is alive.
func (v *jsonView) refresh(p *sweeps.Progress) error { return v.emitProgress(p, console.LogInterval) }

func (v *jsonView) showWaitReasons(wait sweeps.WaitReason) {
	if len(wait.Sentences) == 0 {
		return
	}
	v.waitReasons = nil
	v.lastPrintTime = time.Time{} // the refresh that follows prints it
	for _, sentence := range wait.Sentences {
		v.waitReasons = append(v.waitReasons, v.a.WithConnFlags(sentence))
	}
}

// noteConnection also prints an event, so that the Python module can show at once why progress has stopped.
func (v *jsonView) noteConnection(format string, args ...any) {
	v.reporter.noteConnection(format, args...)
	if v.started {
		note := app.Message{Kind: "connection", Message: fmt.Sprintf(format, args...)}
		v.emit(event{Event: apijson.Event{Event: "note", Sweep: v.lastStatus}, Message: &note})
	}
}

func (v *jsonView) close() {}

func (v *jsonView) printResults(_ context.Context, _ *home.Client, end *sweepOutcome) error {
	v.printNewWarnings(end.warnings(v.f.Spec), "")
	v.emitWarnings(end.Progress)
	best := end.ranking(v.f.Spec).Summary(end.rows)
	if end.HasMixedResults() {
		best.Best, best.Nearest = nil, nil
	}
	sweep := apijson.FromSweep(&end.SweepStatus)
	if end.summary != nil {
		sweep.Answer = end.summary.TruncateForJSON()
	}
	v.emit(event{Event: apijson.Event{Event: "end", Sweep: sweep, Best: best.Best, Nearest: best.Nearest}, Warnings: v.allWarnings})
	return v.err
}
