package curves

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// The time and the memory that a sweep file names become series of one value, so they work wherever a reported metric does. Only a complete
// training gets them, because one that was pruned would win by being short.

// recordMeasurement adds the measured metrics that are missing to the series and the summaries of a complete training.
// The worker's measurement may be nil or incomplete. The missing values are then estimated, and the result is a warning about that.
func (c *Curves) recordMeasurement(names []string, ref sweeps.AttemptRef, m *sweeps.Measurement, ran time.Duration, metrics map[string]sweeps.Summary) (warning sweeps.Hint, err error) {
	reported, err := c.reportedMetrics(ref, names)
	if err == nil {
		err = c.storeReportedMarks(ref.Sweep, reported)
	}
	missing := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(reported, name) || hasValue(metrics[name]) })
	if err != nil || len(missing) == 0 {
		return warning, err
	}
	attempts, err := c.TrainingAttempts(ref)
	if err != nil {
		return warning, err
	}
	if m == nil || (!m.Resumed && c.mayHaveResumedOnItsOwn(attempts, metrics)) {
		m = &sweeps.Measurement{}
	}
	estimate, err := c.estimateMeasurement(attempts, ran)
	if err != nil {
		return warning, err
	}

	var lastStep int64
	for _, s := range metrics {
		lastStep = max(lastStep, s.LastStep)
	}
	var points []sweeps.Point
	var estimated []string
	for _, name := range missing {
		value := m.Value(name)
		if value == 0 && estimate.Value(name) > 0 {
			value, estimated = estimate.Value(name), append(estimated, name)
		}
		if value > 0 {
			const precision = 1e6 // further digits are noise
			p := sweeps.Point{Metric: name, Step: lastStep, Value: math.Ceil(value*precision) / precision, Time: c.cfg.Now(), Anew: true}
			points, metrics[name] = append(points, p), sweeps.Summary{}.Add(p)
		}
	}
	if len(estimated) > 0 {
		warning = sweeps.Hintf(sweeps.WarnMeasurement, "its %s is only an estimate from the records of its attempts, which include lost work, miss short peaks, "+
			"and do not show whether it shared its worker; hint: to measure it, rerun the trial", strings.Join(estimated, " and "))
	}
	if err := c.storeMeasuredMarks(ref, points); err != nil { // first, so that a repetition after a crash does not take the values for reported ones
		return warning, err
	}
	return warning, c.appendPoints(ref, points)
}

// mayHaveResumedOnItsOwn reports whether the last attempt may owe something to an earlier one, although swath has restored nothing. Only a
// whole curve of its own shows that it started afresh.
func (c *Curves) mayHaveResumedOnItsOwn(attempts []sweeps.AttemptRef, metrics map[string]sweeps.Summary) bool {
	hasCurve := slices.ContainsFunc(slices.Collect(maps.Values(metrics)), sweeps.Summary.IsCurve)
	return len(attempts) > 1 && (!hasCurve || c.hasResumedOnItsOwn(attempts, metrics))
}

// hasResumedOnItsOwn reports whether a curve of the last attempt begins with the points of an earlier one. If swath has restored nothing, the script
// then keeps its own checkpoints, and the worker has measured only the end of the training.
func (c *Curves) hasResumedOnItsOwn(attempts []sweeps.AttemptRef, metrics map[string]sweeps.Summary) bool {
	last := len(attempts) - 1
	for name := range metrics {
		firstTime := func(ref sweeps.AttemptRef) (first time.Time) {
			_ = c.metrics.Read(ref, name, func(p sweeps.Point) bool { first = p.Time; return false }) // recording the result reports a broken store
			return first
		}
		if slices.ContainsFunc(attempts[:last], func(earlier sweeps.AttemptRef) bool { return firstTime(earlier).Equal(firstTime(attempts[last])) }) {
			return true
		}
	}
	return false
}

