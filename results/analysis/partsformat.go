package analysis

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// A PartsTable has two layouts. The long one has a row for each part. The matrix has a row for each method (a value of the compared
// parameters) and a column for each problem (a value of the separate parameters), and shows verdicts and caveats as marks.

// The marks in the cells of a matrix.
const (
	bestMark      = "*"
	undecidedMark = "~"
	emptyCell     = "-"
)

const notesHead = "notes"

var (
	caveatKinds = []CaveatKind{CaveatEdge, CaveatUnequal, CaveatImproving, CaveatMissing}
	caveatMarks = map[CaveatKind]string{CaveatEdge: "†", CaveatUnequal: "‡", CaveatImproving: "§", CaveatMissing: "¶"}
	markMeaning = map[string]string{
		bestMark: "best", undecidedMark: "not significantly worse", "†": "best value at the edge of its range", "‡": "tuned less", "§": "still improving",
		"¶": "results are missing",
	}
)

// isBestOrContender reports whether a paper would print the row in bold: it is the best, or its known interval includes the best.
func (r *PartRow) isBestOrContender() bool {
	return r.Verdict == PartBest || (r.Verdict == PartUndecided && isFinite(float64(r.DifferenceCI)))
}

// marks returns the marks of a row's cell in a matrix. With bold type, the verdict needs none.
func (r *PartRow) marks(bold bool) (marks string) {
	switch {
	case bold: // the type shows the verdict
	case r.Verdict == PartBest:
		marks = bestMark
	case r.isBestOrContender():
		marks = undecidedMark
	}
	for _, kind := range caveatKinds {
		if r.caveatTexts(kind) != nil {
			marks += caveatMarks[kind]
		}
	}
	return marks
}

// columns returns the columns of the table. The cells are clean text.
func (t *PartsTable) columns(bold, matrix bool) []results.TextColumn {
	if matrix {
		return t.matrixColumns(bold)
	}
	var columns []results.TextColumn
	add := func(column tabular.Column, cell func(i int, r *PartRow) string) {
		for i := range t.Rows {
			column.Cells = append(column.Cells, tabular.Clean(cell(i, &t.Rows[i])))
		}
		column.Head = tabular.Clean(column.Head)
		if strings.Join(column.Cells, "") != "" {
			columns = append(columns, results.TextColumn{Column: column})
		}
	}
	var means []string
	var differences []string
	for _, rows := range t.rowsByProblem() { // problems may have different scales
		means = append(means, formatRowMeans(rows)...)
		differences = append(differences, formatColumn(rows, results.FormatDifferences, func(r PartRow) (NullFloat, NullFloat) { return r.Difference, r.DifferenceCI })...)
	}
	add(tabular.Column{Head: t.displayNames(t.SeparateParams)}, func(_ int, r *PartRow) string { return r.Problem })
	add(tabular.Column{Head: t.displayNames(t.ComparedParams)}, func(_ int, r *PartRow) string { return r.Method })
	head := "tuned " + t.metric
	if t.isOtherMetric {
		head = t.metric
	}
	add(tabular.Column{Head: head, Right: true, NeverShorten: true}, func(i int, _ *PartRow) string { return means[i] })
	for _, r := range t.Rows {
		last := &columns[len(columns)-1]
		last.Bold = append(last.Bold, r.isBestOrContender())
	}
	add(tabular.Column{Head: "difference", Right: true, NeverShorten: true}, func(i int, _ *PartRow) string { return differences[i] })
	add(tabular.Column{Head: "configuration", Rank: 1}, func(_ int, r *PartRow) string { return r.Configuration })
	add(tabular.Column{Head: "trial", Right: true, NeverShorten: true, Rank: 3}, func(_ int, r *PartRow) string {
		if r.BestTrial == nil {
			return ""
		}
		return strconv.FormatInt(*r.BestTrial, 10)
	})
	add(tabular.Column{Head: "tried", Right: true, NeverShorten: true, Rank: 2}, func(_ int, r *PartRow) string { return strconv.Itoa(r.Configurations) })
	add(tabular.Column{Head: notesHead}, func(_ int, r *PartRow) string {
		var notes []string
		for _, c := range r.Caveats {
			notes = append(notes, c.Text)
		}
		return strings.Join(slices.Concat(r.Notes, notes), "; ")
	})
	return columns
}

func (t *PartsTable) displayNames(names []string) string {
	return t.labels.OfList(strings.Join(names, ", "))
}

// rowsByProblem groups the rows by their values of the separate parameters.
func (t *PartsTable) rowsByProblem() [][]PartRow {
	return groupBy(t.Rows, func(r PartRow) string { return paramValuesKey(r.Values, t.SeparateParams...) })
}

