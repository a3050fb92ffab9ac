//go:build unix

package smoke_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// This file evaluates queries as docs/reference/expressions.md defines them. It is an oracle, so it must import nothing of swath.

// naiveRow is a trial or a group, by column name. All numbers are float64.
type naiveRow map[string]any

var naiveNumbers = []string{"depth", "loss", "best.loss", "loss.max", "loss.at(2)", "acc", "acc.mean", "acc.at(best)"}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// someOf returns n different names.
func someOf(r *rand.Rand, n int, names ...string) (chosen []string) {
	for _, i := range r.Perm(len(names))[:n] {
		chosen = append(chosen, names[i])
	}
	return chosen
}

// randomFilter returns an expression for --where, and the function that it stands for.
func randomFilter(r *rand.Rand, trials []naiveRow, depth int) (string, func(naiveRow) bool) {
	if depth > 0 && r.IntN(3) > 0 {
		a, matchesA := randomFilter(r, trials, depth-1)
		b, matchesB := randomFilter(r, trials, depth-1)
		switch r.IntN(4) {
		case 0:
			return "not (" + a + ")", func(row naiveRow) bool { return !matchesA(row) }
		case 1:
			return "(" + a + " && " + b + ")", func(row naiveRow) bool { return matchesA(row) && matchesB(row) }
		default:
			return "(" + a + " || " + b + ")", func(row naiveRow) bool { return matchesA(row) || matchesB(row) }
		}
	}
	name := oneOf(r, append([]string{"opt", "state", "gamma", "index"}, naiveNumbers...)...)
	switch bound := oneOf(r, trials...)[name].(type) {
	case string:
		return fmt.Sprintf("%s == %q", name, bound), func(row naiveRow) bool { return row[name] == bound }
	case float64:
		operator := oneOf(r, "<", "<=", "==", "!=", ">=", ">")
		return fmt.Sprint(name, " ", operator, " ", bound), func(row naiveRow) bool {
			v, isNumber := row[name].(float64)
			if !isNumber {
				return row[name] != nil && operator == "!="
			}
			return map[string]bool{"<": v < bound, "<=": v <= bound, "==": v == bound, "!=": v != bound, ">=": v >= bound, ">": v > bound}[operator]
		}
	default:
		return name + " == nil", func(row naiveRow) bool { return row[name] == nil }
	}
}

func rowsWhere(rows []naiveRow, matches func(naiveRow) bool) []naiveRow {
	return slices.DeleteFunc(slices.Clone(rows), func(row naiveRow) bool { return !matches(row) })
}

// rowsBy groups rows by the values of columns.
func rowsBy(rows []naiveRow, columns ...string) map[string][]naiveRow {
	groups := map[string][]naiveRow{}
	for _, row := range rows {
		key := ""
		for _, name := range columns {
			key += fmt.Sprintf("%s=%#v ", name, row[name])
		}
		groups[key] = append(groups[key], row)
	}
	return groups
}

// naiveGroups returns a row for each group, with the aggregates of one column.
func naiveGroups(trials []naiveRow, by []string, column string) (rows []naiveRow) {
	anyCompleted := slices.ContainsFunc(trials, func(row naiveRow) bool { return row["state"] == "finished" && row["class"] == "ok" })
	includePruned := !anyCompleted || column == "depth" || column == "loss.at(2)"
	counts := func(row naiveRow) bool {
		hasValue := row["state"] == "finished" && row[column] != nil
		return hasValue && (includePruned || row["class"] == "ok")
	}
	for _, members := range rowsBy(trials, by...) {
		row := naiveRow{"count()": float64(len(members))}
		for _, name := range by {
			row[name] = members[0][name]
		}
		for function, v := range naiveAggregates(rowsWhere(members, counts), column) {
			row[function+"("+column+")"] = v
		}
		sum := 0.0
		for _, member := range members {
			if v, ok := member[column].(float64); ok {
				sum += v
				row["sum("+column+")"] = sum
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// naiveAggregates returns the aggregates that have a value, by function.
func naiveAggregates(trials []naiveRow, column string) map[string]float64 {
	if len(trials) == 0 {
		return map[string]float64{"count": 0}
	}
	var values, means []float64
	seedCounts := map[int]bool{}
	for _, seeds := range rowsBy(trials, "opt", "depth", "gamma") {
		for _, row := range seeds {
			values = append(values, row[column].(float64))
		}
		means = append(means, naiveMean(values[len(values)-len(seeds):]))
		seedCounts[len(seeds)] = true
	}
	out := map[string]float64{"count": float64(len(values)), "min": slices.Min(values), "max": slices.Max(values)}
	if len(seedCounts) > 1 {
		values = means
	}
	out["mean"] = naiveMean(values)
	slices.Sort(values)
	for function, fraction := range map[string]float64{"q1": 0.25, "median": 0.5, "q3": 0.75} {
		at := fraction * float64(len(values)-1)
		below, above := values[int(at)], values[int(math.Ceil(at))]
		out[function] = below + (above-below)*(at-math.Floor(at))
	}
	if len(values) > 1 {
		squares := 0.0
		for _, v := range values {
			squares += (v - out["mean"]) * (v - out["mean"])
		}
		out["sd"] = math.Sqrt(squares / float64(len(values)-1))
	}
	return out
}

func naiveMean(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

// naiveFront compares all pairs of finished trials. It maximizes accuracies, and minimizes other columns.
func naiveFront(trials []naiveRow, columns []string) []naiveRow {
	eligible := rowsWhere(trials, func(row naiveRow) bool {
		return row["state"] == "finished" && !slices.ContainsFunc(columns, func(name string) bool { return row[name] == nil })
	})
	isBetterInAny := func(a, b naiveRow) bool {
		return slices.ContainsFunc(columns, func(name string) bool {
			if strings.HasPrefix(name, "acc") {
				return a[name].(float64) > b[name].(float64)
			}
			return a[name].(float64) < b[name].(float64)
		})
	}
	return rowsWhere(eligible, func(row naiveRow) bool {
		return !slices.ContainsFunc(eligible, func(other naiveRow) bool { return isBetterInAny(other, row) && !isBetterInAny(row, other) })
	})
}
