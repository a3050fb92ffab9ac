package results

import (
	"math"
	"slices"
	"strings"

	"swath/sweeps"
)

// maxPivotColumns limits how many values of a parameter can become columns.
const maxPivotColumns = 1000

// GroupByWithPivot returns the GroupBy for a question whose answer Pivot can turn: the pivot comes last.
func GroupByWithPivot(groupBy, pivot string) string {
	names := slices.DeleteFunc(SplitNames(groupBy), func(name string) bool { return name == pivot })
	return strings.Join(append(names, pivot), ",")
}

// Pivot turns the values of one grouping column, the pivot, into columns. The result has a row for each
// combination of the other grouping values, in the order in which they occur. It has a column for each value of
// the pivot and each aggregate. The format decides whether the names of the columns have exact numbers.
func Pivot(t sweeps.TrialGroups, pivot string, format Format) (sweeps.TrialGroups, error) {
	var values []value // of the pivot
	places := map[string]int{}
	keyOf := func(g sweeps.TrialGroup) string { return string(sweeps.AppendNormalizedJSON(nil, g.By[pivot])) }
	for _, g := range t.Groups {
		key := keyOf(g)
		if _, known := places[key]; !known {
			places[key] = 0 // set after sorting
			values = append(values, valueOf(g.By[pivot]))
		}
	}
	if len(values) > maxPivotColumns {
		return sweeps.TrialGroups{}, invalidf("--pivot %s makes %d columns\nhint: choose a parameter with fewer values", pivot, len(values))
	}
	slices.SortStableFunc(values, func(a, b value) int { return compareSortValues(a, b, false) })
	plain := make([]any, len(values))
	for i, v := range values {
		plain[i] = toParamValue(v)
		places[string(sweeps.AppendNormalizedJSON(nil, plain[i]))] = i
	}

	// Name the columns.
	out := sweeps.TrialGroups{By: slices.DeleteFunc(slices.Clone(t.By), func(name string) bool { return name == pivot })}
	texts := sweeps.ValueTexts(plain)
	for i, v := range values {
		name := pivot + "=" + v.plainText()
		if v.kind == float && !format.IsMachineReadable() {
			name = pivot + "=" + texts[i]
		}
		if v.kind == missing {
			name = "no " + pivot
		}
		for _, a := range t.Aggregates {
			if len(t.Aggregates) > 1 {
				a = name + " " + a
			} else {
				a = name
			}
			out.Aggregates = append(out.Aggregates, a)
		}
	}

	// Fill the rows.
	rows := map[string]int{}
	for _, g := range t.Groups {
		by := sweeps.Params{}
		for _, name := range out.By {
			by[name] = g.By[name]
		}
		key := string(by.JSON())
		at, known := rows[key]
		if !known {
			at = len(out.Groups)
			rows[key] = at
			out.Groups = append(out.Groups, sweeps.TrialGroup{By: by, Aggregates: slices.Repeat([]float64{math.NaN()}, len(out.Aggregates))})
		}
		copy(out.Groups[at].Aggregates[places[keyOf(g)]*len(t.Aggregates):], g.Aggregates)
	}
	return out, nil
}
