package claims

import (
	"maps"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// maxPoints limits the grid points that FromSweepFile visits, because a grid with a run_cap may have billions.
const maxPoints = 100_000

// FromSweepFile returns the claims of a sweep file, each with the cases of the file's grid that it covers. A sweep may have no trial for some of
// them: run_cap or target may have ended it, or it may come from another file.
func FromSweepFile(file *spec.Spec) []spec.Claim {
	list := slices.Clone(file.Claims)
	if len(list) == 0 || file.Method != spec.Grid {
		return list
	}
	plan, err := file.Plan()
	if err != nil {
		return list // a file without trials has no cases
	}
	for _, p := range file.Space.Parameters() {
		role := file.RoleOf(p.Name)
		for i := range list {
			if p.Size > 1 && role.Role.SplitsSearch() && role.Follows == "" && p.Name != list[i].Parameter {
				list[i].Separate = append(list[i].Separate, p.Name)
			}
		}
	}
	type key struct {
		claim int
		gridCase
	}
	seen := map[key]bool{}
	for index := range min(plan.Size(), maxPoints) {
		point, err := plan.At(index)
		if err != nil {
			continue // excluded by a constraint
		}
		for i, claim := range list {
			if k := (key{i, caseOf(claim, point.Params)}); !seen[k] && coversPoint(claim, point.Params) {
				seen[k] = true
				list[i].Cases = append(list[i].Cases, point.Params)
			}
		}
	}
	return list
}

// coversPoint reports whether a grid point has a value that the claim compares.
func coversPoint(claim spec.Claim, point sweeps.Params) bool {
	if claim.Kind == spec.Near || !appliesToTrial(claim, &results.Row{Params: point}) {
		return false
	}
	v, _ := point.Get(claim.Parameter)
	return isComparedWith(claim, v) || equal(v, claim.Value)
}

// gridCase identifies a value of a claim's parameter within one part of a sweep.
type gridCase struct {
	part  string // the separate parameters with their values, as in "dataset=mnist"
	value string
}

func caseOf(claim spec.Claim, params sweeps.Params) gridCase {
	var part []string
	for _, name := range claim.Separate {
		v, _ := params.Get(name)
		part = append(part, name+"="+valueText(v))
	}
	v, _ := params.Get(claim.Parameter)
	return gridCase{strings.Join(part, " and "), valueText(v)}
}

// valueText formats a parameter's value so that 4 and 4.0 are equal.
func valueText(v any) string { return sweeps.FormatValue(sweeps.IntIfIntegral(v)) }

// untriedValues holds the values that a claim covers but no trial has, by part of the sweep.
type untriedValues map[string][]any

func findUntried(claim spec.Claim, rows []results.Row) untriedValues {
	tried := map[gridCase]bool{}
	for i := range rows {
		tried[caseOf(claim, rows[i].Params)] = true
	}
	u := untriedValues{}
	for _, point := range claim.Cases {
		if c := caseOf(claim, point); !tried[c] {
			v, _ := point.Get(claim.Parameter)
			u[c.part] = append(u[c.part], sweeps.IntIfIntegral(v))
		}
	}
	return u
}

// removeForTrials removes and returns the values of the parts that the trials belong to.
func (u untriedValues) removeForTrials(claim spec.Claim, rows []results.Row) (values []any) {
	for i := range rows {
		part := caseOf(claim, rows[i].Params).part
		values = append(values, u[part]...)
		delete(u, part)
	}
	return values
}

// remainingParts returns the names of the parts that have not been taken, and so have no trial at all.
func (u untriedValues) remainingParts() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u)), func(part string) bool { return part == "" })
}

// maxListed is how many cases or values a sentence lists.
const maxListed = 5
