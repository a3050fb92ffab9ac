package importer

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"swath/sweeps"
)

// fromCSV reads csv in the forms in which programs save it: separated by commas, semicolons, tabs or bars; with
// decimal commas where the comma does not separate; with a title above the names of the columns.
func fromCSV(text string) (*table, error) {
	text, separator := separatorOf(lineEnds.Replace(text))
	c := csv.NewReader(strings.NewReader(text))
	c.Comma, c.FieldsPerRecord = separator, -1
	t := &table{}
	var cells [][]string
	rows := 0
	for {
		row, err := c.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		line, _ := c.FieldPos(0)
		filled := 0
		for i := range row {
			if row[i] = strings.TrimSpace(row[i]); row[i] != "" {
				filled = i + 1
			}
		}
		switch {
		case filled == 0, t.names == nil && filled == 1: // an empty line, or a title
		case t.names == nil:
			for _, field := range row {
				t.names = append(t.names, sweeps.ColumnName(field))
			}
		case filled > len(t.names):
			return nil, fmt.Errorf("line %d has %d values for %d columns", line, filled, len(t.names))
		case rows >= sweeps.MaxImported: // the rest is only counted
			rows++
			cells, t.lines, c.ReuseRecord = nil, nil, true
		default:
			rows++
			cells = append(cells, append(row, make([]string, len(t.names))...)[:len(t.names)])
			t.lines = append(t.lines, line)
		}
	}
	switch {
	case t.names == nil:
		return nil, errNoTable
	case rows > sweeps.MaxImported:
		return nil, tooMany(int64(rows))
	case len(cells) == 0:
		return nil, errNoRuns
	}
	seen := map[string]bool{}
	for _, name := range t.names {
		if name != "" && seen[name] {
			return nil, fmt.Errorf("two columns are named %s: rename one", name)
		}
		seen[name] = true
	}
	if separator != ',' {
		if err := t.point(cells); err != nil {
			return nil, err
		}
	}
	for _, row := range cells {
		values := make([]any, len(row))
		for i, cell := range row {
			values[i] = typed(cell)
		}
		t.rows = append(t.rows, values)
	}
	return t.unfold()
}

// lineEnds converts the line ends of Windows, and of old programs for the Mac, to \n.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// separatorOf returns the character that separates the columns: the first lines all have the same number of it.
// Excel may name the character in a first line such as sep=; and rest is the text without this line.
func separatorOf(text string) (rest string, separator rune) {
	if line, after, ok := strings.Cut(text, "\n"); ok && strings.HasPrefix(line, "sep=") && len(strings.TrimSpace(line)) == 5 {
		return after, rune(line[4])
	}
	separator, alike, most := ',', 0, 0
	sample := text[:min(len(text), 1<<20)] + "\n"
	for _, s := range ",;\t|" {
		quoted, n, before, run, lines := false, 0, 0, 0, 0
		for _, r := range sample {
			switch {
			case r == '"':
				quoted = !quoted
			case r == s && !quoted:
				n++
			case r == '\n' && !quoted:
				if n != before {
					run = 0
				}
				run++
				if n > 0 && (run > alike || run == alike && n > most) {
					separator, alike, most = s, run, n
				}
				before, n, lines = n, 0, lines+1
			}
			if lines == 20 {
				break
			}
		}
	}
	return text, separator
}

var (
	decimalComma = regexp.MustCompile(`^[-+]?\d*,\d+([eE][-+]?\d+)?$`)
	decimalPoint = regexp.MustCompile(`^[-+]?\d*\.\d+([eE][-+]?\d+)?$`)
	thousands    = regexp.MustCompile(`^[-+]?[1-9]\d{0,2},\d{3}$`)
	pointed      = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}(\.\d{3})+(,\d+)?$`)
)

// point replaces decimal commas by decimal points. 1,234 has a decimal comma only if other numbers of the table
// do, and none has a decimal point. Beside decimal commas, 10.000 is ten thousand.
func (t *table) point(cells [][]string) error {
	commas, points, grouped, unclear, where := false, false, false, "", 0
	for i, row := range cells {
		for _, cell := range row {
			switch {
			case pointed.MatchString(cell):
				grouped = true
			case decimalPoint.MatchString(cell):
				points = true
			case thousands.MatchString(cell):
				unclear, where = cell, i
			case decimalComma.MatchString(cell):
				commas = true
			}
		}
	}
	grouped = grouped && commas && !points // otherwise the point is a decimal point
	if unclear != "" && (points || !commas) {
		return fmt.Errorf("%s has %s, which may mean a thousand or a fraction: write numbers with a decimal point, and without thousands separators", t.where(where), unclear)
	}
	for _, row := range cells {
		for i, cell := range row {
			if grouped && pointed.MatchString(cell) {
				cell = strings.ReplaceAll(cell, ".", "")
				row[i] = cell
			}
			if decimalComma.MatchString(cell) {
				row[i] = strings.Replace(cell, ",", ".", 1)
			}
		}
	}
	return nil
}

// unfold splits the columns config and summary if their cells are Python dicts. W&B's manual shows how to write
// such tables.
func (t *table) unfold() (*table, error) {
	folded := func(name string) bool { return spelled(name) == "config" || spelled(name) == "summary" }
	runs, some := make([]map[string]any, len(t.rows)), false
	for i, row := range t.rows {
		runs[i] = map[string]any{}
		for j, cell := range row {
			text, ok := cell.(string)
			if !ok || !folded(t.names[j]) || !strings.HasPrefix(text, "{") {
				runs[i][t.names[j]] = cell
				continue
			}
			value, err := pythonValue(text)
			if err == nil {
				err = flatten(spelled(t.names[j]), value, runs[i])
			}
			if err != nil {
				return nil, fmt.Errorf("%s, column %s: %w", t.where(i), t.names[j], err)
			}
			some = true
		}
	}
	if !some {
		return t, nil
	}
	out := tableOf(runs)
	out.lines = t.lines
	return out, nil
}
