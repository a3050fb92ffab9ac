package csvtable

import (
	"fmt"
	"strings"

	"swath/internal/lazyregexp"
)

// A comma between digits may be a decimal comma (0,5), a thousands separator (10,000) or part of a list (64,128), and a point may be
// a thousands separator (10.000). The other numbers of the column and of the table decide. If they cannot, the user is told.

var (
	decimalComma = lazyregexp.New(`^[-+]?\d*,\d+([eE][-+]?\d+)?$`)
	decimalPoint = lazyregexp.New(`^[-+]?\d*\.\d+([eE][-+]?\d+)?$`)
	commaGroups  = lazyregexp.New(`^[-+]?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`)
	pointGroups  = lazyregexp.New(`^[-+]?[1-9]\d{0,2}(\.\d{3})+(,\d+)?$`)
	spaceGroups  = lazyregexp.New(`^[-+]?[1-9]\d{0,2}([\x{a0}\x{202f}’']\d{3})+([.,]\d+)?$`)
	// notAList matches what a list of integers cannot have: a leading zero, an exponent or a decimal point.
	notAList = lazyregexp.New(`,0\d|\d[eE]|\.`)
	// belowOne matches 0,25, which is far more often a fraction than a list. 0,1 may well be a list of GPUs.
	belowOne = lazyregexp.New(`^[-+]?0,\d\d`)

	withoutSpaces = strings.NewReplacer("\u00a0", "", "\u202f", "", "’", "", "'", "")
)

// notationEvidence is what the cells of a column show about its notation.
type notationEvidence struct {
	points   bool // a number has a decimal point
	commas   bool // a cell could have a decimal comma, and cannot have a thousands separator
	numeric  bool // the commas are part of numbers
	fraction bool // a cell matches belowOne
	lists    bool // a cell with a comma is no number in any notation
}

// cutPercent splits a cell into its number and its percent sign.
func cutPercent(cell string) (digits, suffix string) {
	if rest, is := strings.CutSuffix(cell, "%"); is {
		return strings.TrimSpace(rest), "%"
	}
	return cell, ""
}

// mayBeNumber is a cheap test that spares most cells the regular expressions.
func mayBeNumber(cell string) bool {
	return cell != "" && strings.ContainsRune("+-.,0123456789", rune(cell[0]))
}

// toASCII maps the minus sign and full-width characters to ASCII.
func toASCII(r rune) rune {
	switch {
	case r == '\u2212':
		return '-'
	case r >= '！' && r <= '～':
		return r - '！' + '!'
	}
	return r
}

// examineNotation collects the evidence of a column. It also rewrites the notations that have only one meaning.
func (t *Table) examineNotation(column int) (e notationEvidence) {
	for _, row := range t.Rows {
		if narrow := strings.Map(toASCII, row[column]); narrow != row[column] && (isNumber(narrow) || decimalComma().MatchString(narrow)) {
			row[column] = narrow
		}
		if !mayBeNumber(row[column]) {
			continue
		}
		if strings.ContainsAny(row[column], "\u00a0\u202f’'") && spaceGroups().MatchString(row[column]) {
			row[column] = withoutSpaces.Replace(row[column])
		}
		switch cell, percent := cutPercent(row[column]); {
		case !strings.Contains(cell, ","):
			e.points = e.points || (decimalPoint().MatchString(cell) && !pointGroups().MatchString(cell))
		case commaGroups().MatchString(cell):
			e.numeric = e.numeric || notAList().MatchString(cell)
			e.points = e.points || strings.Contains(cell, ".")
		case decimalComma().MatchString(cell), pointGroups().MatchString(cell):
			e.commas = true
			e.numeric = e.numeric || percent != "" || notAList().MatchString(cell)
			e.fraction = e.fraction || belowOne().MatchString(cell)
		default:
			e.lists = true
		}
	}
	return e
}

// normalizeNumbers rewrites numbers with a decimal point and without thousands separators.
func (t *Table) normalizeNumbers(delimiter rune, numeric func(name string) bool) error {
	columns := make([]notationEvidence, len(t.Names))
	points, commas := false, false // the table's notation
	for i, name := range t.Names {
		e := t.examineNotation(i)
		// Spreadsheets separate by semicolons only where the comma is the decimal mark.
		mustBeNumeric := delimiter == ';' || (numeric != nil && numeric(name))
		looksNumeric := !e.lists && (e.numeric || e.points)
		e.numeric = mustBeNumeric || looksNumeric
		columns[i] = e
		points = points || e.points
	}
	for _, e := range columns {
		hasFractions := e.fraction && !e.lists && !points
		if e.commas && (e.numeric || hasFractions) {
			commas = true
		}
	}
	for i, e := range columns {
		e.numeric = e.numeric || (commas && !points && !e.lists)
		if err := t.normalizeColumn(i, e, points, commas); err != nil {
			return err
		}
	}
	return nil
}

// normalizeColumn rewrites one column. points and commas say which decimal marks the table certainly has.
func (t *Table) normalizeColumn(column int, e notationEvidence, points, commas bool) error {
	warned := false
	for i, row := range t.Rows {
		if text, escaped := strings.CutPrefix(row[column], "'"); escaped && (decimalComma().MatchString(text) || commaGroups().MatchString(text)) {
			row[column] = text
			continue
		}
		cell, percent := cutPercent(row[column])
		if !mayBeNumber(cell) || (!commas && !strings.Contains(cell, ",")) {
			continue
		}
		grouped := commaGroups().MatchString(cell)
		decimal := decimalComma().MatchString(cell)
		asInteger, asFraction := strings.ReplaceAll(cell, ",", ""), strings.Replace(cell, ",", ".", 1)
		switch {
		case pointGroups().MatchString(cell) && ((commas && !points) || strings.Contains(cell, ",")): // 10.000 or 1.234,5
			cell = strings.Replace(strings.ReplaceAll(cell, ".", ""), ",", ".", 1)
		case !grouped && !decimal:
			continue
		case !e.numeric:
			if !warned && !e.lists && (grouped || !points) {
				warned = true
				suggestion := asFraction
				if grouped {
					suggestion = asInteger
				}
				t.warn("line %d has %q in column %q, which is read as a string\nhint: write %s for a number, or '%s to keep the string without this warning",
					t.Lines[i], cell, t.Names[column], suggestion, cell)
			}
			continue
		case !grouped, decimal && commas && !points: // 0,5
			cell = asFraction
		case !decimal, points && !commas: // 10,000
			cell = asInteger
		default:
			return fmt.Errorf("line %d has %q, in which the comma may be a thousands separator or a decimal comma\nhint: write %s or %s",
				t.Lines[i], cell, asInteger, asFraction)
		}
		row[column] = cell + percent
	}
	return nil
}
