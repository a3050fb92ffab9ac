package results

import (
	"maps"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// IsFinalModel reports whether a sweep trains one configuration once, and has no objective, as one of `run --from` does.
func IsFinalModel(file *spec.Spec) bool {
	hasOnePoint := file.Method == spec.Grid && file.Include == nil && !file.DefineByRun && SweptParams(file) == nil
	return file.Objectives() == nil && (hasOnePoint || file.RunCap == 1)
}

// FinalScores returns the metrics that stand for a final model with these values: those that its file names, in the file's order, then its
// test scores, and then its other scores whose names are those of scores. One trial cannot show which numbers are constants.
func FinalScores(file *spec.Spec, catalog sweeps.MetricCatalog, values map[string]float64) (names []string) {
	for _, rule := range file.MetricRules() {
		if _, has := values[rule.Name]; has {
			names = append(names, rule.Name)
		}
	}
	byRelevance := sweeps.SortedByRelevance(slices.Collect(maps.Keys(values)))
	for _, role := range []sweeps.DisplayRole{sweeps.DisplayTestScore, sweeps.DisplayFinalScore} {
		for _, name := range byRelevance {
			isScore := role == sweeps.DisplayTestScore || sweeps.MetricRelevance(name) > 0
			if isScore && catalog.Info(name).Role(values[name]) == role && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}
