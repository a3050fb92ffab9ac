package upload

import (
	"maps"
	"slices"
	"time"

	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// A checkpoint carries the [sweeps.Measurement] of the training that led to it. This file adds an attempt's own part.

// measurementUntil returns the measurement of the training up to a time and a position in the attempt's output. It is nil if the sweep
// measures nothing, or if the attempt resumed from a checkpoint that has no measurement.
func (at *Attempt) measurementUntil(end time.Time, read exec.Position) *sweeps.Measurement {
	own, r := at.Measure(end), at.readRestoreRecord()
	switch {
	case r.Report == 0, at.hasStartedOver(r, read):
		return &own
	case r.Measurement == nil:
		return nil
	}
	own.Resumed = true
	return new(own.Plus(*r.Measurement))
}

// measurementAtSave returns the measurement for a checkpoint whose files were written at a time; nil for none.
func (at *Attempt) measurementAtSave(then exec.Moment, written time.Time) (*sweeps.Measurement, error) {
	if at.Measure == nil {
		return nil, nil
	}
	read, err := at.Output.PositionAt(then)
	return at.measurementUntil(written, read), err
}

// FinalMeasurement returns the measurement of a training that ended at a time, and the doubts about it; nil if there is none.
func (at *Attempt) FinalMeasurement(end time.Time, read exec.Position) (m *sweeps.Measurement, hints []sweeps.Hint) {
	if at.Measure == nil || at.IsLocalOnly {
		return nil, nil
	}
	m = at.measurementUntil(end, read)
	if m == nil {
		return nil, nil
	}
	names := slices.DeleteFunc(sweeps.MeasuredMetrics(at.Task.Metrics), read.Has)
	if m.MissedSamples && slices.ContainsFunc(names, func(name string) bool { return name != sweeps.MeasuredDuration }) {
		hints = append(hints, sweeps.Hintf(sweeps.WarnMeasurement, "its memory was not sampled while its worker was down, so its peak may be higher; "+
			"hint: to measure it again, use `swath rerun` with --fresh"))
	}
	if !slices.Contains(names, sweeps.MeasuredDuration) {
		return m, hints
	}
	if m.SharedWorker {
		hints = append(hints, sweeps.Hintf(sweeps.WarnTiming, "it shared its worker with other trials, which may have increased its %s; "+
			"hint: for comparable times, repeat it with `swath rerun` and --fresh, and run one trial per machine with --slots 1", sweeps.MeasuredDuration))
	}
	if m.Resumed && !at.showsContinuation(at.readRestoreRecord(), read) {
		hints = append(hints, sweeps.Hintf(sweeps.WarnMeasurement, "its %s includes the time up to its checkpoint, but its output does not show that it "+
			"resumed from there; hint: print the epoch or the step with each value", sweeps.MeasuredDuration))
	}
	return m, hints
}

// hasStartedOver reports whether the script has ignored its checkpoint, so that the result owes nothing to earlier attempts.
func (at *Attempt) hasStartedOver(r restoreRecord, read exec.Position) bool {
	return at.hasReplacedCurves(r, read) && !at.mayHaveLoadedCheckpoint(r, at.replacedCurves(r, read)...)
}

// showsContinuation reports whether a script was given its checkpoint, or has continued counting from it.
func (at *Attempt) showsContinuation(r restoreRecord, read exec.Position) bool {
	for name, now := range countersIn(at.printedLines(at.currentMoment())) {
		if before, has := r.Counters[name]; has && now.First > before.First {
			return true
		}
	}
	continuesCurve := func(metric string) bool {
		c := at.resumedCurveOf(metric, r, read)
		return len(c.inheritedPoints) > 0 && len(c.newPoints) > 0 && c.newPoints[0].Place != protocol.Nowhere
	}
	return at.Task.Trainer != "" || r.Passed || slices.ContainsFunc(slices.Collect(maps.Keys(read.Resumed.Joined)), continuesCurve)
}
