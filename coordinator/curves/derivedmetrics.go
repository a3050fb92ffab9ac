package curves

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// The series of derived metrics are not stored. A View computes them whenever they are read, so they always agree with their inputs
// and with the current sweep file, even after a resume, a reread or an edit. Only their summaries are stored, in the records of ended
// trials, like those of any metric.

// View has the metrics of attempts as a sweep defines them: the recorded ones and the derived ones. The attempt of a reused trial
// belongs to another sweep.
type View struct {
	c    *Curves
	file *spec.Spec // nil if the sweep was removed, or if this version cannot read its file
	// onlyStable leaves out the derived values that a running attempt could still change. Early stopping judges only the others.
	onlyStable bool
}

// ViewOf returns the view of a sweep.
func (c *Curves) ViewOf(id sweeps.SweepID) (View, error) {
	file, err := c.currentSpec(id)
	return View{c: c, file: file}, err
}

// View returns the view of a sweep with a given file.
func (c *Curves) View(file *spec.Spec) View { return View{c: c, file: file} }

// StableView returns the view without the derived values that a running attempt could still change.
func (c *Curves) StableView(file *spec.Spec) View { return View{c: c, file: file, onlyStable: true} }

// File returns the file of the view's sweep; nil if it cannot be read.
func (v View) File() *spec.Spec { return v.file }

func (v View) derivedNames() []string {
	if v.file == nil {
		return nil
	}
	return v.file.DerivedMetrics()
}

func (v View) newDeriver(ref sweeps.AttemptRef) (*spec.Deriver, error) {
	t, err := v.c.readTrial(ref.TrialKey)
	if ignoreNotFound(err) != nil {
		return nil, err
	}
	recorded, err := v.c.metrics.Summaries(ref)
	if err != nil {
		return nil, err
	}
	d := &spec.Deriver{Spec: v.file, Read: func(metric string) (points []sweeps.Point, err error) {
		n := recorded[metric].Count
		points = make([]sweeps.Point, 0, n+n/16) // more may have arrived
		err = v.c.metrics.Read(ref, metric, func(p sweeps.Point) bool { points = append(points, p); return true })
		return points, err
	}}
	if t != nil {
		d.Params = t.Params
	}
	if !v.onlyStable {
		d.Aggregate = func(metric string, series []sweeps.Point) (float64, error) {
			rule, summary := v.file.Aggregation(metric), sweeps.Summarize(series)
			if rule.Last == sweeps.AllValues && v.c.lastValueIsMean(v.file, ref, metric, summary) {
				return summary.Last, nil
			}
			return rule.Apply(summary, series).Last, nil
		}
	}
	return d, nil
}

// Derive computes a derived metric of an attempt.
func (v View) Derive(ref sweeps.AttemptRef, metric string) (spec.Derivation, error) {
	d, err := v.newDeriver(ref)
	if err != nil {
		return spec.Derivation{}, err
	}
	return d.Derive(metric)
}

// Read is [MetricStore.Read].
func (v View) Read(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error {
	switch derived := v.derivedNames(); {
	case slices.Contains(derived, metric):
		series, err := v.Derive(ref, metric)
		for _, p := range series.Points {
			if !fn(p) {
				break
			}
		}
		return err
	case metric != "" || len(derived) == 0:
		return v.c.metrics.Read(ref, metric, fn)
	}

	// An empty name asks for all metrics, including the derived ones.
	all, err := v.Summaries(ref)
	more := true
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if more && err == nil && name != "" {
			err = v.Read(ref, name, func(p sweeps.Point) bool { more = fn(p); return more })
		}
	}
	return err
}

// Summaries is [MetricStore.Summaries].
func (v View) Summaries(ref sweeps.AttemptRef) (map[string]sweeps.Summary, error) {
	metrics, err := v.c.metrics.Summaries(ref)
	if err != nil {
		return nil, err
	}
	return metrics, v.addDerived(ref, metrics)
}

