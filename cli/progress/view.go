package progress

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/results/analysis"
	"swath/results/apijson"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/command"
)

// view shows a sweep's progress: live on a terminal, a line at intervals in a log, events
// for programs.
type view interface {
	// update shows the sweep's progress. An error means that the output can no longer be written.
	update(p *sweeps.Progress) error
	// refresh is called every second in which nothing changed.
	refresh(p *sweeps.Progress) error
	// waits says what the next trial waits for, one sentence per string.
	waits(p *sweeps.Progress, why []string)
	// judge looks the best trial up by the present version of the file: before the first update, and after an edit.
	judge(ctx context.Context, cl *home.Client, id sweeps.SweepID)
	// catchUp takes in the trials that ended before the first update.
	catchUp(ctx context.Context, cl *home.Client, id sweeps.SweepID) error
	close() // no more updates
	// report prints the results at the end. answer is nil if there are too many trials to ask for it. output says where the best
	// trial's output is.
	report(last *sweeps.Progress, d *results.Dataset, answer *analysis.Conclusion, output []string) error
}

func (a *Follower) newView(f *sweepfile.File, opt Options, so TrialTimes) view {
	r := reporter{a: a, f: f, pace: so}
	if opt.AsJSON {
		return &jsonView{reporter: r, out: json.NewEncoder(a.Stdout), page: opt.Page, since: a.Began, told: map[int64]int{}}
	}
	if out, is := a.Stderr.(*console.Output); is && console.CanRedraw(out) {
		return &liveView{reporter: r, out: out}
	}
	return &logView{reporter: r, out: a.Stderr}
}

// reporter prints the results at the end, for people.
type reporter struct {
	a    *Follower
	f    *sweepfile.File
	pace TrialTimes
	best BestTrial
}

func (r *reporter) judge(ctx context.Context, cl *home.Client, id sweeps.SweepID) {
	r.best = BestTrialOf(ctx, cl, id, r.f.Spec)
}

func (r *reporter) catchUp(context.Context, *home.Client, sweeps.SweepID) error { return nil } // judge has counted them

func (r *reporter) report(last *sweeps.Progress, d *results.Dataset, answer *analysis.Conclusion, output []string) error {
	rows, err := d.Rows()
	if err != nil {
		return err
	}
	width, _ := console.TerminalWidth(r.a.Stdout)
	opt := analysis.ReportOptions{Limit: 20, MaxWidth: width, Answer: answer, MayBe: last.MayBe}
	for _, line := range output {
		opt.Output = append(opt.Output, r.a.WithConnFlags(line))
	}
	if err := analysis.Report(r.a.Stdout, d, rows, opt); err != nil {
		return err
	}
	name := last.Name
	r.a.Note("")
	// it was said when the first trial ended, perhaps long ago
	if last.Counts.Finished == 0 && last.Hint.Text != "" || slices.Contains([]sweeps.HintKind{sweeps.HintDoubt, sweeps.HintPattern, sweeps.HintUnread,
		sweeps.HintShared}, last.Hint.Kind) {
		r.a.Note("%s", tabular.Clean(last.Hint.Text))
	}
	if last.Reused > 0 {
		r.a.Note("%s reused the results of equal trials in other sweeps: see the column reused_from", console.TrialCount(last.Reused))
	}
	if n := len(last.Codes); n > 1 {
		r.a.Note("%d versions of the program ran: it was changed, or differs between machines; see the column code", n)
	} else if n == 1 && !sweeps.SameCode(last.Codes[0], last.Code.Version) {
		r.a.Note("the program was changed after submission, or differs between machines: the results may not be those of the submitted version")
	}
	if r.f.Spec.Front() != nil {
		r.a.Note("the front again:   swath results %s --pareto", name)
		r.a.Note("all %d trials:     swath results %s", len(rows), name)
	} else if len(rows) > 20 {
		r.a.Note("the %d best of %d trials; all of them:  swath results %s", 20, len(rows), name)
	}
	if slices.ContainsFunc(rows, func(r results.Row) bool { return r.Class == sweeps.ClassStopped }) {
		r.a.Note("stopped early:     swath results %s --where 'class == \"stopped\"'", name)
	}
	if last.Counts.Failed > 0 {
		r.a.Note("%s failed:  swath results %s --where 'state == \"failed\"' --columns index,trial,error", console.TrialCount(last.Counts.Failed), name)
		r.a.Note("what one printed:  swath logs %s/%d", name, firstFailed(rows))
	}
	q := d.Example(rows)
	r.a.Note("ask more:          swath results %s --where %s --sort %s", name, command.Quoted(q.Where), command.Quoted(q.Sort))
	if metric := results.Metric(r.f.Spec.Objective, rows); metric != "" {
		r.a.Note("the curves:        swath series %s --metric %s", name, command.Quoted(metric))
		r.a.Note("the same, drawn:   swath plot %s", name)
	}
	return nil
}

func firstFailed(rows []results.Row) int64 {
	for _, r := range rows {
		if r.State == sweeps.TrialFailed {
			return r.Index
		}
	}
	return 0
}

