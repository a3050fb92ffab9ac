package export

import (
	"cmp"
	"iter"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Source is the sweep to export, with functions that read its trials and points.
type Source struct {
	*sweeps.SweepStatus
	Spec        *spec.Spec                  // its file
	Annotations map[int64]sweeps.Annotation // user annotations of trials, by index
	Now         time.Time                   // bounds the duration of trials that still run
	// Trials visits the trials in order of index. It may be called several times.
	Trials results.Trials
	// Series visits the points of all trials in order of index, and metric by metric in each trial, until fn
	// returns false. It may be called several times.
	Series func(fn func(index int64, points []sweeps.Point) bool) error
}

// ResultWarnings returns the warnings that affect the exported results. That another sweep has a better result does not.
func (s *Source) ResultWarnings() sweeps.Warnings {
	return s.AllWarnings.AtLeastLevel(sweeps.LevelResults).WithoutKind(sweeps.WarnBetterEarlier)
}

// forEachTrial visits the trials, each with its record and with a cursor for columns, and stops at an error of fn.
func (s *Source) forEachTrial(fn func(t *sweeps.Trial, at results.Cursor) error) error {
	return s.Trials.Batches(func(b *columns.Batch, records []*sweeps.Trial) (err error) {
		readErr := results.EachRowOf(&results.Source{Name: s.Name, Annotations: s.Annotations}, results.ObjectivesOf(s.Spec), b, s.Now, func(at results.Cursor) bool {
			err = fn(records[0], at)
			records = records[1:]
			return err == nil
		})
		return cmp.Or(err, readErr)
	})
}

// fields returns the names of the trials' parameters and metrics.
func (s *Source) fields() (results.Fields, error) {
	var fields results.Fields
	for _, p := range s.Spec.Space.Parameters() {
		fields.AddParam(p.Name)
	}
	for _, o := range s.Spec.Objectives() { // an import takes the columns before the first objective for parameters
		fields.AddObjective(o)
	}
	if len(s.Annotations) > 0 {
		fields.AddAnnotations()
	}
	return fields, s.Trials.Batches(func(b *columns.Batch, _ []*sweeps.Trial) error {
		fields.Observe(b, results.ObjectivesOf(s.Spec))
		return nil
	})
}

// forEachTrialWithPoints visits the trials together with their points. The points can only be read while fn runs.
func (s *Source) forEachTrialWithPoints(fn func(t *sweeps.Trial, at results.Cursor, points pointSeq) error) error {
	type piece struct {
		index  int64
		points []sweeps.Point
	}
	var readErr error
	next, stop := iter.Pull(func(yield func(piece) bool) {
		readErr = s.Series(func(index int64, points []sweeps.Point) bool { return yield(piece{index, points}) })
	})
	defer stop()
	current, more := next()
	err := s.forEachTrial(func(t *sweeps.Trial, at results.Cursor) error {
		for more && current.index < t.Index { // skip points that fn did not read, and points of trials that started after the rows were read
			current, more = next()
		}
		err := fn(t, at, func(yield func(sweeps.Point) bool) {
			for more && current.index == t.Index {
				for _, p := range current.points {
					if !yield(p) {
						return
					}
				}
				current, more = next()
			}
		})
		return cmp.Or(err, readErr)
	})
	return cmp.Or(err, readErr)
}

// pointSeq are the points of a trial, metric by metric. They can be read once.
type pointSeq = iter.Seq[sweeps.Point]
