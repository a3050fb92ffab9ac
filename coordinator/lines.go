package coordinator

import (
	"context"
	"math"
	"slices"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// countedLines returns which values of a sweep's objective count, as it was last committed.
func (c *Coordinator) countedLines(id sweeps.SweepID) (sweeps.CountedLines, error) {
	if counted, known := c.lines.Get(id); known {
		return counted, nil
	}
	sw, err := c.store.Sweep(string(id))
	if err != nil {
		return sweeps.CountedLines{}, unlessNotFound(err)
	}
	return c.lines.Of(id, func() sweeps.CountedLines { return sw.CountedLines }), nil // a commit may have come first
}

// Classify lets a sweep learn from the kind of values that an attempt has, and marks the attempt's new points as partial if that kind does
// not count, so that they prune no trial. The lesson is committed before the points are, so a restart cannot lose it.
func (s *Session) Classify(ctx context.Context, ref sweeps.AttemptRef, kind sweeps.LineKind, points []sweeps.Point) error {
	if kind.Metric == "" || !s.c.fence.passes(s.worker, ref) {
		return nil
	}
	file, err := s.c.currentSpec(ref.Sweep)
	if file == nil || kind.Metric != file.ReadObjective() { // the attempt may have started before an edit
		return err
	}
	kind.Reported = kind.Reported && file.ReadsFinalValues() && !file.ReadRules()[0].Confirmed
	counted, err := s.c.countedLines(ref.Sweep)
	if err != nil {
		return err
	}
	// The kind is that of the last points. Those before a restart of the series have already been replaced.
	isExcluded := counted.Excludes(kind)
	for i, p := range slices.Backward(points) {
		if p.Metric == kind.Metric {
			points[i].Partial = p.Partial || isExcluded
			isExcluded = isExcluded || p.Anew
		}
	}
	if counted.Learn(kind) == counted {
		return nil
	}
	defer s.keepAlive()()
	return s.c.apply(ctx, dispatch.LinesSeen{Sweep: ref.Sweep, Kind: kind})
}

// dropUncounted takes the result from an attempt whose values do not count: it was stopped before its first validation, or it has only
// printed an objective that its sweep reports. The dispatcher warns about a whole run of the second kind.
func (c *Coordinator) dropUncounted(ref sweeps.AttemptRef, out *sweeps.Outcome) error {
	if out.Source == nil || !out.Source.Kind.IsPrinted() || !out.Class.Finishes() {
		return nil
	}
	counted, err := c.countedLines(ref.Sweep)
	if err != nil || !counted.Excludes(out.Source.Kind) || out.OK() && !counted.Reported {
		return err
	}
	none := sweeps.Point{Metric: out.Source.Metric, Value: math.NaN(), Time: c.cfg.Now(), Anew: true, Partial: true}
	if !out.OK() {
		out.Source = nil
	}
	return c.appendPoints(ref, []sweeps.Point{none})
}

// wasStoppedUncounted reports whether dropUncounted has taken the result of a stopped trial.
func wasStoppedUncounted(t *sweeps.Trial, objective string) bool {
	result := t.Metrics[objective]
	return t.Outcome.Class == sweeps.ClassStopped && result.Count == 1 && math.IsNaN(result.Last)
}
