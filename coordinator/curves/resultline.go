package curves

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/scrape/logmetrics"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Reading printed output is a guess, so users see the line of the value by which a trial is ranked.

// linePosition is twice the offset of a line in an attempt's output, plus the index of its stream.
type linePosition = int64

// locateLine returns where a line lies, or -1. Colors may keep its text from being found.
func (o *recordedOutput) locateLine(line sweeps.PrintedLine) linePosition {
	const document = 64 << 10 // a value of a JSON document is complete only at its last line
	i := slices.Index(outputStreams[:], line.Stream)
	if line.End < 1 || line.End > int64(len(o.text[i])) {
		return -1
	}
	from, at := max(line.End-document, 0), line.End-1
	before := o.text[i][from:line.End]
	n := bytes.LastIndex(before, []byte(strings.Trim(line.Text, "…")))
	if n < 0 {
		n = lastFieldOffset(before, line.Text)
	}
	if n >= 0 {
		at = from + int64(n)
	}
	if at >= o.gaps[i].offset {
		at += o.gaps[i].size
	}
	return 2*at + int64(i)
}

// lastFieldOffset returns the last offset of a document's field in some output, or -1. A survey quotes a field with its path, as in
// "scores.val: 0.8", whereas its line has only the last key.
func lastFieldOffset(output []byte, field string) int {
	path, value, isField := strings.Cut(field, ": ")
	last := -1
	for isField && last < 0 {
		for _, format := range []string{`"%s": %s`, `'%s': %s`, `"%s":%s`} {
			last = max(last, bytes.LastIndex(output, fmt.Appendf(nil, format, path, value)))
		}
		_, path, isField = strings.Cut(path, ".")
	}
	return last
}

// findValueLine returns the place of a value of the objective among the curves of a survey; -1 if the attempt has not printed it.
func findValueLine(found []sweeps.PrintedCurve, value float64, step int64) linePosition {
	place := linePosition(-1)
	for _, curve := range found {
		for _, line := range curve.Lines {
			if line.Value == value && (place < 0 || line.Step == step) {
				place = line.Place
			}
		}
	}
	return place
}

// hasPrintedResult reports whether the result of a sweep's trials is a printed value, or the mean of all of them.
func (v View) hasPrintedResult(sw *sweeps.Sweep) bool {
	name := v.file.Objective.Name
	from := v.c.metricSource(&sweeps.SweepStatus{Sweep: sw})
	hasLines := sw.IsPrinted() // an excerpt may lack the line, but only a printed objective has a unit
	if sw.Metric != "" || from.Values > 0 {
		hasLines = from.Line != "" && from.Logger == ""
	}
	isPrinted := hasLines && !sw.CountedLines.Reported && v.file.Trainer == ""
	return isPrinted && !v.file.IsDerived(name) && v.file.Aggregation(name).Last <= 1
}

// surveyFunc finds the metrics in an attempt's output, or in an excerpt of it. Long curves keep their values at a step.
type surveyFunc func(ref sweeps.AttemptRef, step int64) ([]sweeps.PrintedCurve, error)

// resultQuote is the line of a trial's result, with some lines on each side.
type resultQuote struct {
	lines       []string
	resultIndex int
	rule        string // as in [sweeps.BestLine]
}

// quoteResultLine quotes the line of a trial's selected value, or of the last value of its mean. There are no lines unless
// that line has the value. survey is for the attempts whose marks do not have its place.
func (v View) quoteResultLine(sw *sweeps.Sweep, t *sweeps.Trial, contextLines int, survey surveyFunc) (quote resultQuote, err error) {
	objective := v.file.Objective
	value, step := t.Metrics[objective.Name].Best(objective.Goal)
	var printer sweeps.AttemptRef
	marks := outputMarks{place: -1}
	for ref, err := range v.c.lineage(t.LatestAttempt()) {
		if err != nil || v.c.logs.IsShortened(ref.Sweep) {
			return quote, err
		}
		found, err := v.locateValue(ref, value, step, survey)
		if err != nil {
			return quote, err
		}
		if found.place < 0 {
			continue
		}
		printer, marks = ref, found
		if !v.file.Aggregation(objective.Name).UsesBestValue() { // of equal values the first is the best, so an earlier attempt may still have it
			break
		}
	}
	if marks.place < 0 {
		return quote, nil
	}
	quote.rule = v.describeBestValue(t.Metrics[objective.Name])
	if inputs := marks.meanInputs; (partialMean{}).plus(inputs...).mean() == value {
		quote.rule, value = describeMean(inputs), inputs[len(inputs)-1]
	}
	const window = 16 << 10
	offset := marks.place / 2
	stream := outputStreams[marks.place%2]
	from := max(offset-window, 0)
	text, err := v.c.logs.Read(printer, stream, from, 2*window)
	if err != nil || int64(len(text)) <= offset-from {
		return quote, err
	}
	sweeps.BlankTruncationNotes(text)
	quote.lines, quote.resultIndex = logmetrics.Quote(string(text), int(offset-from), contextLines, value, sw.Unit)
	return quote, nil
}

// describeBestValue says that a result is the best of a curve, if that is not its last value. A constraint may have ruled out better ones.
func (v View) describeBestValue(curve sweeps.Summary) string {
	if best, _ := curve.Best(v.file.Objective.Goal); best == curve.Last || len(v.file.MetricConstraints) > 0 {
		return ""
	}
	if v.file.Objective.Goal == sweeps.Maximize {
		return fmt.Sprintf("highest of %d values", curve.Count)
	}
	return fmt.Sprintf("lowest of %d values", curve.Count)
}

func describeMean(inputs []float64) string {
	const maxListed = 10
	var texts []string
	for _, value := range inputs {
		texts = append(texts, results.FormatNumber(value))
	}
	return fmt.Sprintf("mean of %s: %s", plural.Count(len(inputs), "value"), plural.JoinAtMost(texts, maxListed))
}

// locateValue returns marks that say where an attempt has printed a value of the objective, and of which values it is the mean.
func (v View) locateValue(ref sweeps.AttemptRef, value float64, step int64, survey surveyFunc) (outputMarks, error) {
	m, _, err := v.c.readMarks(ref)
	if err != nil || (m.hasResult && m.result == value) {
		return m, err
	}
	found, err := survey(ref, step)
	return outputMarks{place: findValueLine(found, value, step), meanInputs: curveOf(found, v.file.Objective.Name).MeanInputs}, err
}

// ExplainResult shows the printed lines around the value by which a trial is ranked.
func (c *Curves) ExplainResult(sw *sweeps.Sweep, file *spec.Spec, t *sweeps.Trial) ([]string, error) {
	v := View{c: c, file: file}
	if !v.hasPrintedResult(sw) || t.Metrics[file.Objective.Name].Count == 0 || t.Unranked != "" {
		return nil, nil
	}
	quote, err := v.quoteResultLine(sw, t, 3, v.surveyAttempt)
	if len(quote.lines) == 0 {
		return nil, err
	}
	value, _ := t.Metrics[file.Objective.Name].Best(file.Objective.Goal)
	shown := []string{fmt.Sprintf("its result, %s %s, was read from the marked line:", file.Objective.Name, results.FormatNumber(value))}
	for i, line := range quote.lines {
		if i == quote.resultIndex {
			shown = append(shown, "  > "+line)
		} else {
			shown = append(shown, "  | "+line)
		}
	}
	if quote.rule != "" {
		shown = append(shown, "that result is the "+quote.rule)
	}
	return shown, nil
}
