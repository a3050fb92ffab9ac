package results

import (
	"cmp"
	"maps"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Source is a sweep to ask questions about.
type Source struct {
	Name        string // the sweep's
	File        *spec.Spec
	Batches     []*columns.Batch            // of its trials, in order of index
	Edits       []int64                     // as in sweeps.Sweep
	Annotations map[int64]sweeps.Annotation // user annotations of trials, by index
	Catalog     sweeps.MetricCatalog        // may be nil
	// Points calls fn with the points of a metric of a trial, in recorded order, until fn returns false.
	// Without Points, trials have no values at a step, no means and no curves.
	Points func(index int64, metric string, fn func(sweeps.Point) bool) error
}

// Trials visits the records of the trials of a sweep in the order of their indices, until fn returns false. It may be
// called more than once.
type Trials func(fn func(*sweeps.Trial) bool) error

// TrialsOf visits the trials of a list.
func TrialsOf(list []*sweeps.Trial) Trials {
	return func(fn func(*sweeps.Trial) bool) error {
		for _, t := range list {
			if !fn(t) {
				break
			}
		}
		return nil
	}
}

// Batches calls fn with the trials by column, and with their records, some thousands at a time, until fn fails.
func (t Trials) Batches(fn func(b *columns.Batch, records []*sweeps.Trial) error) error {
	const batchSize = 8192
	var builder columns.Builder
	var records []*sweeps.Trial
	flush := func() error {
		b, err := columns.OpenBytes(builder.Batch())
		if err == nil {
			err = fn(b, records)
		}
		records = records[:0]
		return err
	}
	var failed error
	err := t(func(x *sweeps.Trial) bool {
		builder.Add(x)
		records = append(records, x)
		if len(records) == batchSize {
			failed = flush()
		}
		return failed == nil
	})
	if err == nil && failed == nil && len(records) > 0 {
		failed = flush()
	}
	return cmp.Or(failed, err)
}

// ByColumn returns all trials by column.
func (t Trials) ByColumn() (list []*columns.Batch, err error) {
	err = t.Batches(func(b *columns.Batch, _ []*sweeps.Trial) error {
		list = append(list, b)
		return nil
	})
	return list, err
}

// filesOf returns the files of the sweeps.
func filesOf(sources []Source) (files []*spec.Spec) {
	for i := range sources {
		files = append(files, sources[i].File)
	}
	return files
}

// GoalsOf returns the goals of metrics that the files of sweeps name. If two files disagree about a metric, it has no goal.
func GoalsOf(files ...*spec.Spec) map[string]sweeps.Goal {
	goals, disputed := map[string]sweeps.Goal{}, map[string]bool{}
	for _, file := range files {
		for _, o := range file.Objectives() {
			if goals[o.Name] != "" && goals[o.Name] != o.Goal {
				disputed[o.Name] = true
			}
			goals[o.Name] = o.Goal
		}
	}
	maps.DeleteFunc(goals, func(name string, _ sweeps.Goal) bool { return disputed[name] })
	return goals
}

// ObjectiveOf returns the objective that all sweeps share; none if they have several.
func ObjectiveOf(files ...*spec.Spec) (o sweeps.Objective) {
	for i, file := range files {
		if i > 0 && file.Objective != o {
			return sweeps.Objective{}
		}
		o = file.Objective
	}
	return o
}
