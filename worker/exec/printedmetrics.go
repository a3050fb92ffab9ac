package exec

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"swath/scrape"
	"swath/sweeps"
	"swath/trainer/protocol"
)

// Moment is when a trainer announced a checkpoint, as offsets in its report and its standard
// output. Nothing tells which line of the output came before which line of the report. So the
// output has two offsets: its length when the report was last looked at without the
// announcement, and its length when the announcement was seen.
type Moment struct {
	Report        int64 `json:"report"` // behind the line that announces the checkpoint
	PrintedBefore int64 `json:"sure"`   // output up to here was printed before that line
	PrintedBy     int64 `json:"most"`   // output between PrintedBefore and here may have been: each point's step decides
	Step          int64 `json:"step"`   // of the checkpoint
	// ErrorsBefore and ErrorsBy are the offsets in standard error.
	ErrorsBefore int64 `json:"sure_err,omitempty"`
	ErrorsBy     int64 `json:"most_err,omitempty"`
	// Finished says that the script has finished, so that its last line counts even if it is a progress bar or has no newline.
	Finished bool `json:"finished,omitempty"`
}

// Inheritance is what an attempt that resumes needs to know about the printed output before its checkpoint.
type Inheritance struct {
	// Points do not include those that the attempt inherited itself. They are those of a [Tail], with two exceptions. A metric that
	// was reported before the checkpoint has no printed points, even if it was printed first. The value of a final evaluation is left
	// out, because a longer run does not have it there.
	Points []PlacedPoint
	Memory scrape.Memory
}

// AddTo adds the inheritance to a report whose last line announces the checkpoint.
func (h Inheritance) AddTo(report []byte) ([]byte, error) {
	var lines []byte
	for _, p := range h.Points {
		lines = protocol.WithPlace(protocol.AppendPrinted(lines, p.Point), p.Place)
	}
	report = protocol.BeforeLastLine(report, lines)
	if len(h.Memory.Metrics) == 0 {
		return report, nil
	}
	memory, err := json.Marshal(h.Memory)
	return protocol.WithMemory(report, memory), err
}

// InheritanceAt returns the inheritance of the attempt at a moment.
func (f *Follower) InheritanceAt(before Moment) (Inheritance, error) {
	var points []PlacedPoint
	t, err := f.Tail(Position{})
	if err != nil || before.PrintedBy+before.ErrorsBy == 0 || t.streams[0].HasNoRules() {
		return Inheritance{}, err
	}
	defer func() { _ = t.Close() }() // opened for reading
	t.report.Until(before.Report)
	for {
		rec, err := t.report.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return Inheritance{}, err
		}
		t.applyRecord(rec)
	}

	keptLast := map[string]bool{} // whether points has the metric's last point
	err = t.visitPrintedPoints(before, func(p PlacedPoint, sure bool) {
		if p.Anew {
			points = slices.DeleteFunc(points, func(earlier PlacedPoint) bool { return earlier.Metric == p.Metric })
		}
		t.joinInheritedCurve(&p) // for the step; the next attempt repeats the cut when it reads the report
		keptLast[p.Metric] = sure || p.Step <= before.Step
		if keptLast[p.Metric] {
			points = append(points, p)
		}
	})

	memory, closed := scrape.SaveMemory(t.streams, f.rules, before.Finished)
	for _, metric := range closed {
		if keptLast[metric] {
			points = withoutLastPoint(points, metric)
		}
	}
	return Inheritance{points, memory}, err
}

// withoutLastPoint removes the last point of a metric.
func withoutLastPoint(points []PlacedPoint, metric string) []PlacedPoint {
	for i, p := range slices.Backward(points) {
		if p.Metric == metric {
			return slices.Delete(points, i, i+1)
		}
	}
	return points
}

