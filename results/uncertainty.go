package results

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results/tabular"
)

// LeadingPrefix begins the name of an aggregate that is 1 for the groups that may be the best, as in leading(best.acc).
// Tables do not print this column, but highlight the means in the next one.
const LeadingPrefix = "leading("

// markup is how a format writes measurements.
type markup struct {
	escape                  func(string) string // escapes a text
	number, plusMinus, bold string
	headingSuffixes         map[string]string // the suffix of the name of a metric, by the function of the uncertainty
}

var uncertaintySuffixes = map[string]string{"sd(": " ± sd", "ci(": " ± 95%"}

// columnsWithUncertainties returns the columns. A mean and the deviation or interval in the next column become one column, as papers have them: 0.941 ± 0.002.
// So do those of each value of a pivot, whose name comes before them. The best mean is bold, and so are its equals.
func (g *tableBuffer) columnsWithUncertainties(m markup) (out []tabular.Column) {
	columns := g.formatColumns()
	for i := range columns {
		c := &columns[i]
		c.Head = m.escape(c.Head)
		for j := range c.Cells {
			c.Cells[j] = m.escape(c.Cells[j])
		}
	}
	if len(columns) < len(g.headings) { // trials, of which none has a value in some column
		return columns
	}
	meanMetrics := map[string]bool{}
	for _, h := range g.headings {
		if _, of, is := strings.Cut(h.name, "mean("); is {
			meanMetrics[of] = true
		}
	}
	for i := 0; i < len(columns); i++ {
		splitHeading := func(at int, function string) (pivot, of string, is bool) {
			if at >= len(g.headings) {
				return "", "", false
			}
			return strings.Cut(g.headings[at].name, function)
		}

		// Up to three adjacent columns merge: leading(acc), mean(acc), and sd(acc) or ci(acc). The index of an absent one is -1.
		leadingColumn := -1
		meanColumn := i
		if _, _, is := splitHeading(i, LeadingPrefix); is {
			leadingColumn, meanColumn = i, i+1
		}
		pivot, of, is := splitHeading(meanColumn, "mean(")
		uncertaintyColumn := -1
		headingSuffix := ""
		for _, function := range []string{"sd(", "ci("} {
			if p, o, follows := splitHeading(meanColumn+1, function); is && follows && p == pivot && o == of {
				uncertaintyColumn, headingSuffix = meanColumn+1, m.headingSuffixes[function]
			}
		}
		if leadingColumn < 0 && uncertaintyColumn < 0 {
			out = append(out, columns[i])
			continue
		}

		head := strings.TrimSpace(pivot)
		if pivot == "" || len(meanMetrics) > 1 { // else all columns are of the same metric
			head = pivot + strings.TrimSuffix(of, ")") + headingSuffix
		}
		texts, halves := formatMeansAndUncertainties(g.columnNumbers(meanColumn), g.columnNumbers(uncertaintyColumn), meanDigits)
		for j, text := range texts {
			if halves[j] != "" {
				text += m.plusMinus + halves[j]
			}
			if leadingColumn >= 0 && g.rows[j][leadingColumn].float() == 1 {
				text = fmt.Sprintf(m.bold, text)
			}
			texts[j] = fmt.Sprintf(m.number, text)
			if !g.rows[j][meanColumn].kind.isNumber() {
				texts[j] = m.escape(missingCell)
			}
		}
		out = append(out, tabular.Column{Head: m.escape(head), Cells: texts, Right: true, NeverShorten: true, Rank: g.headings[meanColumn].rank})
		i = max(meanColumn, uncertaintyColumn)
	}
	return out
}

// columnNumbers returns a column; NaN for a cell that is not a number.
func (g *tableBuffer) columnNumbers(at int) []float64 {
	numbers := slices.Repeat([]float64{math.NaN()}, len(g.rows))
	for i, row := range g.rows {
		if at >= 0 {
			numbers[i] = row[at].floatOrNaN()
		}
	}
	return numbers
}

// FormatMeans formats a column of means with the same number of decimals, each with its uncertainty: 0.941 ± 0.002.
// An uncertainty that is 0 or NaN is omitted.
func FormatMeans(means, uncertainties []float64) []string {
	return appendUncertainties(formatMeansAndUncertainties(means, uncertainties, meanDigits))
}

// FormatDifferences is like [FormatMeans], but only the uncertainties decide the digits, because a difference may be 0.
func FormatDifferences(differences, uncertainties []float64) []string {
	return appendUncertainties(formatMeansAndUncertainties(differences, uncertainties, 0))
}

// meanDigits are the significant digits that a mean keeps beside a wide interval. They are enough to compare it with another result.
const meanDigits = 3

func appendUncertainties(texts, halves []string) []string {
	for i, half := range halves {
		if half != "" {
			texts[i] += " ± " + half
		}
	}
	return texts
}

// formatMeansAndUncertainties formats the means of a column alike, and the uncertainty of each; empty if it is 0 or unknown.
func formatMeansAndUncertainties(means, uncertainties []float64, digits int) (texts, halves []string) {
	places := decimalsOfMeans(means, uncertainties, digits)
	for i, v := range means {
		half := ""
		if uncertainties[i] > 0 {
			half = formatFixed(uncertainties[i], places)
			if strings.Trim(half, "0.") == "" {
				half = "< " + strconv.FormatFloat(math.Pow10(-places), 'f', places, 64)
			}
		}
		texts = append(texts, formatFixed(v, places))
		halves = append(halves, half)
	}
	return texts, halves
}

// decimalsOfMeans returns the decimals for a column of means. Different means look different, however wide their intervals.
// The largest mean gets up to two more decimals to reach the given number of significant digits.
func decimalsOfMeans(means, uncertainties []float64, digits int) int {
	values := make([]value, len(means))
	var known []float64
	largest := 0.0
	for i, v := range means {
		values[i] = floatValue(v)
		if isFinite(v) {
			largest = max(largest, math.Abs(v))
		}
		if uncertainties[i] > 0 && isFinite(uncertainties[i]) {
			known = append(known, uncertainties[i])
		}
	}
	places := columnDecimals(values)
	slices.Sort(known)
	if len(known) > 0 { // the widest interval has two digits, and the median one keeps a digit of the means
		widest, _ := Decimals(known[len(known)-1])
		typical, _ := Decimals(known[(len(known)-1)/2])
		maxPlaces := min(typical-1, places)
		if digits > 0 && largest > 0 {
			maxPlaces = max(maxPlaces, min(widest+2, digits-1-int(math.Floor(math.Log10(largest)))))
		}
		isRounded := func(v float64) bool { return math.Abs(math.Remainder(v*math.Pow10(places), 1)) > 1e-6 }
		for places = widest; places < maxPlaces && slices.ContainsFunc(means, isRounded); {
			places++
		}
	}
	for maxPlaces := columnDecimals(values); places < maxPlaces && roundingHidesDifference(means, places); {
		places++
	}
	return places
}

// roundingHidesDifference reports whether rounding makes two different means look equal.
func roundingHidesDifference(means []float64, places int) bool {
	first := map[string]int{} // the first row with each text
	for i, v := range means {
		text := formatFixed(v, places)
		if j, seen := first[text]; !seen {
			first[text] = i
		} else if math.Abs(v-means[j]) > 1e-9*math.Abs(v) {
			return true
		}
	}
	return false
}
