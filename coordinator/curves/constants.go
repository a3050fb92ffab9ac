package curves

import (
	"cmp"
	"maps"

	"swath/sweeps"
)

// markConstants sets IsConstant in the catalog of a trial. It reads only stored summaries, because parsing every trial's output would be too slow.
// A trial without them leaves the question open, and then nothing is marked. A constant that is printed at the start is a setting, unless its
// name suggests a score.
func (v View) markConstants(of *sweeps.Trial, catalog sweeps.MetricCatalog) error {
	var constants map[string]sweeps.Summary // nil until the first trial
	var readErr error
	hasUnlisted, configurations, seen := v.HasUnlisted(), v.file.Configurations(), map[string]bool{}
	err := v.c.store.Trials(of.Sweep, 0, func(t *sweeps.Trial) bool {
		if t.State != sweeps.TrialFinished || t.IsDiscarded() {
			return true
		}
		stored := t.Metrics // under `metrics: all`, it has every printed number
		if hasUnlisted {
			_, stored, readErr = v.c.readMarks(t.LatestAttempt())
		}
		if constants == nil {
			constants = maps.Clone(stored)
		}
		maps.DeleteFunc(constants, func(name string, first sweeps.Summary) bool {
			own := stored[name]
			return own.Count == 0 || own.Min != first.Last || own.Max != first.Last
		})
		seen[configurations.Key(t.Params)] = true
		return len(constants) > 0
	})
	for i, m := range catalog {
		isReported := hasUnlisted && !m.Unlisted
		catalog[i].IsConstant = constants[m.Name].Count > 0 && len(seen) > 1 && !isReported && !v.file.NamesMetric(m.Name)
		if catalog[i].IsConstant && sweeps.ClassifyName(m.Name) <= sweeps.NamesNothing && v.printedMetrics(of).atStartup[m.Name] {
			catalog[i].Kind = sweeps.MetricSetting
		}
	}
	return cmp.Or(readErr, err)
}
