package curves

import (
	"fmt"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// A script that reports a name such as duration_s in one trial means its own value in all trials, even in one that omits it. So swath stops
// measuring a metric once a trial has reported it, and warns about the values that it has measured until then.

// MeasuredMetrics returns those of [spec.Spec.MeasuredMetrics] that no trial of the sweep has reported.
func (c *Curves) MeasuredMetrics(id sweeps.SweepID, file *spec.Spec) ([]string, error) {
	names := file.MeasuredMetrics()
	if len(names) == 0 {
		return nil, nil
	}
	marks, _, err := c.readMarks(marksOfSweep(id))
	return slices.DeleteFunc(names, func(name string) bool { return marks.reportedMetrics[name] }), err
}

// selectMetricsToMeasure returns the measured metrics that an ended attempt lacks, and records which ones it has reported.
func (c *Curves) selectMetricsToMeasure(file *spec.Spec, ref sweeps.AttemptRef, metrics map[string]sweeps.Summary) (missing []string, err error) {
	names, err := c.MeasuredMetrics(ref.Sweep, file)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	marks, unlisted, err := c.readMarks(ref) // an edit may name a metric that the trial has printed
	if err != nil {
		return nil, err
	}
	var reported []string
	for _, name := range names {
		if metrics[name].Count+unlisted[name].Count == 0 {
			missing = append(missing, name)
		} else if !marks.isMeasured(name, metrics) {
			reported = append(reported, name)
		}
	}
	return missing, c.storeReportedMarks(ref.Sweep, reported)
}

// mixedValuesWarnings warns about the trials whose value of a metric was measured, although the script reports it in others.
func (c *Curves) mixedValuesWarnings(sw *sweeps.Sweep, name string) (sweeps.Warnings, error) {
	all, _, err := c.readMarks(marksOfSweep(sw.ID))
	if _, wasMeasured := all.measuredValues[name]; !wasMeasured || !all.reportedMetrics[name] {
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
		Problem: fmt.Sprintf("it reported no %s, unlike later trials, so its value is swath's measurement, and may not be comparable with theirs", name),
		Fix:     "run it again with `swath rerun`, or exclude it with `swath discard`",
	})}, err
}
