package curves

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A script that reports a name such as duration_s in one trial means its own value in all trials, even in one that omits it. So swath does not
// measure a metric while a finished trial has a reported value of it, and warns about the values that it has measured before.

// maxTrialsSearchedForReports bounds the cost for an ordinary sweep. If a later trial reports the name, a mark lifts the limit.
const maxTrialsSearchedForReports = 100

// MeasuredMetrics returns those of [spec.Spec.MeasuredMetrics] that no finished trial of the sweep has reported.
func (c *Curves) MeasuredMetrics(id sweeps.SweepID, file *spec.Spec) ([]string, error) {
	names := file.MeasuredMetrics()
	if len(names) == 0 {
		return nil, nil
	}
	all, _, err := c.readMarks(marksOfSweep(id))
	searched := 0
	scanErr := c.store.Trials(id, 0, func(t *sweeps.Trial) bool {
		if t.State == sweeps.TrialFinished && err == nil {
			var reported []string
			reported, err = c.reportedMetrics(t.LatestAttempt(), names)
			names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(reported, name) })
			searched++
		}
		expectsReport := slices.ContainsFunc(names, func(name string) bool { return all.reportedMetrics[name] })
		return len(names) > 0 && (searched < maxTrialsSearchedForReports || expectsReport)
	})
	return names, errors.Join(err, scanErr)
}

// reportedMetrics returns those of some metrics that the script has reported in an attempt, even if the sweep file did not name them then.
func (c *Curves) reportedMetrics(ref sweeps.AttemptRef, names []string) ([]string, error) {
	series, err := c.metrics.Summaries(ref)
	marks, unlisted, marksErr := c.readMarks(ref)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return unlisted[name].Count == 0 && (!hasValue(series[name]) || marks.isMeasured(name, series))
	}), errors.Join(err, marksErr)
}

// hasValue ignores the single NaN that a reread records if a pattern finds nothing.
func hasValue(s sweeps.Summary) bool { return s.Count > 0 && !isSingleNaN(s) }

func isSingleNaN(s sweeps.Summary) bool { return s.Count == 1 && math.IsNaN(s.Last) }

// mixedValuesWarnings warns about the trials whose value of a metric was measured, although the script reports it in others.
func (c *Curves) mixedValuesWarnings(sw *sweeps.Sweep, name string) (sweeps.Warnings, error) {
	all, _, err := c.readMarks(marksOfSweep(sw.ID))
	if _, wasMeasured := all.measuredValues[name]; !wasMeasured && sw.ReusedTrials == 0 {
		return nil, err
	}
	var trials []int64
	err = c.Trials(sw, func(t *sweeps.Trial) bool {
		marks, _, err := c.readMarks(t.LatestAttempt())
		if err == nil && t.State == sweeps.TrialFinished && marks.isMeasured(name, t.Metrics) {
			trials = append(trials, t.Index)
		}
		return true
	})
	if len(trials) == 0 {
		return nil, err
	}
	return sweeps.Warnings{sweeps.WarningForTrials(trials, sweeps.Warning{
		Kind:    sweeps.WarnMeasurement,
		Problem: fmt.Sprintf("it reported no %s, unlike other trials, so its value is swath's measurement, and may not be comparable with theirs", name),
		Fix:     fmt.Sprintf("to drop that value, run `swath rerun %s --fresh`", shell.Quote(fmt.Sprintf("%s/%d", sw.Name, trials[0]))),
	})}, err
}
