package csvtable

import (
	"math"
	"slices"
	"strings"
)

// Tables that are kept by hand have rows that are not data: a mean below the runs, units below the header, a footnote. "mean" and
// "max" are also values of hyperparameters such as pooling, so a label alone never makes a row a summary.

// statistic is what a summary row computes.
type statistic int

const (
	other statistic = iota + 1
	mean
	sum
	extreme // one of the column's values
)

// summaryLabels are in lower case.
var summaryLabels = map[string]statistic{
	"mean": mean, "average": mean, "avg": mean, "ø": mean, "mittelwert": mean, "durchschnitt": mean, "moyenne": mean, "promedio": mean,
	"media": mean, "média": mean, "среднее": mean, "平均": mean, "平均值": mean,
	"sum": sum, "total": sum, "totals": sum, "subtotal": sum, "grand total": sum, "summe": sum, "gesamt": sum, "somme": sum, "suma": sum,
	"totale": sum, "итого": sum, "合计": sum, "总计": sum, "合計": sum,
	"best": extreme, "worst": extreme, "min": extreme, "max": extreme, "minimum": extreme, "maximum": extreme,
	"median": other, "std": other, "std dev": other, "std. dev": other, "stdev": other, "stddev": other, "sd": other, "sem": other,
	"standard deviation": other, "variance": other, "count": other, "overall": other, "summary": other,
}

// findSummaryLabel returns the column of a row's first string if that is a summary label, and -1 otherwise.
func findSummaryLabel(row []string) (column int, s statistic) {
	column = slices.IndexFunc(row, func(cell string) bool { return cell != "" && !isNumber(cell) })
	if column < 0 {
		return -1, 0
	}
	label := strings.ToLower(strings.Trim(row[column], ":.* "))
	s = summaryLabels[label]
	if s == 0 {
		first, _, _ := strings.Cut(label, " ") // as in "Mean of all runs"
		s = summaryLabels[first]
		if s == 0 {
			return -1, 0
		}
	}
	return column, s
}

// columnProfile describes a column in the rows that are certainly data.
type columnProfile struct {
	numbers []float64
	strings int
	empty   int
}

func (p columnProfile) isNumeric() bool { return len(p.numbers) > 0 && p.strings == 0 }

// skipSummaries removes the rows that are not data, with a warning for each.
func (t *Table) skipSummaries() {
	columns := make([]columnProfile, len(t.Names))
	labels := map[string]int{}
	for i, row := range t.Rows {
		if at, _ := findSummaryLabel(row); at >= 0 {
			labels[row[at]]++
			continue
		}
		if t.mayBeRemark(i) {
			continue
		}
		for j, cell := range row {
			switch f, ok := parseNumber(cell); {
			case ok:
				columns[j].numbers = append(columns[j].numbers, f)
			case cell == "":
				columns[j].empty++
			default:
				columns[j].strings++
			}
		}
	}
	t.deleteRows(func(i int) bool {
		row := t.Rows[i]
		switch at, s := findSummaryLabel(row); {
		case at >= 0 && (labels[row[at]] == 1 || columns[at].isNumeric()) && isSummary(row, at, s, columns):
			t.warn("line %d is skipped, because it looks like a summary row (%q)", t.Lines[i], row[at])
		case t.mayBeRemark(i) && isRemark(row, columns):
			t.warn("line %d is skipped, because it has text where the other rows have numbers", t.Lines[i])
		default:
			return false
		}
		return true
	})
}

// isSummary reports whether a row with a summary label in the given column has at least two more signs of a summary.
func isSummary(row []string, labelColumn int, s statistic, columns []columnProfile) bool {
	isCapitalizedOrCaseless := row[labelColumn] != strings.ToLower(row[labelColumn]) || strings.ToLower(row[labelColumn]) == strings.ToUpper(row[labelColumn])
	var hasGaps, matchesStatistic, contradicted bool
	for i, p := range columns {
		f, ok := parseNumber(row[i])
		isFullColumn := p.empty == 0 && len(p.numbers)+p.strings > 0
		hasGaps = hasGaps || (row[i] == "" && isFullColumn)
		if ok && len(p.numbers) > 1 && slices.Min(p.numbers) != slices.Max(p.numbers) {
			agrees := s.matchesValue(f, p.numbers) && (isCapitalizedOrCaseless || s != extreme)
			matchesStatistic = matchesStatistic || agrees
			contradicted = contradicted || !agrees
		}
	}
	signs := 0
	for _, sign := range []bool{columns[labelColumn].isNumeric(), isCapitalizedOrCaseless, hasGaps, matchesStatistic && !contradicted} {
		if sign {
			signs++
		}
	}
	return signs >= 2
}

// matchesValue reports whether a rounded value is the statistic of the numbers.
func (s statistic) matchesValue(value float64, numbers []float64) bool {
	total := 0.0
	for _, f := range numbers {
		total += f
	}
	switch s {
	case mean:
		total /= float64(len(numbers))
	case sum: // the total is the statistic
	default:
		return s == extreme && slices.Contains(numbers, value)
	}
	return math.Abs(value-total) <= 0.01*math.Abs(total)
}

// mayBeRemark reports whether a row has no number, and is where units or footnotes are: first, or among the last three.
func (t *Table) mayBeRemark(i int) bool {
	return (i == 0 || i >= len(t.Rows)-3) && len(t.Rows) > 2 && !slices.ContainsFunc(t.Rows[i], isNumber)
}

// placeholders are strings that are ordinary values of numeric hyperparameters.
var placeholders = []string{"", "auto", "none", "null", "default", "nan", "inf", "n/a", "na", "true", "false"}

// isRemark reports whether a row without numbers has text in two numeric columns, or is a single cell of text.
func isRemark(row []string, columns []columnProfile) bool {
	misplaced, missing := 0, 0
	for i, p := range columns {
		if !p.isNumeric() || len(p.numbers) < 2 {
			continue
		}
		if !slices.Contains(placeholders, strings.ToLower(row[i])) {
			misplaced++
		} else if row[i] == "" && p.empty == 0 {
			missing++
		}
	}
	sentence := strings.ContainsAny(row[0], " #")
	isSingleCell := len(row) > 1 && countValues(row) == 1
	displacesNumbers := misplaced > 0 || (missing > 0 && sentence)
	return misplaced >= 2 || (isSingleCell && displacesNumbers)
}
