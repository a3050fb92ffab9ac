package claims

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// maxPoints limits the grid points that Of visits, because a grid with a run_cap may have billions.
const maxPoints = 100_000

// Of returns the claims of a sweep file, each with the values of its parameter that the file's grid includes. A sweep may have no trial
// with some of them: run_cap or target may have ended it, or it may come from another file.
func Of(file *spec.Spec) []spec.Claim {
	list := slices.Clone(file.Claims)
	if len(list) == 0 || file.Method != spec.Grid {
		return list
	}
	plan, err := file.Plan()
	if err != nil {
		return list // a file without trials has no values
	}
	type key struct {
		claim int
		value string
	}
	seen := map[key]bool{}
	for index := range min(plan.Size(), maxPoints) {
		point, err := plan.At(index)
		if err != nil {
			continue // excluded by a constraint
		}
		for i, claim := range list {
			if claim.Kind == spec.Near || !applies(claim, &results.Row{Params: point.Params}) {
				continue
			}
			v, _ := point.Params.Get(claim.Parameter)
			if k := (key{i, valueText(v)}); !seen[k] {
				seen[k], list[i].Values = true, append(list[i].Values, v)
			}
		}
	}
	return list
}

// valueText formats a parameter's value so that 4 and 4.0 are equal.
func valueText(v any) string { return sweeps.FormatValue(sweeps.Whole(v)) }

// allowForUntried makes a finding undecided if a value that no trial has could change its verdict.
func (f *Finding) allowForUntried(rows []results.Row) {
	claim := f.Claim
	refuted := f.Verdict == NotSupported && (claim.Kind == spec.Best || claim.Kind == spec.NoEffect) // one comparison is enough for these
	if refuted || len(claim.Values) == 0 || len(claim.Than) > 0 {
		return
	}
	tried := map[string]bool{}
	for i := range rows {
		v, _ := rows[i].Params.Get(claim.Parameter)
		tried[valueText(v)] = true
	}
	var untried []string
	for _, v := range claim.Values {
		if text := valueText(v); !tried[text] {
			untried = append(untried, text)
		}
	}
	if len(untried) == 0 {
		return
	}
	const shown = 5
	names := strings.Join(untried[:min(len(untried), shown)], ", ")
	if len(untried) > shown {
		names += fmt.Sprintf(" and %d more", len(untried)-shown)
	}
	f.Verdict = Undecided
	f.Measured = append(f.Measured, fmt.Sprintf("The claim also covers values of %s that no trial has: %s.", claim.Parameter, names))
}
