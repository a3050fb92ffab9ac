package results

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Format names a way of printing rows.
type Format string

// The formats.
const (
	Table    Format = "table"    // aligned and rounded, for display
	CSV      Format = "csv"      // RFC 4180, full precision
	JSON     Format = "json"     // one array
	JSONL    Format = "jsonl"    // one object a line
	Markdown Format = "markdown" // as the table, to paste
	LaTeX    Format = "latex"    // a table for a paper
)

// Formats lists all formats.
func Formats() []Format { return []Format{Table, CSV, JSON, JSONL, Markdown, LaTeX} }

// IsMachineReadable reports whether the format is for programs, which get the values as they were recorded.
func (f Format) IsMachineReadable() bool { return f == CSV || f == JSON || f == JSONL }

// ParseFormat returns the format that s names.
func ParseFormat(s string) (Format, error) {
	if slices.Contains(Formats(), Format(s)) {
		return Format(s), nil
	}
	var names []string
	for _, f := range Formats() {
		names = append(names, string(f))
	}
	hint := didYouMean(s, names)
	return "", invalidf("unknown format %q%s (known: %s)", s, hint, strings.Join(names, ", "))
}

// Layout says how rows are laid out.
type Layout struct {
	// Columns are the columns of table, csv, markdown and latex. For json and jsonl they
	// make flat objects of the columns; without any, an object is the full row.
	Columns []Column
	// MaxWidth limits the width of a table, for instance to the width of the terminal; 0 for no limit.
	MaxWidth int
	// Edits are the edits of the fields. With them, a full row has the version of the sweep's file that made the trial.
	Edits []int64
	// Empty is the sentence that is printed instead of a table without rows; there is a default.
	Empty string

	// Brief rounds computed parameters to few digits.
	Brief bool
	// Labels are used by markdown and latex.
	Labels spec.Labels

	omitHeader       bool // csv continues earlier output, and has no header
	omitDroppedNames bool // a table does not name the columns that do not fit
}

// Writer prints rows of one kind, one by one. It streams csv, json and jsonl. It buffers the others
// until Close, because alignment needs all rows.
type Writer[T any] struct {
	write func(*T) error
	close func() error
	row   T // the row that is being written, kept here to save an allocation
}

// Write prints a row.
func (w *Writer[T]) Write(row T) error {
	w.row = row
	if err := w.write(&w.row); err != nil {
		return fmt.Errorf("writing results: %w", err)
	}
	return nil
}

// Close ends the output. It does not close the underlying writer.
func (w *Writer[T]) Close() error {
	if err := w.close(); err != nil {
		return fmt.Errorf("writing results: %w", err)
	}
	return nil
}

// NewWriter returns a writer of trials to w.
func NewWriter(w io.Writer, format Format, layout Layout) (*Writer[Cursor], error) {
	s := rowSchema[Cursor]{
		cells: func(c *Cursor, cells []value) []value {
			for i := range layout.Columns {
				f := &layout.Columns[i].field
				v := f.get(*c)
				if f.key == (columns.Key{Name: columns.State}) && !format.IsMachineReadable() {
					v = textValue(c.stateCell())
				}
				cells = append(cells, v)
			}
			return cells
		},
		emptyText:  "no trials to show",
		omitHeader: layout.omitHeader,
	}
	for _, c := range layout.Columns {
		name := c.field.name
		if !format.IsMachineReadable() {
			name = c.heading()
		}
		cellStyle := c.field.style
		if _, isParam := c.ParamName(); cellStyle == styleParam && !isParam {
			cellStyle = styleNumber
		}
		s.headings = append(s.headings, heading{
			name: name, style: cellStyle, rank: c.rank, keepsLongText: c.isRequested, omitIfEmpty: (c.field.points != nil || c.field.isAnnotation) && !c.isRequested,
			isState: c.field.key == columns.Key{Name: columns.State},
		})
	}
	if len(layout.Columns) == 0 {
		s.object = func(c *Cursor, b []byte) []byte {
			r := c.Row()
			b = r.AppendJSON(b)
			if len(layout.Edits) > 0 {
				b = append(b[:len(b)-1], `,"version":`...) // into the object
				b = append(strconv.AppendInt(b, sweeps.VersionAt(r.Index, layout.Edits), 10), '}')
			}
			return b
		}
	}
	return newWriter(w, format, s, layout)
}