// addDerived adds the derived metrics to the summaries of an attempt's recorded series.
func (v View) addDerived(ref sweeps.AttemptRef, metrics map[string]sweeps.Summary) error {
	names := v.derivedNames()
	if len(names) == 0 || len(metrics) == 0 {
		return nil
	}
	d, err := v.newDeriver(ref)
	if err != nil {
		return err
	}
	for _, name := range names {
		series, err := d.Derive(name)
		if err != nil {
			return fmt.Errorf("derive %q of %s: %w", name, ref, err)
		}
		delete(metrics, name)
		if len(series.Points) > 0 {
			metrics[name] = sweeps.Summarize(series.Points)
		}
	}
	return nil
}

// ObjectiveAtCheckpoint returns the objective's value at a checkpoint. If the objective is derived, the worker has sent the value of its first input.
// The points may arrive after the checkpoint, so a sweep that ranks checkpoints waits briefly for them.
func (c *Curves) ObjectiveAtCheckpoint(ctx context.Context, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint) float64 {
	v, err := c.ViewOf(ref.Sweep)
	if err != nil {
		return math.NaN()
	}
	if v.file == nil || !v.file.IsDerived(v.file.Objective.Name) || math.IsNaN(ckpt.Value) {
		return ckpt.Value
	}
	const maxPolls, pollInterval = 40, 25 * time.Millisecond
	for range maxPolls {
		value, known, err := v.derivedObjectiveAt(ref, ckpt)
		if known {
			return value
		}
		if err != nil || !v.file.KeepsBestEpochs() || ctx.Err() != nil {
			break
		}
		time.Sleep(pollInterval)
	}
	return math.NaN() // a final checkpoint gets the last value when its trial ends
}

// derivedObjectiveAt returns the derived objective at the step at which its first input had a checkpoint's value.
func (v View) derivedObjectiveAt(ref sweeps.AttemptRef, ckpt sweeps.Checkpoint) (value float64, known bool, err error) {
	d, err := v.newDeriver(ref)
	if err != nil {
		return 0, false, err
	}
	input, err := d.Derive(v.file.WorkerObjective())
	if err != nil {
		return 0, false, err
	}
	// If the value occurs several times, take the last one up to the checkpoint's step, or else the first.
	var saved *sweeps.Point
	for i, p := range input.Points {
		if p.Value == ckpt.Value && (saved == nil || p.Step <= ckpt.Step) {
			saved = &input.Points[i]
		}
	}
	if saved == nil {
		return 0, false, nil
	}
	d.Aggregate = func(_ string, series []sweeps.Point) (float64, error) { return series[len(series)-1].Value, nil } // no mean describes one model
	objective, err := d.Derive(v.file.Objective.Name)
	for _, p := range objective.Points {
		if p.Progress() == saved.Progress() {
			value, known = p.Value, true
		}
	}
	return value, known, err
}

// dropObjectiveAdvice drops a worker's advice that the objective has no value, if it is about an input of a derived objective, or about a
// measured metric. MetricWarnings reports those.
func (c *Curves) dropObjectiveAdvice(id sweeps.SweepID, out *sweeps.Outcome, metrics map[string]sweeps.Summary) error {
	if out.Hint.Text == "" {
		return nil
	}
	file, err := c.currentSpec(id)
	if file == nil {
		return err
	}
	lacksInput := file.IsDerived(file.Objective.Name) && metrics[file.WorkerObjective()].Count == 0
	if !lacksInput && !file.IsMeasured(file.WorkerObjective()) {
		return nil
	}
	if out.Hint.Kind == sweeps.WarnPattern {
		out.Hint = sweeps.Hint{}
	}
	if out.Resumption != nil {
		out.Resumption.Warnings = out.Resumption.Warnings.WithoutKind(sweeps.WarnPattern)
	}
	return nil
}
