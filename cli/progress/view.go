package progress

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// view shows a sweep's progress: live on a terminal, as occasional lines in a log, or as JSON events.
type view interface {
	// update shows the sweep's progress. An error means that the output can no longer be written.
	update(p *sweeps.Progress) error
	// refresh is called every second in which nothing changed.
	refresh(p *sweeps.Progress) error
	// showWaitReasons reports why no trial runs.
	showWaitReasons(wait sweeps.WaitReason)
	// reloadBestTrial looks up the best trial with the current version of the file: before the first update, and after an edit.
	reloadBestTrial(ctx context.Context, cl *home.Client, id sweeps.SweepID)
	// catchUp handles the trials that ended before the first update.
	catchUp(ctx context.Context, cl *home.Client, id sweeps.SweepID) error
	// noteConnection reports that the connection was lost or restored.
	noteConnection(format string, args ...any)
	// close ends the updates.
	close()
	// printResults prints the results.
	printResults(ctx context.Context, cl *home.Client, end *sweepOutcome) error
}

// sweepOutcome is a sweep that has ended, is paused or was interrupted while it retried crashes, with its results.
type sweepOutcome struct {
	*sweeps.Progress
	data           *results.Dataset
	rows           []results.Row
	summary        *analysis.Conclusion // nil if there are too many trials
	commandStart   time.Time            // when the command started
	missingMetrics []string             // the objectives and constrained metrics without any value
}

func (a *Follower) newView(f *sweepfile.File, opt Options, times TrialTimes) view {
	r := reporter{a: a, f: f, trialTimes: times}
	if a.Command != "run" && a.Command != "watch" { // these report on the whole sweep, and the others add to it
		r.errors.since = a.StartTime
	}
	if opt.AsJSON {
		return &jsonView{reporter: r, dashboardURL: opt.DashboardURL, printedAttempt: map[int64]int{}}
	}
	if out, is := a.Stderr.(*console.Output); is && console.CanRedraw(out) {
		return &liveView{reporter: r, out: out}
	}
	return &logView{reporter: r}
}

// reporter is the state that all views share.
type reporter struct {
	a          *Follower
	f          *sweepfile.File
	trialTimes TrialTimes
	best       BestTrial
	// refreshBest updates best before it is shown; nil until reloadBestTrial is called.
	refreshBest func()
	// fetchCurveTimings likewise updates trialTimes before an estimate.
	fetchCurveTimings func(st *sweeps.SweepStatus, at time.Time)

	latestProgress     *sweeps.Progress
	latestProgressTime time.Time // when it arrived

	// What has been printed, so that nothing is printed twice.
	printedWarnings      map[string]bool      // by warningKey
	printedRemedy        string               // the last fix for shared files
	printedAdvice        []sweeps.WarningKind // the notes that were printed
	announcedMetric      string               // the metric whose source was printed
	printedWaitReason    string
	printedOutage        bool
	printedSecondChances bool
	errors               errorLog
}

func (r *reporter) reloadBestTrial(ctx context.Context, cl *home.Client, id sweeps.SweepID) {
	r.best = BestTrialOf(ctx, cl, id, r.f.Spec)
	r.refreshBest = func() { r.best.refresh(ctx, cl, id) }
	r.fetchCurveTimings = func(st *sweeps.SweepStatus, at time.Time) { r.trialTimes.FetchCurveTimings(ctx, cl, st, r.f, at) }
	r.errors.query = func(where string) []results.Row { return queryFailedRows(ctx, cl, id, where, r.a.StartTime) }
}

func (r *reporter) catchUp(context.Context, *home.Client, sweeps.SweepID) error { return nil } // reloadBestTrial has counted them

const queuedHeading = "queued behind other trials"

func (r *reporter) showWaitReasons(wait sweeps.WaitReason) {
	if r.latestProgress != nil && r.latestProgress.Outage.IsActive() { // the progress shows that, with the current times
		return
	}
	heading := "no trial can start"
	if wait.Starting {
		heading = "preparing the next trial"
	} else if wait.Queued {
		heading = queuedHeading
	}
	if text := strings.Join(wait.Sentences, "\n  "); text != "" && text != r.printedWaitReason {
		r.printedWaitReason = text
		r.a.Note("%s:\n  %s", heading, text)
	}
}

func (r *reporter) bestSoFar() *BestTrial {
	if r.refreshBest != nil {
		r.refreshBest()
	}
	return &r.best
}

// eta estimates the sweep's remaining time.
func (r *reporter) eta(p *sweeps.Progress, at time.Time) (ETA, bool) {
	if r.fetchCurveTimings != nil {
		r.fetchCurveTimings(&p.SweepStatus, at)
	}
	return r.trialTimes.ETA(&p.SweepStatus, r.f, at)
}

