package coordinator

import "swath/sweeps"

// A warning stays with the sweep that ran a trial, and its remedy is to run the trial again. So a result that a warning casts doubt on
// is not reused. The warnings about the objective and derived metrics are the exception: the new sweep computes its own.

// sourceSweeps has the sweeps that one lookup of results has read; nil for those that cannot be read.
type sourceSweeps map[sweeps.SweepID]*sweeps.Sweep

// sweepThatRan returns the sweep in which a trial ran, or the trial whose result it reuses; nil if it cannot be read.
func (c *Coordinator) sweepThatRan(read sourceSweeps, t *sweeps.Trial) *sweeps.Sweep {
	id := t.Latest().Sweep
	if _, has := read[id]; !has {
		sw, err := c.store.Sweep(string(id))
		if err != nil {
			sw = nil
		}
		read[id] = sw
	}
	return read[id]
}

// isDoubted reports whether a warning affects the result of a trial.
func (c *Coordinator) isDoubted(read sourceSweeps, t *sweeps.Trial) bool {
	sw := c.sweepThatRan(read, t)
	return sw == nil || sw.Warnings.Doubt(t.Latest().Index) || c.mayDifferFromPlainRun(t)
}

// ranEditedCode reports whether a trial ran other code than was submitted, in a sweep whose trials differ in their code.
func (c *Coordinator) ranEditedCode(read sourceSweeps, t *sweeps.Trial) bool {
	sw := c.sweepThatRan(read, t)
	return sw != nil && len(sw.Codes) > 1 && !sweeps.SameCode(t.Code(), sw.Code.Version)
}
