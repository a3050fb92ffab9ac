package query

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"swath/internal/plural"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
)

// MaxSparklines is the maximum number of trials that get a sparkline in a terminal. Each sparkline requires reading a
// series.
const MaxSparklines = 50

// RowWriter prints trials as they arrive. Set Summary and Curve before the first row.
type RowWriter struct {
	*batchWriter
	runner          *Runner
	out             io.Writer
	format          results.Format
	columns         string
	Summary         *analysis.Conclusion // which orders the columns; nil for none
	Curve           string               // the metric whose curve is drawn beside its value; empty for none
	RequiredColumns string               // columns that a default table must have, as in --columns
	// AllMetrics and DifferentConfig are as in [wire.Question].
	AllMetrics, DifferentConfig bool

	sweeps   *SweepSet
	question string // the filter and the sort order
	layout   results.Layout
	hints    []string
}

// NewRowWriter returns a writer of the trials of a set of sweeps. columns is the value of --columns.
func (a *Runner) NewRowWriter(out io.Writer, set *SweepSet, format results.Format, columns string, layout results.Layout) *RowWriter {
	return &RowWriter{runner: a, out: out, sweeps: set, format: format, columns: columns, layout: layout}
}

// initColumns chooses the columns, once the names are known. Later calls do nothing.
func (w *RowWriter) initColumns(fields results.Fields) (err error) {
	if w.batchWriter != nil {
		return nil
	}
	if w.layout.Columns, err = results.ColumnsFor(w.format, w.columns, fields, results.ObjectiveOf(w.sweeps.Files...)); err != nil {
		return fmt.Errorf("--columns: %w", err)
	}
	switch hasDefaultColumns := w.columns == "" && !w.format.IsMachineReadable(); {
	case hasDefaultColumns && w.AllMetrics:
		w.layout.Columns = results.WithAllMetrics(w.layout.Columns, fields)
	case hasDefaultColumns:
		var omitted []string
		w.layout.Columns, omitted = results.WithMainMetrics(w.layout.Columns, w.question, w.sweeps.Files...)
		w.hints = append(w.hints, OmittedMetricsNote(omitted))
	}
	if w.Summary != nil {
		w.Summary.SortParamColumns(w.layout.Columns)
	}
	w.layout.Edits = fields.Edits()
	if w.Curve != "" {
		w.layout.Columns = results.WithSparklineColumn(w.layout.Columns, fields, w.Curve)
	}
	w.layout.Columns = results.WithPinnedColumns(w.layout.Columns, fields, w.RequiredColumns)
	for _, c := range w.layout.Columns {
		w.hints = append(w.hints, c.Hint())
	}
	w.batchWriter, err = newBatchWriter(w.out, w.format, w.layout, results.ObjectivesOf(w.sweeps.Files...))
	return err
}

// OmittedMetricsNote names the metrics that --all-metrics would add; empty for none.
func OmittedMetricsNote(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "--all-metrics adds " + tabular.Clean(plural.JoinAtMost(names, 4))
}

// requestedColumns returns the columns to request from the coordinator.
func (w *RowWriter) requestedColumns() string {
	show := w.columns
	if w.Curve != "" {
		show = "*, " + results.CurveName(w.Curve)
	}
	if w.RequiredColumns != "" {
		show = cmp.Or(show, "*") + ", " + w.RequiredColumns
	}
	return show
}

// closeWithHints prints the hints of the question and of the columns, and ends the output.
func (w *RowWriter) closeWithHints(hints []string) error {
	w.runner.PrintHints(append(w.hints, hints...))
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
