package analysis

import (
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// roles lists the parameters that are not tuned.
type roles struct {
	configurations spec.Configurations

	seeds    []string // whatever the sweep file calls them
	average  []string // seeds and folds: trials that differ only in these are repetitions of a configuration
	separate []string // datasets and compared methods: each value has its own ranking
	// budgetParams has the budget of a multi-fidelity search, followed by the derived parameters, which may depend on it.
	budgetParams  []string
	reportedRoles []spec.ParameterRole // those that the summary reports: all that vary, except the seed and parameters that follow another
}

// rolesOf returns the roles of the parameters that vary among the rows. The parameters in tuned are tuned regardless of their roles.
func rolesOf(file *spec.Spec, rows []results.Row, tuned ...string) (r roles) {
	names := []string{results.SeedParam}
	r.configurations = file.Configurations(tuned...)
	r.seeds = append(file.SeedParameters(), results.SeedParam)
	r.budgetParams = r.configurations.BudgetParams
	for _, p := range file.Space.Parameters() {
		if p.Name != results.SeedParam {
			names = append(names, p.Name)
		}
	}
	for _, name := range names {
		role := file.RoleOf(name)
		followsTuned := role.Follows != "" && slices.Contains(tuned, role.Follows)
		if role.Role == spec.Tune || slices.Contains(tuned, name) || followsTuned {
			continue
		}
		isAveragedSeed := name == results.SeedParam && role.Role == spec.Average
		if !isAveragedSeed {
			if !paramVaries(rows, name) {
				continue
			}
			if role.Follows == "" {
				r.reportedRoles = append(r.reportedRoles, role)
			}
		}
		if role.Role == spec.Average {
			r.average = append(r.average, name)
		} else {
			r.separate = append(r.separate, name)
		}
	}
	return r
}

// paramVaries reports whether the rows differ in a parameter.
func paramVaries(rows []results.Row, name string) bool {
	for i := range rows {
		if paramValuesKey(rows[i].Params, name) != paramValuesKey(rows[0].Params, name) {
			return true
		}
	}
	return false
}

// paramValuesKey identifies the values of the named parameters.
func paramValuesKey(params sweeps.Params, names ...string) string {
	var key []byte
	for _, name := range names {
		v, _ := params.Get(name)
		key = append(sweeps.AppendNormalizedJSON(key, v), ',')
	}
	return string(key)
}

// configurationKey identifies the configuration of a trial.
func (r roles) configurationKey(params sweeps.Params) string { return r.configurations.Key(params) }

// isNotSeed is true for folds, for example.
func (r roles) isNotSeed(name string) bool { return !slices.Contains(r.seeds, name) }

// foldAndBudgetParams returns the parameters in which the trials of a configuration differ, other than the one called seed.
func (r roles) foldAndBudgetParams() []string {
	return slices.DeleteFunc(slices.Concat(r.average, r.budgetParams), func(name string) bool { return name == results.SeedParam })
}

// namesWithRole returns the names of the reported parameters that have one of the roles.
func (r roles) namesWithRole(roles ...spec.Role) (names []string) {
	for _, p := range r.reportedRoles {
		if slices.Contains(roles, p.Role) {
			names = append(names, p.Name)
		}
	}
	return names
}

// partParamNames returns the parameters whose values each have their own ranking: the separate and the compared ones.
func (r roles) partParamNames() []string { return r.namesWithRole(spec.Separate, spec.Compared) }

// comparedParamNames returns the parameters whose values are compared after each was tuned.
func (r roles) comparedParamNames() []string { return r.namesWithRole(spec.Compared) }

// budget returns how long a trial of a multi-fidelity search trained, and 0 for other methods.
func (r roles) budget(row *results.Row) float64 {
	if r.budgetParams == nil {
		return 0
	}
	v, _ := row.Params.Get(r.budgetParams[0])
	n, _ := results.AsNumber(v)
	return n
}

// dropSupersededTrials drops the trials of a multi-fidelity search that a longer finished trial of the same configuration supersedes.
func (r roles) dropSupersededTrials(rows []results.Row) []results.Row {
	if r.budgetParams == nil {
		return rows
	}
	reached := map[string]float64{}
	for i := range rows {
		if row := &rows[i]; row.State == sweeps.TrialFinished {
			key := r.configurationKey(row.Params)
			reached[key] = math.Max(reached[key], r.budget(row))
		}
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row results.Row) bool { return r.budget(&row) < reached[r.configurationKey(row.Params)] })
}

// splitIntoParts groups the rows by the values of the separate parameters, in ascending order. It returns nil if there is only one group.
func (r roles) splitIntoParts(rows []results.Row) [][]results.Row {
	if r.separate == nil {
		return nil
	}
	parts := groupBy(rows, func(row results.Row) string { return paramValuesKey(row.Params, r.separate...) })
	if len(parts) < 2 {
		return nil
	}
	slices.SortStableFunc(parts, func(a, b []results.Row) int { return compareParams(a[0].Params, b[0].Params, r.separate) })
	return parts
}

// partsOrAll is like splitIntoParts, but also returns a single group.
func (r roles) partsOrAll(rows []results.Row) [][]results.Row {
	if parts := r.splitIntoParts(rows); parts != nil {
		return parts
	}
	return [][]results.Row{rows}
}

// groupBy groups the items that have the same key, in order of first appearance.
func groupBy[T any](items []T, key func(T) string) (groups [][]T) {
	place := map[string]int{}
	for _, item := range items {
		k := key(item)
		at, known := place[k]
		if !known {
			at = len(groups)
			place[k] = at
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], item)
	}
	return groups
}

// compareParams orders two trials by the values of the named parameters.
func compareParams(a, b sweeps.Params, names []string) int {
	return slices.CompareFunc(names, names, func(name, _ string) int {
		x, _ := a.Get(name)
		y, _ := b.Get(name)
		return results.CompareValues(x, y)
	})
}

func count[T any](list []T, matches func(T) bool) (n int) {
	for _, v := range list {
		if matches(v) {
			n++
		}
	}
	return n
}
