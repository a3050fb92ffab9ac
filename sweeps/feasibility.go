package sweeps

import "math"

// ConstraintSet has a bit for each metric constraint of a sweep, by position. Those from the 64th on share the last bit.
type ConstraintSet uint64

// ConstraintCheck is what one trial shows about the metric constraints.
type ConstraintCheck struct {
	Violation float64       // see [MetricConstraints.Violation]
	Violated  ConstraintSet // by its last values; a metric that it has not reported is not among them
	Recovered ConstraintSet // violated by an earlier value, but not by the last one
}

// Check compares a trial with the constraints. values returns its last, lowest and highest value of a metric; last is NaN if it has none.
func (list MetricConstraints) Check(values func(metric string) (last, low, high float64)) (c ConstraintCheck) {
	for i, l := range list {
		last, low, high := values(l.Metric)
		over := l.RelativeExcess(last)
		c.Violation += max(0, over)
		switch bit := ConstraintSet(1) << min(i, 63); {
		case math.IsNaN(last): // not reported, so neither violated nor recovered
		case over > 0:
			c.Violated |= bit
		case low < high && max(l.RelativeExcess(low), l.RelativeExcess(high)) > 0:
			c.Recovered |= bit
		}
	}
	return c
}

// MetricRange returns the trial's values of a metric for [MetricConstraints.Check].
func (t *Trial) MetricRange(metric string) (last, low, high float64) {
	s := t.Shown().Metrics[metric] // the search must see what the ranking sees
	return t.LastValue(metric), s.Min, s.Max
}

// Feasibility decides whether a configuration satisfies the metric constraints. Each of its complete trials must, not only their mean.
//
// So must those that were stopped early, or early stopping would hide the seeds that violate a constraint. The exceptions are a metric
// that such a trial had not yet reported, and a constraint that another trial has recovered from, such as one on a sparsity that grows
// gradually. Failed, diverged and discarded trials are no evidence.
//
// The zero value has no trials. It allocates nothing, because a scan keeps one for each configuration.
type Feasibility struct {
	completeViolation    float64         // the largest violation of a complete trial
	stoppedViolation     float64         // the same of a stopped trial
	violators            ConstraintCheck // the stopped trials that reported a violation, combined
	recoveredConstraints ConstraintSet

	anyComplete bool
}

// Add adds a trial of the configuration.
func (f *Feasibility) Add(completion Completion, c ConstraintCheck) {
	switch completion {
	case CompletionFull:
		f.anyComplete = true
		f.completeViolation = max(f.completeViolation, c.Violation)
	case CompletionStopped:
		f.stoppedViolation = max(f.stoppedViolation, c.Violation)
		if c.Violated != 0 {
			f.violators.Violated |= c.Violated
			f.violators.Violation = max(f.violators.Violation, c.Violation)
		}
	default:
		return
	}
	f.recoveredConstraints |= c.Recovered
}

// ViolatedBy reports whether a trial makes the configuration infeasible. All trials must have been added.
func (f *Feasibility) ViolatedBy(completion Completion, c ConstraintCheck) bool {
	if completion == CompletionStopped {
		return c.Violated&^f.recoveredConstraints != 0
	}
	return completion == CompletionFull && c.Violation > 0
}

// Violation returns how far the configuration is from feasible, or 0 if it is feasible. If it has only stopped trials, those are its
// result, so the exceptions do not apply.
func (f *Feasibility) Violation() float64 {
	switch {
	case !f.anyComplete:
		return f.stoppedViolation
	case f.ViolatedBy(CompletionStopped, f.violators):
		return max(f.completeViolation, f.violators.Violation)
	}
	return f.completeViolation
}