// matrixColumns has a row for each method, and a column for each problem.
func (t *PartsTable) matrixColumns(bold bool) []results.TextColumn {
	key := func(r PartRow) string { return paramValuesKey(r.Values, t.ComparedParams...) }
	methods := groupBy(t.Rows, key)
	slices.SortFunc(methods, func(a, b []PartRow) int { return compareParams(a[0].Values, b[0].Values, t.ComparedParams) })
	columns := []results.TextColumn{{Column: tabular.Column{Head: tabular.Clean(t.displayNames(t.ComparedParams))}}}
	for _, rows := range methods {
		columns[0].Cells = append(columns[0].Cells, rows[0].Method)
	}
	for _, rows := range t.rowsByProblem() {
		column := results.TextColumn{Column: tabular.Column{Head: rows[0].Problem, Right: true, NeverShorten: true}}
		means := formatRowMeans(rows)
		if t.unit != "" {
			column.Head += " (" + tabular.Clean(t.unit) + ")"
		}
		for _, method := range methods {
			cell := emptyCell
			marks := ""
			leads := false
			at := slices.IndexFunc(rows, func(r PartRow) bool { return key(r) == key(method[0]) })
			if at >= 0 && isFinite(float64(rows[at].Mean)) && rows[at].Verdict != PartInfeasible {
				cell = means[at]
				marks = rows[at].marks(bold)
				leads = rows[at].isBestOrContender()
			}
			column.Cells = append(column.Cells, cell)
			column.Marks = append(column.Marks, marks)
			column.Bold = append(column.Bold, leads)
		}
		columns = append(columns, column)
	}
	return columns
}

// legend returns the caption, and the meaning of the marks that occur.
func (t *PartsTable) legend(columns []results.TextColumn, bold bool) []string {
	var used string
	for _, c := range columns {
		used += strings.Join(c.Marks, "")
	}
	var each []string
	if bold && len(t.ComparedParams) > 0 {
		each = append(each, "bold: best, or not significantly worse")
		if !slices.ContainsFunc(t.Rows, func(r PartRow) bool { return isFinite(float64(r.DifferenceCI)) }) {
			each[0] = "bold: best"
		}
	}
	for _, mark := range []string{bestMark, undecidedMark, "†", "‡", "§", "¶"} {
		if strings.Contains(used, mark) {
			each = append(each, mark+" "+markMeaning[mark])
		}
	}
	if slices.ContainsFunc(columns, func(c results.TextColumn) bool { return c.Right && slices.Contains(c.Cells, emptyCell) }) {
		meaning := " no result"
		if t.hasInfeasible() {
			meaning += " that meets the metric constraints"
		}
		each = append(each, emptyCell+meaning)
	}
	if each == nil {
		return []string{t.Caption}
	}
	return []string{t.Caption, strings.Join(each, "; ")}
}

// Lines returns the table for a terminal, at most width cells wide unless width is 0. A matrix that is too wide continues below,
// and notes that do not fit follow the table.
func (t *PartsTable) Lines(width int) []string { return t.lines(width, t.isMatrix()) }

// briefLines is like [PartsTable.Lines] for the end of a sweep. It has only the leading rows, and names a command for the rest. It has no
// notes about caveats, because the summary's notes follow it.
func (t *PartsTable) briefLines(width int, command string) []string {
	lineKey := func(r PartRow) string { return paramValuesKey(r.Values, t.SeparateParams...) }
	if len(t.ComparedParams) > 0 {
		lineKey = func(r PartRow) string { return paramValuesKey(r.Values, t.ComparedParams...) }
	}
	var order []string // the winners of all problems come first
	for place, problems := 0, t.rowsByProblem(); len(problems) > 0; place++ {
		problems = slices.DeleteFunc(problems, func(rows []PartRow) bool { return place >= len(rows) })
		for _, rows := range problems {
			if key := lineKey(rows[place]); !slices.Contains(order, key) {
				order = append(order, key)
			}
		}
	}
	short := *t
	shown := order[:min(len(order), maxRows)]
	short.Rows = slices.DeleteFunc(slices.Clone(t.Rows), func(r PartRow) bool { return !slices.Contains(shown, lineKey(r)) })
	if !t.isMatrix() {
		for i := range short.Rows {
			short.Rows[i].Caveats = nil
		}
	}
	var rest []string
	if more := len(order) - len(shown); more > 0 {
		rest = []string{strings.TrimSuffix(fmt.Sprintf("... and %d more: %s", more, command), ": ")}
	}
	return short.lines(width, t.isMatrix(), rest...)
}