// visitPrintedPoints visits the points that may have been printed before a moment. sure says that a point certainly was.
func (t *Tail) visitPrintedPoints(before Moment, visit func(p PlacedPoint, sure bool)) error {
	for i, offsets := range []struct{ certain, possible int64 }{{before.PrintedBefore, before.PrintedBy}, {before.ErrorsBefore, before.ErrorsBy}} {
		t.streams[i].StopAfter(offsets.possible)
		if before.Finished {
			t.streams[i].Finish()
		}
		for {
			line, err := t.streams[i].Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return err
			}
			at := t.streams[i].Position().Offset
			for _, p := range line {
				visit(t.placePoint(i, p), at <= offsets.certain)
			}
		}
	}
	return t.curves.err
}

// CurveAt returns a metric's curve as it was at a checkpoint, including the inherited part, whichever source the metric has. Later
// lines of the report count if they have the checkpoint's step, or if a logger recorded them by the time at which it was written.
func (f *Follower) CurveAt(metric string, then Moment, written time.Time) ([]PlacedPoint, error) {
	t, err := f.Tail(Position{})
	if err != nil {
		return nil, err
	}
	defer func() { _ = t.Close() }() // opened for reading
	t.curves.history = map[string][]PlacedPoint{}
	for {
		rec, err := t.report.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if t.report.Offset() > then.Report {
			rec.Points = slices.DeleteFunc(rec.Points, func(p protocol.Point) bool {
				return p.Step != then.Step && (!rec.Logged || p.Time.IsZero() || p.Time.After(written))
			})
		}
		t.applyRecord(rec)
	}
	err = t.visitPrintedPoints(then, func(p PlacedPoint, sure bool) {
		if p.Metric == metric && (sure || p.Step <= then.Step) {
			t.splice([]protocol.Point{p.Point}, func(protocol.Point) PlacedPoint { return p })
		}
	})
	return t.curves.history[metric], err
}

// ParsePrintedMetrics reads the metrics from the printed output of an attempt. ambiguities has the
// result of [AmbiguityHint] for the metrics that have one.
func ParsePrintedMetrics(rules []sweeps.MetricRule, stdout, stderr io.Reader) (points []sweeps.Point, forms map[string]sweeps.PrintedForm, ambiguities map[string]sweeps.Hint, err error) {
	found, sources, err := scrape.ReadAll(toScrapeRules(rules), stdout, stderr)
	lastStep := map[string]int64{}
	for _, p := range found {
		points = append(points, sweeps.Point(p))
		lastStep[p.Metric] = p.Step
	}
	forms, ambiguities = map[string]sweeps.PrintedForm{}, map[string]sweeps.Hint{}
	for metric, source := range sources {
		forms[metric] = sweeps.PrintedForm{
			Line: source.First.Line, Stepped: source.Stepped, Counted: lastStep[metric] != source.Step, UnlabeledValues: source.UnlabeledParts(),
		}
		if hint := AmbiguityHint(metric, source); hint.Text != "" {
			ambiguities[metric] = hint
		}
	}
	return points, forms, ambiguities, err
}

// AmbiguityHint returns a warning if the name of a metric matches several values of a table, a document or a run of records, or if
// its mean may have the wrong inputs.
func AmbiguityHint(metric string, source scrape.Source) sweeps.Hint {
	if source.IsMeanOfOne() {
		return sweeps.Hintf(sweeps.WarnDoubt, "the metric %q matches %d values in the output, but its mean has only the one in %q; "+
			"hint: select the folds' results with `read` under `metrics`, or set `last: true` instead of `mean` if that value is the result",
			metric, source.Matches, source.First.Line)
	}
	if source.HasExtraLastValue() {
		return sweeps.Hintf(sweeps.WarnDoubt, "the last fold has more values of the metric %q than the others, and its mean counts the one in %q; "+
			"hint: if that is not the fold's result, select the folds' results with `read` under `metrics`, or print it under another name", metric, source.First.Line)
	}
	const maxNames = 10
	names := source.MatchingNames(metric)
	if len(names) < 2 {
		return sweeps.Hint{}
	}
	for i, name := range names {
		names[i] = sweeps.QuoteIfNeeded(name)
	}
	if len(names) > maxNames {
		names = append(names[:maxNames], "…")
	}
	return sweeps.Hintf(sweeps.WarnDoubt, "the metric %q matches several values in the output, and %s is recorded; hint: in the sweep file, use a full name: %s; hint: %s",
		metric, names[0], strings.Join(names, ", "), sweeps.ReportFileHint(metric))
}