// consumeEndedTrials updates the trial times and the best trial with the trials that ended since the last message.
func (r *reporter) consumeEndedTrials(p *sweeps.Progress) {
	if p != r.latestProgress {
		r.latestProgress, r.latestProgressTime = p, console.Now()
	}
	for _, t := range p.EndedTrials {
		r.trialTimes.add(t)
		r.best.addEndedTrial(t)
		if t.State == sweeps.TrialFinished {
			r.printedWaitReason = "" // that wait is over, so the next one is explained even if it has the same cause
		}
	}
	p.EndedTrials = nil // refresh may show the same message again
}

// progressLine formats a sweep's progress as one line.
func (r *reporter) progressLine(p *sweeps.Progress, at time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s trials", console.EndedOfTotal(&p.SweepStatus))
	if n := p.Begun; n > 0 {
		fmt.Fprintf(&b, ", %d running", n)
	}
	if p.Counts.Failed > 0 {
		fmt.Fprintf(&b, ", %d failed", p.Counts.Failed)
	}
	if p.Counts.Retrying > 0 {
		fmt.Fprintf(&b, ", %d to retry", p.Counts.Retrying)
	}
	if p.Counts.Cancelled > 0 {
		fmt.Fprintf(&b, ", %d cancelled", p.Counts.Cancelled)
	}
	if p.Slots == 0 && !p.State.Terminal() {
		b.WriteString(", waiting for a worker")
	}
	fmt.Fprintf(&b, ", %s", console.Duration(r.elapsedTime(p, at)))
	if o, ok := r.eta(p, at); ok {
		fmt.Fprintf(&b, ", %s", o)
	}
	return b.String()
}

// elapsedTime returns for how long a sweep has run. Of a sweep that another command has started, only the time with running trials counts.
func (r *reporter) elapsedTime(p *sweeps.Progress, at time.Time) time.Duration {
	switch {
	case r.hasSeenWholeSweep(p.Sweep):
		return at.Sub(p.Created)
	case p.Counts.Running == 0:
		return p.RunTime
	}
	return p.RunTime + at.Sub(r.latestProgressTime)
}

// hasSeenWholeSweep reports whether this command has started the sweep. An older one may have been idle for days, so its age is no duration.
func (r *reporter) hasSeenWholeSweep(sw *sweeps.Sweep) bool { return sw.Created.After(r.a.StartTime) }

// logView prints a line of progress at intervals.
type logView struct {
	reporter
	lastPrintTime time.Time
	counts        sweeps.Counts     // in the last line
	state         sweeps.SweepState // in the last update
}

func (v *logView) update(p *sweeps.Progress) error {
	at := console.Now()
	v.printNewMessages(p, " (at "+at.Format(time.TimeOnly)+")")
	v.consumeEndedTrials(p)
	v.printLineIfDue(p, at)
	return nil
}

func (v *logView) printLineIfDue(p *sweeps.Progress, at time.Time) {
	before := v.state
	v.state = p.State
	if before == "" && v.hasSeenWholeSweep(p.Sweep) {
		v.lastPrintTime = at // the plan has just been printed
	}
	paused := p.State == sweeps.SweepPaused
	wasPaused := before == sweeps.SweepPaused
	isDue := at.Sub(v.lastPrintTime) >= v.interval(p, at) || paused != wasPaused
	if p.State.Terminal() || !isDue {
		return
	}
	v.lastPrintTime, v.counts = at, p.Counts
	line := v.progressLine(p, at)
	if best := v.bestSoFar().String(); best != "" && !p.WithholdsWinner() {
		line += ", best " + best
	}
	if i := slices.IndexFunc(p.Running, func(t *sweeps.Trial) bool { return formatLastValue(t, v.f.Spec) != "" }); i >= 0 && p.Begun == 1 {
		line += fmt.Sprintf("; trial %d is at %s", p.Running[i].Index, formatLastValue(p.Running[i], v.f.Spec))
	}
	if paused {
		line += ", paused: " + pauseReason(p)
	} else if p.Outage.IsActive() {
		line += ", " + describeOutage(p.Outage, at)
	}
	v.a.Note("%s %s: %s", at.Format(time.TimeOnly), p.Name, line)
}

func describeOutage(o sweeps.Outage, at time.Time) string {
	return fmt.Sprintf("waiting after crashes (%s): %s", sweeps.BriefError(o.Error), o.DescribeSchedule(at))
}

// pauseReason returns why a sweep is paused, without the hints that status and the final summary add.
func pauseReason(p *sweeps.Progress) string {
	reason, _, _ := strings.Cut(p.Reason, "; hint: ")
	return reason
}

// interval returns the time between two lines. It is short only while the user is likely to watch, so that a night does not bury the warnings.
func (v *logView) interval(p *sweeps.Progress, at time.Time) time.Duration {
	switch {
	case at.Sub(v.a.StartTime) <= 10*time.Minute:
		return console.LogInterval
	case p.Counts != v.counts:
		return time.Minute
	}
	return 5 * time.Minute
}

func (v *logView) refresh(p *sweeps.Progress) error { return v.update(p) }

func (v *logView) close() {}