// lines formats the table. The lines in rest follow its rows.
func (t *PartsTable) lines(width int, matrix bool, rest ...string) (lines []string) {
	all := t.columns(false, matrix)
	columns := make([]tabular.Column, len(all))
	for i, c := range all {
		columns[i] = c.ForTerminal()
	}
	var notes []string
	if last := len(columns) - 1; !matrix && width > 0 && columns[last].Head == notesHead && tabular.Width(widestLine(columns[0], columns[1:])) > width {
		for i, text := range columns[last].Cells { // the table would shorten them
			if text != "" {
				notes = append(notes, tabular.Clean(t.Rows[i].Label)+": "+text)
			}
		}
		columns = columns[:last]
	}

	// Each block repeats the first column, and has as many of the others as fit.
	for from := 1; from < len(columns); {
		to := len(columns)
		for matrix && width > 0 && to > from+1 && tabular.Width(widestLine(columns[0], columns[from:to])) > width {
			to--
		}
		block, _ := tabular.Lines(slices.Concat(columns[:1], columns[from:to]), width)
		if from > 1 {
			lines = append(lines, "")
		}
		lines = append(lines, block...)
		from = to
	}
	for _, text := range slices.Concat(rest, notes, t.legend(all, false)) {
		lines = append(lines, tabular.Wrap(text, width)...)
	}
	return lines
}

// widestLine returns a line as wide as a table of the columns.
func widestLine(first tabular.Column, others []tabular.Column) string {
	lines, _ := tabular.Lines(append([]tabular.Column{first}, others...), 0)
	return slices.MaxFunc(lines, func(a, b string) int { return tabular.Width(a) - tabular.Width(b) })
}

// Cells returns the table as plain text for a document, and a paragraph that explains it.
func (t *PartsTable) Cells() (head []string, right []bool, rows [][]string, legend string) {
	columns := t.columns(false, t.isMatrix())
	rows = make([][]string, len(columns[0].Cells))
	for _, c := range columns {
		head = append(head, c.Head)
		right = append(right, c.Right)
		for i, cell := range c.ForTerminal().Cells {
			rows[i] = append(rows[i], strings.TrimSpace(cell))
		}
	}
	return head, right, rows, strings.Join(t.legend(columns, false), " ")
}

// Write prints the table in a format. With long, a table of methods and problems has a row for each combination, as the formats for
// programs always do.
func (t *PartsTable) Write(w io.Writer, format results.Format, long bool, width int) error {
	matrix := t.isMatrix() && !long
	switch {
	case format.IsMachineReadable():
		return t.writeMachineReadable(w, format)
	case format == results.Table:
		_, err := fmt.Fprintln(w, strings.Join(t.lines(width, matrix), "\n"))
		return err
	}
	columns := t.columns(true, matrix)
	return results.WriteTextTable(w, format, columns, strings.Join(t.legend(columns, true), " "))
}

func (t *PartsTable) writeMachineReadable(w io.Writer, format results.Format) error {
	names := slices.Concat(t.SeparateParams, t.ComparedParams)
	own := []string{"mean", "ci", "fresh", "difference", "difference_ci", "verdict", "best_trial", "configurations", "configuration", "caveats", "notes"}
	var headings []results.Heading
	for i, name := range slices.Concat(names, own) {
		if i < len(names) && slices.Contains(own, name) {
			name = "params." + name
		}
		headings = append(headings, results.Heading{Name: name})
	}
	number := func(v NullFloat) any {
		if !isFinite(float64(v)) {
			return nil
		}
		return float64(v)
	}
	rows := make([][]any, len(t.Rows))
	for i, r := range t.Rows {
		for _, name := range names {
			rows[i] = append(rows[i], r.Values[name])
		}
		var trial any
		if r.BestTrial != nil {
			trial = *r.BestTrial
		}
		var caveats []string
		for _, c := range r.Caveats {
			caveats = append(caveats, c.Text)
		}
		rows[i] = append(rows[i], number(r.Mean), number(r.CI), r.Fresh, number(r.Difference), number(r.DifferenceCI), textOrNil(string(r.Verdict)),
			trial, int64(r.Configurations), r.exactConfiguration(), textOrNil(strings.Join(caveats, "; ")), textOrNil(strings.Join(r.Notes, "; ")))
	}
	return results.WriteTable(w, format, headings, rows, results.Layout{})
}

// exactConfiguration is like the field Configuration, but neither rounds nor shortens a value.
func (r *PartRow) exactConfiguration() string {
	var pairs []string
	for _, name := range r.tunedParams {
		if v, has := r.Params.Get(name); has {
			pairs = append(pairs, name+"="+sweeps.FormatValue(v))
		}
	}
	return strings.Join(pairs, ", ")
}