// learn updates the pace and the best trial with the trials that ended since the last message.
func (r *reporter) learn(p *sweeps.Progress) {
	for _, t := range p.Ended {
		r.pace.add(t)
		r.best.Add(t)
	}
	p.Ended = nil // refresh may show the same message again
}

// headline is a sweep's progress in a line.
func (r *reporter) headline(p *sweeps.Progress, at time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s trials", console.EndedOfTotal(&p.SweepStatus))
	if n := p.Begun; n > 0 {
		fmt.Fprintf(&b, ", %d running", n)
	}
	if p.Counts.Failed > 0 {
		fmt.Fprintf(&b, ", %d failed", p.Counts.Failed)
	}
	if p.Counts.Retrying > 0 {
		fmt.Fprintf(&b, ", %d to be tried again", p.Counts.Retrying)
	}
	if p.Counts.Cancelled > 0 {
		fmt.Fprintf(&b, ", %d cancelled", p.Counts.Cancelled)
	}
	if p.Slots == 0 && !p.State.Terminal() {
		b.WriteString(", waiting for a worker")
	}
	fmt.Fprintf(&b, ", %s", console.Duration(at.Sub(p.Created)))
	if o, ok := r.pace.ETA(&p.SweepStatus, r.f, at); ok {
		fmt.Fprintf(&b, ", %s", o)
	}
	if n := len(p.Codes); n > 1 {
		fmt.Fprintf(&b, ", the program was changed (%d versions)", n)
	} else if n == 1 && !sweeps.SameCode(p.Codes[0], p.Code.Version) {
		b.WriteString(", the program was changed")
	}
	return b.String()
}

// logView prints a line when something has changed, at most one per interval.
type logView struct {
	reporter
	out     io.Writer
	printed time.Time
	told    told
}

func (v *logView) waits(p *sweeps.Progress, why []string) { tellWaits(v.a, v.out, p, why, &v.told) }

// told is what was printed last about a sweep.
type told struct {
	hint, source, others, mayBe, waits string
	warnings                           []sweeps.Warning
}

// tellWaits prints what the next trial waits for, when it is new.
func tellWaits(a *Follower, w io.Writer, p *sweeps.Progress, why []string, told *told) {
	text := strings.Join(why, "\n")
	if text == "" || text == told.waits {
		return
	}
	told.waits = text
	fmt.Fprintf(w, "%s: no trial runs:\n", p.Name)
	for _, sentence := range why {
		fmt.Fprintf(w, "  %s\n", tabular.Clean(a.WithConnFlags(sentence)))
	}
}

// tell prints the sweep's hint, and the line from which the objective is read, when they are new.
func tell(w io.Writer, p *sweeps.Progress, objective string, told *told) {
	if s := p.ReadFrom; s != nil && withoutNumbers(s.Metric+": "+s.Line) != withoutNumbers(told.source) {
		said := MetricSourceNote(s)
		if strings.HasPrefix(told.source, s.Metric+": ") { // a better line was found
			said = strings.Replace(said, s.Metric+" is read", s.Metric+" is now read", 1)
		}
		fmt.Fprintf(w, "%s: %s\n", p.Name, tabular.Clean(said))
		told.source = s.Metric + ": " + s.Line
	}
	if s := p.ReadFrom; s != nil && told.others == "" {
		if told.others = UnrecordedMetricsNote(p.Name, s); told.others != "" {
			fmt.Fprintf(w, "%s: %s\n", p.Name, tabular.Clean(told.others))
		}
	}
	if p.ReadFrom == nil && len(p.MayBe) > 0 && told.mayBe == "" {
		told.mayBe = p.MayBe[0].Note(objective)
		fmt.Fprintf(w, "%s: %s\n%s: after that change, read the recorded output again with:  swath reread %s --metrics FILE\n", p.Name,
			tabular.Clean(told.mayBe), p.Name, command.Quoted(p.Name))
	}
	for _, warning := range p.Warnings {
		if !slices.Contains(told.warnings, warning) {
			told.warnings = append(told.warnings, warning)
			fmt.Fprintln(w, console.Sanitize(warning.String()))
		}
	}
	if p.Hint.Text == told.hint || p.Hint.Text == "" {
		return
	}
	told.hint = p.Hint.Text
	// A log that cannot be written is no reason to stop: the results go elsewhere.
	fmt.Fprintf(w, "%s: %s\n", p.Name, tabular.Clean(p.Hint.Text))
}

// withoutNumbers returns a text without digits. Lines that differ in nothing else are of the same kind.
func withoutNumbers(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, text)
}

// MetricSourceNote describes where a metric is read from, so that the user notices a wrong reading after the first
// trial.
func MetricSourceNote(s *sweeps.MetricSource) string {
	values := "1 value"
	if s.Values != 1 {
		values = console.Thousands(s.Values) + " values"
	}
	if s.Logger != "" {
		return fmt.Sprintf("%s comes from %s, not from what the program prints (%s in trial %d)", s.Metric, s.Logger, values, s.Trial)
	}
	if s.Line == "" {
		return fmt.Sprintf("%s is recorded, and no line was found that prints it (%s in trial %d)", s.Metric, values, s.Trial)
	}
	return fmt.Sprintf("%s is read from lines such as %q (%s in trial %d)", s.Metric, s.Line, values, s.Trial)
}