// WriteBatch prints the trials of a batch. objectives are those of the sweep's file, and now is as in Ask.
func WriteBatch(w *Writer[Cursor], objectives Objectives, b *columns.Batch, now time.Time) error {
	var err error
	readErr := EachRow(objectives, b, now, func(c Cursor) bool {
		err = w.Write(c)
		return err == nil
	})
	return errors.Join(err, readErr)
}

// FormatBatch returns what WriteBatch prints for a batch in csv or jsonl. The lines of several batches can be joined:
// only the first batch begins with csv's header.
func FormatBatch(format Format, layout Layout, objectives Objectives, b *columns.Batch, now time.Time, first bool) ([]byte, error) {
	layout.omitHeader = !first
	var text bytes.Buffer
	w, err := NewWriter(&text, format, layout)
	if err == nil {
		err = errors.Join(WriteBatch(w, objectives, b, now), w.Close())
	}
	return text.Bytes(), err
}

// Write prints the trials, in the order of the answer.
func (s *Selection) Write(w io.Writer, format Format, layout Layout) error {
	out, err := NewWriter(w, format, layout)
	if err != nil {
		return err
	}
	list := layout.Columns
	if len(list) == 0 {
		list = AllColumns(s.Fields)
	}
	err = s.gather(list, func(encoded []byte) error {
		b, err := columns.OpenBytes(encoded)
		if err == nil {
			err = WriteBatch(out, s.objectives, b, s.now)
		}
		return err
	})
	if err != nil {
		return err
	}
	return out.Close()
}

// WriteGroups prints groups of trials, with their parameters and aggregates as columns.
func WriteGroups(w io.Writer, format Format, t sweeps.TrialGroups, layout Layout) error {
	s := rowSchema[sweeps.TrialGroup]{
		cells: func(g *sweeps.TrialGroup, cells []value) []value {
			for _, name := range t.By {
				cells = append(cells, valueOf(g.By[name]))
			}
			for _, f := range g.Aggregates {
				v := floatValue(f)
				if v.isNaN() {
					v = value{}
				}
				cells = append(cells, v)
			}
			return cells
		},
		emptyText: "no trials to show",
	}
	for _, name := range t.By {
		s.headings = append(s.headings, heading{name: name, rank: rankObjective})
	}
	for _, name := range t.Aggregates {
		rank := rankParam
		if name == TrialCount { // it may be the only number of a group
			rank = rankObjective
		}
		s.headings = append(s.headings, heading{name: name, style: styleMetric, rank: rank})
	}
	out, err := newWriter(w, format, s, layout)
	if err != nil {
		return err
	}
	return out.writeAllAndClose(t.Groups)
}

func (w *Writer[T]) writeAllAndClose(rows []T) error {
	for i := range rows {
		if err := w.Write(rows[i]); err != nil {
			return err
		}
	}
	return w.Close()
}

// rowSchema is what a writer needs to know about the rows that it prints.
type rowSchema[T any] struct {
	headings   []heading
	cells      func(row *T, cells []value) []value
	object     func(row *T, b []byte) []byte // nil: an object of the cells
	emptyText  string
	omitHeader bool // the names of the columns were printed
}

// heading describes a column.
type heading struct {
	name          string
	style         style
	rank          int  // see tabular.Column
	isState       bool // it shows the state of trials
	keepsLongText bool // its texts are shortened only to make the table fit
	omitIfEmpty   bool // the column is left out if no row has a value
}

func newWriter[T any](w io.Writer, format Format, s rowSchema[T], layout Layout) (*Writer[T], error) {
	if layout.Empty != "" {
		s.emptyText = layout.Empty
	}
	buf := bufio.NewWriter(w)
	switch format {
	case JSON:
		return jsonWriter(buf, s, true), nil
	case JSONL:
		return jsonWriter(buf, s, false), nil
	case CSV:
		return csvWriter(buf, s), nil
	case Table, Markdown, LaTeX:
		g := &tableBuffer{headings: slices.Clone(s.headings), labels: layout.Labels, brief: layout.Brief}
		finish := func() error { return g.writeText(buf, layout, s.emptyText) }
		switch format {
		case Markdown:
			finish = func() error { return g.writeMarkdown(buf) }
		case LaTeX:
			finish = func() error { return g.writeLatex(buf) }
		}
		return &Writer[T]{
			write: func(row *T) error { g.addRow(s.cells(row, nil)); return nil },
			close: finish,
		}, nil
	}
	_, err := ParseFormat(string(format))
	return nil, err
}
