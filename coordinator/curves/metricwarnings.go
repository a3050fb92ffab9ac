package curves

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"swath/internal/shell"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// completeTrials is the filter for the trials that must have all metrics. One that was stopped early has not reported its final ones.
const completeTrials = `state == "finished" && class != "stopped"`

func completeTrialsWithout(data *results.Dataset, metric string) ([]int64, error) {
	indices, _, err := data.MatchingTrials(completeTrials + " && " + results.MetricName(metric) + " == nil")
	return indices, err
}

// MetricWarnings warns about finished trials that lack a metric which the ranking needs, or whose derived metrics have a problem.
func (c *Curves) MetricWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	list := c.blindSearchWarnings(sw, file)
	// Workers check the first objective, because they know more causes.
	required := slices.DeleteFunc(file.RequiredMetrics(), func(name string) bool {
		return name == file.WorkerObjective() || file.IsDerived(name) || file.IsMeasured(name)
	})
	required = append(required, file.MeasuredMetrics()...)
	if sw.Counts.Finished == 0 || len(required)+len(file.DerivedMetrics()) == 0 {
		return list
	}
	batches, err := c.store.Columns(sw.ID, c.metrics.Summaries)
	if err == nil {
		view, data := View{c: c, file: file}, results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, c.cfg.Now())
		derived, derivedErr := view.derivedWarnings(sw, data)
		missing, missingErr := view.missingMetricWarnings(sw, data, required)
		list, err = slices.Concat(list, derived, missing), errors.Join(derivedErr, missingErr)
	}
	if err != nil { // the rest of the status does not depend on it
		c.cfg.Log.Warn("cannot check the metrics", "sweep", sw.Name, "err", err)
	}
	return list
}

// missingMetricWarnings warns about each of some metrics that a complete trial lacks.
func (v View) missingMetricWarnings(sw *sweeps.Sweep, data *results.Dataset, names []string) (list sweeps.Warnings, err error) {
	measured, err := v.c.MeasuredMetrics(sw.ID, v.file)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if v.file.IsMeasured(name) && !slices.Contains(measured, name) {
			mixed, err := v.c.mixedValuesWarnings(sw, name)
			if err != nil {
				return list, err
			}
			list = append(list, mixed...)
		}
		lacking, err := completeTrialsWithout(data, name)
		if err != nil {
			return list, err
		}
		if len(lacking) == 0 {
			continue
		}
		if slices.Contains(measured, name) {
			list = append(list, unmeasuredWarning(name, lacking))
			continue
		}
		rows, err := v.c.store.Rows(sw.ID, lacking[:1])
		if err != nil || rows[0] == nil {
			return list, err
		}
		others, err := v.otherMetrics(rows[0])
		if err != nil {
			return list, err
		}
		text := fmt.Sprintf("it ended without a value of the %s %s", v.file.PurposeOfMetric(name), name) +
			sweeps.DescribeMissingMetric(name, others, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, lacking[0])))
		list = append(list, sweeps.WarningForTrials(lacking, sweeps.NewWarning(sweeps.WarnPattern, text)))
	}
	return list, nil
}

// otherMetrics returns the metrics of a trial that the ranking does not use, including the unlisted ones.
func (v View) otherMetrics(t *sweeps.Trial) ([]string, error) {
	unlisted, err := v.UnlistedSummaries(t)
	all := map[string]sweeps.Summary{}
	maps.Copy(all, unlisted)
	maps.Copy(all, t.Metrics)
	names := sweeps.CurvesFirst(all)
	required := v.file.RequiredMetrics()
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(required, name) }), err
}

// hintWithoutObjective returns the hint of a trial that still lacks the objective after a reread. Its worker's hint no longer applies
// if the file named another objective then.
func hintWithoutObjective(sw *sweeps.Sweep, t *sweeps.Trial, objective string) sweeps.Hint {
	i := slices.IndexFunc(sw.Versions, func(v sweeps.Version) bool { return t.Assigned.Before(v.EditedAt) })
	if i < 0 || t.Outcome.Hint.Kind != sweeps.WarnPattern {
		return t.Outcome.Hint
	}
	if earlier, err := spec.ParseVersion(sw, sw.Versions[i]); err != nil || earlier.WorkerObjective() == objective {
		return t.Outcome.Hint
	}
	return sweeps.Hintf(sweeps.WarnPattern, "its recorded output has no value of the objective %s; "+
		"hint: compare the name with the output; if the script writes the value only to a file, rerun the trial", objective)
}

// blindSearchWarnings warns if a search had no results for most of its trials, but has a winner now, as after a reread with a pattern.
func (c *Curves) blindSearchWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	needed := file.SearchObjectives()
	wasMostlyBlind := sw.State.Terminal() && len(needed) > 0 && 2*sw.TrialsWithoutObjective > sw.Counts.Finished
	isUnrecorded := func(name string) bool { return !c.HasRecordedMetric(sw.ID, name) }
	if !wasMostlyBlind || (sw.AwaitsSearchResult && slices.ContainsFunc(needed, isUnrecorded)) {
		return nil
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnBlindSearch, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("method %s had no results to learn from during %d of its %d finished trials, so the winner may be far from the best",
			file.Method, min(sw.TrialsWithoutObjective, sw.Counts.Finished), sw.Counts.Finished),
		Fix: "to let the search continue with its results, raise `run_cap`, and run the sweep file again",
	}}
}
