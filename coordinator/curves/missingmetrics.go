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

// MissingMetricWarnings warns about complete trials that lack an objective or a constrained metric. It leaves the first objective to the
// workers, which know more causes, and derived metrics to [Curves.DerivedWarnings].
func (c *Curves) MissingMetricWarnings(sw *sweeps.Sweep, file *spec.Spec) (list sweeps.Warnings) {
	names := slices.DeleteFunc(file.RequiredMetrics(), func(name string) bool { return name == file.WorkerObjective() || file.IsDerived(name) })
	if sw.Counts.Finished == 0 || len(names) == 0 || file.Trainer != "" {
		return nil
	}
	batches, err := c.store.Columns(sw.ID, c.metrics.Summaries)
	if err == nil {
		view := View{c: c, file: file}
		list, err = view.missingMetricWarnings(sw, results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, c.cfg.Now()), names)
	}
	if err != nil { // the rest of the status does not depend on it
		c.cfg.Log.Warn("cannot check for missing metrics", "sweep", sw.Name, "err", err)
	}
	return list
}

func (v View) missingMetricWarnings(sw *sweeps.Sweep, data *results.Dataset, names []string) (list sweeps.Warnings, err error) {
	for _, name := range names {
		lacking, err := completeTrialsWithout(data, name)
		if err != nil {
			return list, err
		}
		if len(lacking) == 0 {
			continue
		}
		rows, err := v.c.store.Rows(sw.ID, lacking[:1])
		if err != nil || rows[0] == nil {
			return list, err
		}
		unlisted, err := v.UnlistedSummaries(rows[0])
		if err != nil {
			return list, err
		}
		others := slices.AppendSeq(slices.Collect(maps.Keys(unlisted)), maps.Keys(rows[0].Metrics))
		others = slices.DeleteFunc(others, func(other string) bool { return slices.Contains(v.file.RequiredMetrics(), other) })
		text := fmt.Sprintf("it ended without a value of the %s %s", v.file.PurposeOfMetric(name), name) +
			sweeps.DescribeMissingMetric(name, others, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, lacking[0])))
		list = append(list, warningForTrials(lacking, sweeps.NewWarning(sweeps.WarnPattern, text)))
	}
	return list, nil
}

// hintWithoutObjective returns the hint of a trial that still lacks the objective after a reread. Its worker's hint no longer applies
// if the file named another objective then.
func hintWithoutObjective(sw *sweeps.Sweep, t *sweeps.Trial, objective string) sweeps.Hint {
	i := slices.IndexFunc(sw.Versions, func(v sweeps.Version) bool { return t.Assigned.Before(v.EditedAt) })
	if i < 0 || t.Outcome.Hint.Kind != sweeps.WarnPattern {
		return t.Outcome.Hint
	}
	if earlier, err := spec.Parse(sw.Versions[i].Source, sw.Versions[i].File); err != nil || earlier.WorkerObjective() == objective {
		return t.Outcome.Hint
	}
	return sweeps.Hintf(sweeps.WarnPattern, "its recorded output has no value of the objective %s", objective)
}

// BlindSearchWarnings warns if a search had no results for most of its trials, but has a winner now, as after a reread with a pattern.
func (c *Curves) BlindSearchWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	needed := file.SearchMetrics()
	wasMostlyBlind := sw.State.Terminal() && len(needed) > 0 && 2*sw.TrialsWithoutObjective > sw.Counts.Finished
	isUnrecorded := func(name string) bool { return !c.HasRecordedMetric(sw.ID, name) }
	if !wasMostlyBlind || (!sw.HasSearchResult && slices.ContainsFunc(needed, isUnrecorded)) {
		return nil
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnBlindSearch, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("method %s had no results to learn from during %d of its %d finished trials, so the winner may be far from the best",
			file.Method, sw.TrialsWithoutObjective, sw.Counts.Finished),
		Fix: "to let the search continue with its results, raise `run_cap`, and run the sweep file again",
	}}
}

// UnreadableMetrics returns those of some metrics that no finished trial has, and that rereading with another version of the file would not
// find either. It changes nothing. If there is too much output to read, nothing is proven, and it returns none.
func (c *Curves) UnreadableMetrics(sw *sweeps.Sweep, file *spec.Spec, names []string) (missing []string, err error) {
	if len(names) == 0 || sw.Counts.Ended() > maxTrialsRereadByEdit {
		return nil, nil
	}
	missing = names
	var readErr error
	err = c.Trials(sw, func(t *sweeps.Trial) bool {
		if t.State != sweeps.TrialFinished {
			return true
		}
		missing = t.MissingMetrics(missing)
		if len(missing) > 0 && !t.IsReused() && c.canReread(sw, file) {
			missing, readErr = c.metricsMissingFromOutput(t.LatestAttempt(), file, missing)
		}
		return len(missing) > 0 && readErr == nil
	})
	return missing, errors.Join(err, readErr)
}

// metricsMissingFromOutput returns those of some metrics that a file's rules do not find in an attempt's output, even as final values.
func (c *Curves) metricsMissingFromOutput(ref sweeps.AttemptRef, file *spec.Spec, names []string) ([]string, error) {
	parsed, err := c.parseTrainingOutput(ref, file.OutputRules())
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return len(parsed.series[name]) > 0 })
	if len(names) == 0 || c.cfg.SurveyOutput == nil || !file.ReadsFinalValues() {
		return names, nil
	}
	err = c.withOutput(ref, func(o *recordedOutput) error {
		found, err := c.surveyOutput(c.effectiveRules(ref.Sweep, file), o, 0, nil)
		names = slices.DeleteFunc(names, func(name string) bool { return curveOf(found, name).Final })
		return err
	})
	return names, err
}
