package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"swath/internal/csvtable"
	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// exportedHeader matches the start of a table that swath wrote, in which "0,1" is a string and no decimal number.
var exportedHeader = lazyregexp.New(`^trial,index,(state|metric),.*,(ended|time)\n`)

// hasDecimalCommas reports whether a spreadsheet has rewritten the numbers of an exported table.
func hasDecimalCommas(names []string, rows [][]string) bool {
	for i, name := range names {
		isSeriesValue := name == "value" && names[2] == "metric"
		isNumeric := isSeriesValue || name == "duration_s" || classifyByPrefix(name).role == roleBest
		if isNumeric && slices.ContainsFunc(rows, func(row []string) bool { return strings.Contains(row[i], ",") }) {
			return true
		}
	}
	return false
}

// fromCSV reads a CSV file. metrics are the columns that the user named with --metric.
func fromCSV(text string, maxRows int, metrics []string) (*table, error) {
	numeric := func(name string) bool {
		r := classifyByPrefix(name).role
		return r == roleMetric || r == roleBest || slices.ContainsFunc(metrics, func(m string) bool { return normalizeName(m) == normalizeName(name) || strings.HasSuffix(m, "="+name) })
	}
	options := csvtable.Options{Numeric: numeric, MaxRows: maxRows, Verbatim: exportedHeader().MatchString(text)}
	cells, err := csvtable.Read(text, options)
	if err == nil && options.Verbatim && hasDecimalCommas(cells.Names, cells.Rows) {
		options.Verbatim = false
		cells, err = csvtable.Read(text, options)
	}
	var rows csvtable.TooManyRowsError
	switch {
	case errors.As(err, &rows):
		return nil, checkRunCount(int64(rows))
	case err != nil:
		return nil, err
	case len(cells.Rows) == 0:
		return nil, errNoRuns
	}
	t := &table{lines: cells.Lines, warnings: cells.Warnings}
	for _, name := range cells.Names {
		t.names = append(t.names, sweeps.UnescapeColumnName(name))
	}
	for _, row := range cells.Rows {
		values := make([]any, len(row))
		for i, cell := range row {
			values[i] = parseCell(cell)
		}
		t.rows = append(t.rows, values)
	}
	if t.isChart() {
		return t.fromChart()
	}
	return t.expandDictColumns()
}

// expandDictColumns splits the columns config and summary if their cells are Python dicts. W&B's manual shows how to write
// such tables.
func (t *table) expandDictColumns() (*table, error) {
	isDictColumn := func(name string) bool { return normalizeName(name) == "config" || normalizeName(name) == "summary" }
	runs := make([]map[string]any, len(t.rows))
	hasDicts := false
	for i, row := range t.rows {
		runs[i] = map[string]any{}
		for j, cell := range row {
			text, ok := cell.(string)
			if !ok || !isDictColumn(t.names[j]) || !strings.HasPrefix(text, "{") {
				runs[i][t.names[j]] = cell
				continue
			}
			value, err := parsePythonValue(text)
			if err == nil {
				err = flatten(normalizeName(t.names[j]), value, runs[i])
			}
			if err != nil {
				return nil, fmt.Errorf("%s, column %s: %w", t.rowLocation(i), t.names[j], err)
			}
			hasDicts = true
		}
	}
	if !hasDicts {
		return t, nil
	}
	out := tableOf(runs)
	out.lines, out.warnings = t.lines, t.warnings
	return out, nil
}
