package progress

import (
	"fmt"
	"slices"

	"swath/cli/console"
	"swath/internal/plural"
	"swath/sweeps"
)

// printNewMessages prints where the objective is read from, the errors of trials and the sweep's warnings, when they are new. It must precede
// consumeEndedTrials. Errors and warnings end with timeSuffix.
func (r *reporter) printNewMessages(p *sweeps.Progress, timeSuffix string) {
	if s := p.ReadFrom; s != nil && r.f.Spec.Trainer == "" { // a built-in trainer cannot be misread
		r.printMetricSource(s)
	}
	for _, line := range r.errors.newErrorLines(p, console.Now()) {
		r.a.Note("%s%s", line, timeSuffix)
	}
	if p.Outage.IsActive() && !r.printedOutage {
		r.printedOutage = true
		r.a.Note("%s", sweeps.BreakMessageIntoLines(p.Outage.Explain(p.Name, console.Now())))
	}
	r.announceSecondChances(p)
	r.printUrgentAdvice(p.AllWarnings)
	r.printNewWarnings(Warnings(&p.SweepStatus), timeSuffix)
}

// announceSecondChances says once that failed trials run again, because they may cost money.
func (r *reporter) announceSecondChances(p *sweeps.Progress) {
	isRetrying := len(p.RetriedCrashes) > 0 && p.State != sweeps.SweepPaused
	if isRetrying && !p.Outage.IsActive() && !r.printedSecondChances {
		r.printedSecondChances = true
		r.a.Note("crashed trials get a second chance, in case the cause has passed")
	}
}

var urgentNotes = []sweeps.WarningKind{sweeps.WarnGPUUnneeded, sweeps.WarnAddedOutputs, sweeps.WarnEditIgnored, sweeps.WarnEditApplied, sweeps.WarnInterference}

// printUrgentAdvice prints the notes that cannot wait for the summary, because starting over still costs little.
func (r *reporter) printUrgentAdvice(list sweeps.Warnings) {
	for _, w := range list {
		isUrgent := slices.Contains(urgentNotes, w.Kind)
		if isUrgent && !slices.Contains(r.printedAdvice, w.Kind) {
			r.printedAdvice = append(r.printedAdvice, w.Kind)
			r.a.Note("note: %s", sweeps.BreakMessageIntoLines(w.String()))
		}
	}
}

// printMetricSource lets the user notice after the first value that swath reads the wrong number.
func (r *reporter) printMetricSource(s *sweeps.MetricSource) {
	isKnown := s.Logger != "" || s.Line != ""
	if isKnown && s.Metric != r.announcedMetric {
		r.announcedMetric = s.Metric
		r.a.Note("reading %s from %s", s.Metric, describeSource(s))
	}
}

// describeSource names the logger or quotes the line that has a metric's values.
func describeSource(s *sweeps.MetricSource) string {
	switch {
	case s.Logger != "":
		return s.Logger + ", not from printed output"
	case s.Line == "":
		return "recorded values"
	}
	return fmt.Sprintf("%q", s.Line)
}

// MetricSourceNote describes where a metric is read from, and how many values a trial has. best may be nil.
func MetricSourceNote(s *sweeps.MetricSource, best *sweeps.BestLine) string {
	values := "1 value"
	if s.Values != 1 {
		values = plural.Thousands(s.Values) + " values"
	}
	if best != nil && best.Rule != "" {
		return fmt.Sprintf("%s is read from %q in trial %d (%s)", s.Metric, best.Line, best.Trial, best.Rule)
	}
	if best != nil && best.Trial != s.Trial {
		return fmt.Sprintf("%s is read from %q in trial %d (%s in trial %d)", s.Metric, best.Line, best.Trial, values, s.Trial)
	}
	from := describeSource(s)
	if best != nil {
		from = fmt.Sprintf("%q", best.Line)
	}
	return fmt.Sprintf("%s is read from %s (%s in trial %d)", s.Metric, from, values, s.Trial)
}