// RecordedUnits compares the printed output of an attempt with the recorded values of some metrics, and returns the units that these values
// have. It leaves out the metrics whose values do not come from the output.
func RecordedUnits(rules []sweeps.MetricRule, stdout, stderr io.Reader, recorded map[string][]float64) (map[string]string, error) {
	points, sources, err := scrape.ReadAll(toScrapeRules(rules), stdout, stderr)
	printed, units := map[string][]float64{}, map[string]string{}
	for _, p := range points {
		printed[p.Metric] = append(printed[p.Metric], p.Value)
	}
	for metric, values := range recorded {
		if unit := sources[metric].RecordedUnit(printed[metric], values); unit != "" {
			units[metric] = unit
		}
	}
	return units, err
}

// SurveyOutput finds all metrics in the output of an attempt, as [scrape.Survey] does, except those with an ambiguous name. Names that
// the script printed once, and before any metric with a rule, come last, the latest first: they may be its settings.
func SurveyOutput(rules []sweeps.MetricRule, open func(stream string) io.Reader, step int64, units map[string]string) ([]sweeps.PrintedCurve, error) {
	found, err := scrape.Survey(toScrapeRules(rules), func(stderr bool) io.Reader {
		if stderr {
			return open(string(Stderr))
		}
		return open(string(Stdout))
	}, step, units)
	var curves, settings []sweeps.PrintedCurve
	for _, c := range found {
		points := make([]sweeps.Point, len(c.Points))
		for i, p := range c.Points {
			points[i] = sweeps.Point(p)
		}
		curve := sweeps.PrintedCurve{Metric: c.Metric, Unit: c.Source.Unit, Points: sweeps.ThinEvenly(points, step), Final: c.Final, Epochs: c.Epochs}
		curve.TooManyNames = c.TooManyNames
		curve.MeanInputs = c.Source.MeanInputs()
		curve.AtStartup, curve.BeforeObjective = c.Startup, c.ValuesAfter > 0
		curve.Counted = len(points) > 0 && points[len(points)-1].Step != c.Source.Step
		for i, at := range c.Places {
			line := sweeps.PrintedLine{Point: points[i], Text: at.Line, Stream: string(Stderr), End: at.End}
			if i < c.OnStdout {
				line.Stream = string(Stdout)
			}
			curve.Lines = append(curve.Lines, line)
		}
		if c.ValuesAfter > 1 || (c.Startup && sweeps.LooksLikeSetting(c.Metric, points[0].Value)) {
			curve.Kind = sweeps.MetricSetting
		} else if c.Renamed {
			curve.Kind = sweeps.MetricRenamed
		}
		switch {
		case len(c.Source.MatchingNames(c.Metric)) > 1: // left out: the name is ambiguous
		case c.Startup:
			settings = append(settings, curve)
		default:
			curves = append(curves, curve)
		}
	}
	slices.Reverse(settings)
	return append(curves, settings...), err
}

// PrintedMetrics returns the metrics that the attempt in a directory printed, whether or not a rule reads them, without its parameters.
func PrintedMetrics(attemptDir string, rules []sweeps.MetricRule, params sweeps.Params) map[string]sweeps.Summary {
	const maxBytes = 8 << 20
	files := map[string]*os.File{}
	for _, name := range []Stream{Stdout, Stderr} {
		f, err := os.Open(logFile(attemptDir, name))
		if err != nil {
			return nil
		}
		defer func() { _ = f.Close() }() // opened for reading
		files[string(name)] = f
	}
	curves, err := SurveyOutput(rules, func(stream string) io.Reader { return io.NewSectionReader(files[stream], 0, maxBytes) }, 0, nil)
	if err != nil {
		return nil // the metrics with a rule were read
	}
	printed := map[string]sweeps.Summary{}
	for _, c := range curves {
		if _, param := params.Get(c.Metric); !param && len(printed) < sweeps.MaxUnlisted {
			printed[c.Metric] = sweeps.Summarize(c.Points)
		}
	}
	return printed
}