// UnrecordedMetricsNote lists the metrics that the program prints but that are not recorded, and explains how to record
// them.
func UnrecordedMetricsNote(sweep string, s *sweeps.MetricSource) string {
	if len(s.Others) == 0 {
		return ""
	}
	return fmt.Sprintf("the program also prints %s. To record them: metrics: all in the sweep file, or later swath reread %s --metrics all",
		console.TruncateList(s.Others), command.Quoted(sweep))
}

func (v *logView) update(p *sweeps.Progress) error {
	tell(v.out, p, v.f.Spec.Objective.Name, &v.told)
	v.learn(p)
	at := console.Now()
	if at.Sub(v.printed) < console.LogInterval && !p.State.Terminal() {
		return nil
	}
	v.printed = at
	// A log that cannot be written is no reason to stop: the results go elsewhere.
	line := v.headline(p, at)
	if best := v.best.String(); best != "" && len(p.MayBe) == 0 {
		line += ", best " + best
	}
	if p.State == sweeps.SweepPaused {
		line += ", paused: " + p.Reason
	}
	fmt.Fprintf(v.out, "%s %s: %s\n", at.Format(time.TimeOnly), p.Name, tabular.Clean(line))
	return nil
}

func (v *logView) refresh(p *sweeps.Progress) error { return v.update(p) }

func (v *logView) close() {}

// jsonView prints an event a line.
type jsonView struct {
	reporter
	out     *json.Encoder
	page    string
	begun   bool
	since   time.Time     // when the command began
	told    map[int64]int // by index, the last attempt whose end was printed
	printed time.Time
	err     error
}

func (v *jsonView) emit(e apijson.Event) {
	if err := v.out.Encode(e); err != nil && v.err == nil {
		v.err = err
	}
}

func (v *jsonView) update(p *sweeps.Progress) error {
	if !v.begun {
		v.begun = true
		v.emit(apijson.Event{Event: "sweep", Sweep: apijson.FromSweep(&p.SweepStatus), Workers: p.Workers, Slots: p.Slots, Page: v.page})
	}
	for _, t := range p.Ended {
		v.ended(apijson.FromSweep(&p.SweepStatus), t)
	}
	v.learn(p)
	return v.progress(p, time.Second)
}

// progress prints how far the sweep is, at most once in an interval.
func (v *jsonView) progress(p *sweeps.Progress, interval time.Duration) error {
	at := console.Now()
	if at.Sub(v.printed) < interval {
		return v.err
	}
	v.printed = at
	e := apijson.Event{Event: "progress", Sweep: apijson.FromSweep(&p.SweepStatus), Workers: p.Workers, Slots: p.Slots}
	if v.best.Trial != nil && len(v.best.row.Breaks) == 0 {
		e.Best = &v.best.row
	}
	if o, ok := v.pace.ETA(&p.SweepStatus, v.f, at); ok {
		e.Left = o.left.Seconds()
	}
	v.emit(e)
	return v.err
}

// ended prints the end of a trial, once per attempt.
func (v *jsonView) ended(sweep apijson.Sweep, t *sweeps.Trial) {
	if last, told := v.told[t.Index]; told && last == t.Attempt {
		return
	}
	v.told[t.Index] = t.Attempt
	row := results.FromTrial(t, results.ObjectivesOf(v.f.Spec), console.Now())
	v.emit(apijson.Event{Event: "trial", Sweep: sweep, Trial: &row, Class: row.Class, Error: row.Error})
}

// catchUp prints the trials that ended since the command began, and before the sweep was watched: at first, and while the
// coordinator could not be reached.
func (v *jsonView) catchUp(ctx context.Context, cl *home.Client, id sweeps.SweepID) error {
	st, err := cl.Sweep(ctx, string(id))
	if err != nil {
		return err
	}
	return cl.Trials(ctx, string(id), func(t *sweeps.Trial) bool {
		if t.State.Terminal() && t.Ended.After(v.since) {
			v.ended(apijson.FromSweep(st), t)
		}
		return v.err == nil
	})
}

// refresh shows at intervals that the sweep is still followed.
func (v *jsonView) refresh(p *sweeps.Progress) error { return v.progress(p, console.LogInterval) }

func (v *jsonView) waits(*sweeps.Progress, []string) {} // `swath explain` answers programs

func (v *jsonView) close() {}

func (v *jsonView) report(last *sweeps.Progress, d *results.Dataset, answer *analysis.Conclusion, output []string) error {
	rows, err := d.Rows()
	if err != nil {
		return err
	}
	summary := results.Summarise(rows, v.f.Spec.Objective)
	sweep := apijson.FromSweep(&last.SweepStatus)
	if answer != nil {
		sweep.Answer = answer.Listed()
	}
	v.emit(apijson.Event{Event: "end", Sweep: sweep, Best: summary.Best, Nearest: summary.Nearest})
	return v.err
}
