package results

import (
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// LatestTrials is [spec.SelectLatest] for trials. note is a sentence without a period; it is empty if all trials are kept.
func LatestTrials(file *spec.Spec, rows []Row, shown ...string) (kept []Row, note string) {
	kept, values := spec.SelectLatest(file.ChangedConstants, rows, func(r Row) sweeps.Params { return r.Params }, shown...)
	if values == "" {
		return kept, ""
	}
	return kept, "Only the trials with " + values + " count, because the sweep file was edited"
}

// ConstantsToGroupBy returns the columns that GroupBy needs in addition, so that no aggregate averages over constants that an edit has changed.
func (q Question) ConstantsToGroupBy(files ...*spec.Spec) (added []string) {
	fields := declaredFields(files...)
	var constants []string
	for _, file := range files {
		constants = append(constants, file.ChangedConstants.Names...)
	}
	fields.AddParam(constants...)

	averages := q.Agg == "" && ObjectiveOf(files...).Name != ""
	for _, text := range SplitNames(q.Agg) {
		function, _, _ := strings.Cut(text, "(")
		averages = averages || !slices.Contains([]string{"count", "sum", "min", "max"}, strings.TrimSpace(function))
	}
	if !averages {
		return nil
	}

	for _, name := range constants {
		isConstant := func(column string) bool {
			f, err := fields.lookup(column)
			return err == nil && f.key == fields.paramField(name).key
		}
		switch _, isBuiltin := builtinField(name); {
		case slices.ContainsFunc(append(SplitNames(q.GroupBy), added...), isConstant):
		case isBuiltin || !isConstant(name):
			added = append(added, qualifiedName(nsParams, name))
		default:
			added = append(added, name)
		}
	}
	return added
}

// DropUniformKeys removes those of the named keys in which the groups do not differ, and returns the others.
func DropUniformKeys(t *sweeps.TrialGroups, names []string) (kept []string) {
	for _, name := range names {
		if slices.ContainsFunc(t.Groups, func(g sweeps.TrialGroup) bool { return CompareValues(g.By[name], t.Groups[0].By[name]) != 0 }) {
			kept = append(kept, name)
		} else {
			t.By = slices.DeleteFunc(t.By, func(key string) bool { return key == name })
		}
	}
	return kept
}
