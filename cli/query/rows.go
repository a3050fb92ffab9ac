package query

import (
	"fmt"
	"io"
	"slices"

	"swath/results"
	"swath/results/analysis"
)

// MaxSparks is how many trials have their curves drawn beside them in a terminal: each has to be read.
const MaxSparks = 50

// RowWriter prints trials while they arrive.
type RowWriter struct {
	*batchWriter
	Runner  *Runner
	Out     io.Writer
	Format  results.Format
	Columns string
	Answer  *analysis.Conclusion // which orders the columns; nil for none
	Curve   string               // the metric whose curve is drawn beside its value; empty for none
	Of      *SweepSet
	Layout  results.Layout
	hints   []string
}

// begin chooses the columns, once the names are known. Later calls do nothing.
func (w *RowWriter) begin(fields results.Fields) (err error) {
	if w.batchWriter != nil {
		return nil
	}
	if w.Layout.Columns, err = results.ColumnsFor(w.Format, w.Columns, fields, results.ObjectiveOf(w.Of.Files...)); err != nil {
		return fmt.Errorf("--columns: %w", err)
	}
	if w.Answer != nil {
		w.Answer.Arrange(w.Layout.Columns)
	}
	w.Layout.Edits = fields.Edits()
	if w.Curve != "" {
		w.Layout.Columns = results.WithCurve(w.Layout.Columns, fields, w.Curve)
	}
	for _, c := range w.Layout.Columns {
		w.hints = append(w.hints, c.Hint())
	}
	w.batchWriter, err = newBatchWriter(w.Out, w.Format, w.Layout, results.ObjectivesOf(w.Of.Files...))
	return err
}

// show returns the columns to request from the coordinator.
func (w *RowWriter) show() string {
	if w.Curve != "" {
		return "*, " + results.CurveName(w.Curve)
	}
	return w.Columns
}

// end prints the hints of the question and of the columns, and ends the output.
func (w *RowWriter) end(hints []string) error {
	w.Runner.PrintHints(append(w.hints, hints...))
	return w.Close()
}

// PrintHints prints each hint once.
func (a *Runner) PrintHints(hints []string) {
	slices.Sort(hints)
	for _, h := range slices.Compact(hints) {
		if h != "" {
			a.Note("note: %s", h)
		}
	}
}
