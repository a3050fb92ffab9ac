package exec

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"swath/scrape"
	"swath/scrape/logmetrics"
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
	curves, err := logmetrics.Survey(rules, func(stream string) io.Reader { return io.NewSectionReader(files[stream], 0, maxBytes) }, 0, nil)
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