// estimateMeasurement adds up the run times and the sampled memory of a training's attempts. ran is the run time of the last one.
func (c *Curves) estimateMeasurement(attempts []sweeps.AttemptRef, ran time.Duration) (sum sweeps.Measurement, err error) {
	sum.Seconds = ran.Seconds()
	for i, ref := range attempts {
		usage, err := c.metrics.Summaries(UsageRef(ref))
		if err != nil {
			return sum, err
		}
		sum = sum.Plus(sweeps.Measurement{Memory: usage[sweeps.UsageMemory].Max, GPUMemory: usage[sweeps.UsageGPUMemory].Max})
		t, err := c.readTrial(ref.TrialKey)
		if err != nil {
			return sum, ignoreNotFound(err)
		}
		for _, a := range t.AllAttempts() {
			if i < len(attempts)-1 && a.Attempt == ref.Attempt && !a.Started.IsZero() {
				sum.Seconds += max(0, a.Ended.Sub(a.Started).Seconds())
			}
		}
	}
	return sum, nil
}

// measureAttempt is recordMeasurement for an attempt that has just ended.
func (c *Curves) measureAttempt(ref sweeps.AttemptRef, out *sweeps.Outcome, ran time.Duration, metrics map[string]sweeps.Summary) error {
	m := out.Measurement
	out.Measurement = nil // the series have it
	file, err := c.currentSpec(ref.Sweep)
	if file == nil || len(file.MeasuredMetrics()) == 0 {
		return err
	}
	t, err := c.readTrial(ref.TrialKey)
	if err != nil {
		return ignoreNotFound(err)
	}
	var names []string
	if isCompleteTraining(t, out.Class) {
		if names, err = c.MeasuredMetrics(ref.Sweep, file); err != nil {
			return err
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return isSingleNaN(metrics[name]) }) // the script has reported it
	// The worker's doubts apply only to the values that the trial gets.
	if !slices.Contains(names, sweeps.MeasuredDuration) {
		removeWarnings(out, func(k sweeps.WarningKind) bool { return k == sweeps.WarnTiming })
	}
	if len(names) == 0 {
		removeWarnings(out, func(k sweeps.WarningKind) bool { return k == sweeps.WarnMeasurement })
		return nil
	}
	warning, err := c.recordMeasurement(names, ref, m, ran, metrics)
	out.AddHints(ref.Index, warning)
	return err
}

// isCompleteTraining reports whether a trial's attempt of this class has trained to its end. The rule plateau ends a training that has converged.
func isCompleteTraining(t *sweeps.Trial, class sweeps.Class) bool {
	return class == sweeps.ClassOK || (class == sweeps.ClassStopped && t.Pruning.Kind == sweeps.StopAtPlateau)
}

// measureEndedTrial is recordMeasurement for a trial that ended before an edit named the metrics.
func (c *Curves) measureEndedTrial(names []string, t *sweeps.Trial) (sweeps.Hint, error) {
	if t.IsReused() || !isCompleteTraining(t, t.Outcome.Class) || len(names) == 0 {
		return sweeps.Hint{}, nil
	}
	metrics, err := c.metrics.Summaries(t.LatestAttempt())
	if err != nil {
		return sweeps.Hint{}, err
	}
	return c.recordMeasurement(names, t.LatestAttempt(), nil, t.Duration(t.Ended), metrics)
}

// unmeasuredWarning warns about the complete trials that have no value of a measured metric.
func unmeasuredWarning(metric string, trials []int64) sweeps.Warning {
	requirement := map[string]string{
		sweeps.MeasuredDuration:  "a worker that times the trial",
		sweeps.MeasuredMemory:    "a Linux worker, and a trial that runs for some tenths of a second",
		sweeps.MeasuredGPUMemory: "a GPU in `resources`, and a driver that reports the trial's memory while it runs",
	}
	return sweeps.WarningForTrials(trials, sweeps.Warning{
		Kind:    sweeps.WarnMeasurement,
		Problem: fmt.Sprintf("its %s could not be measured", metric),
		Fix:     fmt.Sprintf("if the trial ran before the sweep file named it, use `swath rerun`; measuring also requires %s, or else the script must report it", requirement[metric]),
	})
}
