package results

import (
	"bufio"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// missingCell is what a table shows for a missing value.
const missingCell = "-"

// maxTextWidth limits the width of texts in a column, unless the user named the column.
const maxTextWidth = 40

// Heading describes a column for [WriteTable].
type Heading struct {
	Name string
	// Rank decides which columns a table drops if it is too wide: the highest rank first, and never rank 0.
	Rank int
	// Metric gives all numbers of the column the same number of decimals.
	Metric bool
	// Verbatim strings are never truncated, and Long strings only if the table is too wide. Other strings have a maximum width.
	Verbatim, Long bool
}

// WriteTable prints rows that are not trials. Each row has one value for each heading, of a type that a parameter can have; nil is a missing value.
func WriteTable(w io.Writer, format Format, headings []Heading, rows [][]any, layout Layout) error {
	s := rowSchema[[]any]{cells: func(row *[]any, cells []value) []value {
		for _, v := range *row {
			cells = append(cells, valueOf(v))
		}
		return cells
	}}
	for _, h := range headings {
		column := heading{name: h.Name, rank: h.Rank, keepsLongText: h.Long}
		switch {
		case h.Metric:
			column.style = styleMetric
		case h.Verbatim:
			column.style = styleID
		}
		s.headings = append(s.headings, column)
	}
	out, err := newWriter(w, format, s, layout)
	if err != nil {
		return err
	}
	return out.writeAllAndClose(rows)
}

// tableBuffer collects the cells of a table, to align them when all are known.
type tableBuffer struct {
	headings []heading
	rows     [][]value
	labels   spec.Labels
	brief    bool // see Layout
}

// applyLabels gives the columns their labels, and their numbers the units of these.
func (g *tableBuffer) applyLabels() {
	for i := range g.headings {
		h := &g.headings[i]
		from := strings.LastIndex(h.name, "(") + 1 // as in mean(best.acc)
		name := strings.TrimSuffix(h.name[from:], ")")
		text, factor := g.labels.Of(name)
		h.name = h.name[:from] + text + h.name[from+len(name):]
		if factor == 1 || strings.HasSuffix(h.name[:from], "count(") || strings.HasSuffix(h.name[:from], LeadingPrefix) {
			continue
		}
		for _, row := range g.rows {
			if row[i].kind.isNumber() {
				row[i] = floatValue(row[i].float() * factor)
			}
		}
	}
}

func (g *tableBuffer) addRow(cells []value) { g.rows = append(g.rows, cells) }

// formatColumns renders the cells.
func (g *tableBuffer) formatColumns() []tabular.Column {
	columns := make([]tabular.Column, 0, len(g.headings))
	values := make([]value, len(g.rows))
	for i, h := range g.headings {
		for j, row := range g.rows {
			values[j] = row[i]
		}
		isEmpty := !slices.ContainsFunc(values, func(v value) bool { return v.kind != missing && v.plainText() != "" })
		if h.omitIfEmpty && isEmpty {
			continue
		}
		c := tabular.Column{Head: tabular.Clean(h.name), Cells: formatCells(values, h), Right: isNumericColumn(values), Rank: h.rank}
		// A parameter on which the best trials agree is a finding, so it keeps its rank.
		isConstant := h.rank > rankParam && h.style != styleParam && len(slices.Compact(slices.Clone(c.Cells))) == 1
		if h.rank != rankObjective && (isEmpty || isConstant) {
			c.Rank += rankUninformative
		}
		if g.brief && c.Right && h.style == styleParam {
			roundParamCells(c.Cells, values)
		}
		c.NeverShorten = c.Right || h.style == styleID
		if h.isState && slices.ContainsFunc(values, func(v value) bool { return v.str != string(sweeps.TrialFinished) }) {
			c.Rank, c.NeverShorten = 0, true // without it, the value of a failed or pruned trial looks like a result
		}
		if h.name == violationsColumn && h.rank == rankState && !isEmpty {
			c.Rank = 0 // without it, an infeasible trial looks like a misplaced winner
		}
		columns = append(columns, c)
	}
	return columns
}

// isNumericColumn reports whether a column has numbers only.
func isNumericColumn(values []value) bool {
	some := false
	for _, v := range values {
		if v.kind != missing && !v.kind.isNumber() {
			return false
		}
		some = some || v.kind != missing
	}
	return some
}

// formatCells formats the values of a column for display.
func formatCells(values []value, h heading) []string {
	places := -1
	if h.style == styleMetric {
		places = columnDecimals(values)
	}
	var params []string
	if h.style == styleParam {
		params = formatParamNumbers(values)
	}
	cells := make([]string, len(values))
	mayShorten := false
	for i, v := range values {
		switch {
		case v.kind == missing:
			cells[i] = missingCell
		case v.kind.isNumber() && h.style == styleDuration:
			cells[i] = formatSeconds(v.float())
		case v.kind == float && params != nil && isFinite(v.float()):
			cells[i] = params[i]
		case v.kind == float:
			cells[i] = formatFixed(v.float(), places)
		case h.keepsLongText || h.style == styleID:
			cells[i] = tabular.Clean(v.plainText())
		default:
			cells[i] = tabular.Clean(v.plainText())
			mayShorten = true
		}
	}
	if mayShorten {
		return tabular.ShortenAll(cells, maxTextWidth)
	}
	return cells
}

// formatParamNumbers formats the finite numbers in a column of a parameter.
func formatParamNumbers(values []value) []string {
	numbers := make([]any, len(values))
	for i, v := range values {
		if v.kind.isNumber() && isFinite(v.float()) {
			numbers[i] = v.float()
		}
	}
	return sweeps.ValueTexts(numbers)
}

// roundParamCells rewrites a numeric column of a parameter whose cells are rounded anyway. They get one format, with three significant
// digits for the largest number, at least two for the smallest, and more if different numbers would look alike.
func roundParamCells(cells []string, values []value) {
	largest := 0.0
	smallest := math.Inf(1)
	isRounded := false
	for i, v := range values {
		if v.kind.isNumber() && isFinite(v.float()) && v.float() != 0 {
			shown, _ := strconv.ParseFloat(cells[i], 64) // it was a number
			largest = max(largest, math.Abs(shown))
			smallest = min(smallest, math.Abs(shown))
			isRounded = isRounded || shown != v.float()
		}
	}
	if !isRounded {
		return
	}
	const maxPlaces = 7
	places := int(max(0, 2-math.Floor(math.Log10(largest)), 1-math.Floor(math.Log10(smallest))))
	for places <= maxPlaces && !areDistinctAtDecimals(values, places) {
		places++
	}
	for i, v := range values {
		if v.kind.isNumber() && places <= maxPlaces {
			cells[i] = formatFixed(v.float(), places)
		}
	}
}

// writeText prints the grid aligned, within the layout's width.
func (g *tableBuffer) writeText(w *bufio.Writer, layout Layout, empty string) error {
	if len(g.rows) == 0 {
		if _, err := w.WriteString(empty + "\n"); err != nil {
			return err
		}
		return w.Flush()
	}
	columns := g.formatColumns()
	if slices.ContainsFunc(g.headings, func(h heading) bool { return strings.Contains(h.name, LeadingPrefix) }) { // else the user chose the columns
		columns = g.columnsWithUncertainties(markup{escape: tabular.Clean, number: "%s", plusMinus: " ± ", bold: "%s", headingSuffixes: uncertaintySuffixes})
	}
	write := tabular.Write
	if layout.omitDroppedNames {
		write = tabular.WriteFitting
	}
	if err := write(w, columns, layout.MaxWidth); err != nil {
		return err
	}
	return w.Flush()
}
