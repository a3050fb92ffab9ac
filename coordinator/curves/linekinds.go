package curves

import (
	"math"

	"swath/sweeps"
)

// CountedLines returns which values of a sweep's objective count, as it was last committed.
func (c *Curves) CountedLines(id sweeps.SweepID) (sweeps.CountedLines, error) {
	if counted, known := c.countedLines.Get(id); known {
		return counted, nil
	}
	sw, err := c.store.Sweep(string(id))
	if err != nil {
		return sweeps.CountedLines{}, ignoreNotFound(err)
	}
	return c.countedLines.GetOrCompute(id, func() sweeps.CountedLines { return sw.CountedLines }), nil // a commit may have come first
}

// dropUncountedResult takes the result from an attempt whose values do not count: it was stopped before its first validation, or it has only
// printed an objective that its sweep reports. The dispatcher warns about a whole run of the second kind.
func (c *Curves) dropUncountedResult(ref sweeps.AttemptRef, out *sweeps.Outcome) error {
	if out.Source == nil || !out.Source.Kind.IsPrinted() || !out.Class.FinishesTrial() {
		return nil
	}
	counted, err := c.CountedLines(ref.Sweep)
	if err != nil || !counted.Excludes(out.Source.Kind) || (out.OK() && !counted.Reported) {
		return err
	}
	none := sweeps.Point{Metric: out.Source.Metric, Value: math.NaN(), Time: c.cfg.Now(), Anew: true, Partial: true}
	if !out.OK() {
		out.Source = nil
	}
	return c.appendPoints(ref, []sweeps.Point{none})
}
