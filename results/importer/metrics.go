package importer

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
)

// looksLikeMetric reports whether a column without a prefix has measurements. Its name decides, and its values if the name is not conclusive.
func (t *table) looksLikeMetric(c column) bool {
	var values []float64
	texts := 0
	for _, row := range t.rows {
		if x, is := asNumber(row[c.index]); is {
			values = append(values, x)
		} else if row[c.index] != nil {
			texts++
		}
	}
	if len(values) <= texts {
		return false
	}
	count := len(values)
	slices.Sort(values)
	values = slices.Compact(values)
	repeats := 2*len(values) <= count
	allRound := !slices.ContainsFunc(values, func(x float64) bool { return !isRound(x) })
	allIntegers := !slices.ContainsFunc(values, func(x float64) bool { return x != math.Trunc(x) })
	switch sweeps.ClassifyName(t.names[c.index]) {
	case sweeps.NamesMetric:
		return true
	case sweeps.NamesQuantity: // precision may be 16 or 32, and cost 0.1, 1 or 10
		return !allRound || (!repeats && !allIntegers)
	case sweeps.NamesSplit: // val_kappa is a metric, but train_shots is not
		return !allRound && !repeats && !allIntegers
	}
	// Beside a parameter such as max_epochs, a column called epoch is a logged counter.
	return normalizeName(c.name) == "epoch" && slices.ContainsFunc(t.names, func(name string) bool { return strings.HasSuffix(normalizeName(name), "epochs") })
}

// isGroupedWithMetrics reports whether a numeric column has the prefix of a metric, as train/grad_norm has that of train/loss.
func (t *table) isGroupedWithMetrics(c column, all []column) bool {
	group, _, isGrouped := strings.Cut(c.name, "/")
	inGroup := func(other column) bool { return other.role == roleMetric && strings.HasPrefix(other.name, group+"/") }
	return isGrouped && slices.ContainsFunc(all, inGroup) && t.anyCell(c.index, isNumber)
}

// isRound reports whether a user would choose a number: it has one significant digit, or is a power of two.
func isRound(x float64) bool {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 1, 64), 64) // it was just printed
	fraction, _ := math.Frexp(x)
	return rounded == x || fraction == 0.5
}

// objectiveForHint returns the name of the column that is most likely the objective.
func (t *table) objectiveForHint(columns []column) string {
	var names []string
	for _, c := range columns {
		if c.role == roleUnknown && t.anyCell(c.index, isNumber) && sweeps.ClassifyName(c.name) >= sweeps.NamesQuantity {
			names = append(names, c.name)
		}
	}
	if len(names) == 0 {
		return "LOSS"
	}
	return shell.Quote(cmp.Or(sweeps.LikelyObjective(names).Name, names[0]))
}

// joinFirstNames joins the names of columns for a message. A table may have hundreds.
func joinFirstNames(names []string) string { return plural.ListFirst(names, 30) }
