package coordinator

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/search"
)

// earlyStoppers holds the early-stopping state of each sweep. The entry is nil for a sweep without a pruner or a target. Only the
// ingest loop uses it.
type earlyStoppers map[sweeps.SweepID]*earlyStopper

// earlyStopper applies a sweep's pruner and target to the points of its trials.
type earlyStopper struct {
	search.Pruner // nil if the sweep only has a target
	target        *float64
	objective     sweeps.Objective
	limits        sweeps.Limits          // the metric constraints that a trial must meet to reach the target
	attempts      map[int64]seen         // by the index of the trial
	reached       map[int64]string       // trials that reached the target, even if they violate the constraints
	last          map[lastKey]float64    // the last values of metrics with a limit
	lastReported  map[int64]sweeps.Point // the last value of each trial that the pruner received
	lengths       lengths
}

// lengths tracks how many values each trial has reported, in order to recognize the end of a training.
type lengths struct {
	of       map[int64]int          // the number of values that the pruner received, by trial
	result   map[int64]bool         // trials whose last value is their result
	open     map[int]map[int64]bool // by number of values, the trials that are not yet known to have ended
	complete map[int]bool           // numbers of values after which a trial ended by itself
}

// set records that a trial has n values.
func (l *lengths) set(trial int64, n int) {
	if l.of == nil {
		l.of, l.result, l.open, l.complete = map[int64]int{}, map[int64]bool{}, map[int]map[int64]bool{}, map[int]bool{}
	}
	before := l.of[trial]
	if delete(l.open[before], trial); len(l.open[before]) == 0 {
		delete(l.open, before)
	}
	if l.open[n] == nil {
		l.open[n] = map[int64]bool{}
	}
	l.of[trial], l.open[n][trial] = n, true
}

// lastKey names a metric of a trial.
type lastKey struct {
	trial  int64
	metric string
}

// seen is how much of a trial an earlyStopper has processed: the attempt, and the number of its points.
type seen struct {
	attempt int
	points  int64
}

// addEarlyStoppers creates the missing earlyStoppers of the batches' sweeps. It must run before their points are recorded.
func (c *Coordinator) addEarlyStoppers(batches []Batch) {
	for _, b := range batches {
		if _, edited := c.edited.LoadAndDelete(b.Ref.Sweep); edited {
			delete(c.earlyStoppers, b.Ref.Sweep)
		}
		if _, known := c.earlyStoppers[b.Ref.Sweep]; known {
			continue
		}
		e, err := c.newEarlyStopper(b.Ref.Sweep)
		if err != nil { // the next points try again
			c.cfg.Log.Error("early stopping waits until the sweep can be read", "sweep", b.Ref.Sweep, "err", err)
			continue
		}
		c.dropEarlyStoppers()
		c.earlyStoppers[b.Ref.Sweep] = e
	}
}

// dropEarlyStoppers removes the earlyStoppers of sweeps that have ended.
func (c *Coordinator) dropEarlyStoppers() {
	for id := range c.earlyStoppers {
		if sw, err := c.store.Sweep(string(id)); isNotFound(err) || err == nil && sw.State.Terminal() {
			delete(c.earlyStoppers, id)
		}
	}
}

// newEarlyStopper creates the earlyStopper of a sweep and replays the points that are already recorded. It returns only errors of
// the store.
func (c *Coordinator) newEarlyStopper(id sweeps.SweepID) (*earlyStopper, error) {
	sw, err := c.store.Sweep(string(id))
	if isNotFound(err) {
		return nil, nil // it was removed
	}
	if err != nil {
		return nil, err
	}
	l, err := c.specs.get(sw)
	if err != nil || l.spec.EarlyStop == nil && l.spec.Target == nil {
		return nil, nil //nolint:nilerr // a file that this version does not understand has no rules here
	}
	e := &earlyStopper{target: l.spec.Target, objective: l.spec.Objective, attempts: map[int64]seen{}}
	if e.target != nil {
		e.limits, e.reached, e.last = l.spec.Limits, map[int64]string{}, map[lastKey]float64{}
	}
	if l.spec.EarlyStop == nil {
		return e, nil
	}
	e.Pruner = l.spec.EarlyStop.NewPruner()
	trials, err := c.rows(id)
	if err != nil {
		return nil, err
	}
	for _, t := range trials {
		if t.Discarded() {
			continue
		}
		points, err := c.earlyStopPoints(e, t.Latest())
		if err != nil {
			return nil, err
		}
		e.observe(t.Index, points)
	}
	return e, nil
}

// earlyStopPoints reads an attempt's recorded points of the objective and of the constrained metrics.
func (c *Coordinator) earlyStopPoints(e *earlyStopper, ref sweeps.AttemptRef) (points []sweeps.Point, err error) {
	metrics := []string{e.objective.Name}
	for _, l := range e.limits {
		if !slices.Contains(metrics, l.Metric) {
			metrics = append(metrics, l.Metric)
		}
	}
	for _, metric := range metrics {
		readErr := c.metrics.Read(ref, metric, func(p sweeps.Point) bool { points = append(points, p); return true })
		err = cmp.Or(err, readErr)
	}
	return points, err
}

// checkEarlyStopping passes newly recorded points to the earlyStoppers of their sweeps. It closes sweeps that have reached their
// target, and returns the attempts to stop. next is the number of points that each attempt now has.
func (c *Coordinator) checkEarlyStopping(batches []Batch, next []int64) (stops []dispatch.EndEarly) {
	for i, b := range batches {
		e := c.earlyStoppers[b.Ref.Sweep]
		if e == nil || next[i] < b.First+int64(len(b.Points)) {
			continue // a gap: nothing was recorded
		}
		known := e.attempts[b.Ref.Index]
		if b.Ref.Attempt < known.attempt || b.Ref.Attempt == known.attempt && next[i] <= known.points {
			continue
		}
		points, have := b.Points, next[i]
		if b.Ref.Attempt == known.attempt {
			points = points[max(known.points-b.First, 0):]
		} else { // its series may begin with points of the attempt before
			recorded, err := c.earlyStopPoints(e, b.Ref)
			if err != nil { // the next points try again
				c.cfg.Log.Error("early stopping waits until the points can be read", "attempt", b.Ref, "err", err)
				continue
			}
			for k := range batches {
				if batches[k].Ref == b.Ref {
					have = max(have, next[k])
				}
			}
			points = recorded
			e.restart(b.Ref.Index)
			for _, l := range e.limits {
				delete(e.last, lastKey{b.Ref.Index, l.Metric})
			}
		}
		e.attempts[b.Ref.Index] = seen{b.Ref.Attempt, have}
		stop, enough := e.observe(b.Ref.Index, points)
		if stop != "" && !c.atEnd(e, b.Ref.TrialKey) {
			stops = append(stops, dispatch.EndEarly{Ref: b.Ref, Why: stop})
		}
		if enough != "" {
			c.enqueue(dispatch.TargetReached{Sweep: b.Ref.Sweep, Why: enough})
		}
	}
	return stops
}

// atEnd reports whether a trial that a rule wants to stop has finished its training anyway. The ingest loop is not told when trials
// end, so atEnd reads the records of the trials of the same length. If that fails, the trial keeps running until its next value.
func (c *Coordinator) atEnd(e *earlyStopper, trial sweeps.TrialKey) bool {
	l := &e.lengths
	if l.result[trial.Index] {
		return true
	}
	own, err := c.store.Rows(trial.Sweep, []int64{trial.Index})
	completed := func(n int) bool {
		if l.complete[n] || n < 1 {
			return l.complete[n]
		}
		rows, readErr := c.store.Rows(trial.Sweep, slices.Collect(maps.Keys(l.open[n])))
		err = cmp.Or(err, readErr)
		for _, t := range rows {
			if t != nil && t.State.Terminal() {
				delete(l.open[n], t.Index)
				l.complete[n] = l.complete[n] || t.State == sweeps.TrialFinished && t.Outcome.OK()
			}
		}
		return l.complete[n]
	}
	atEnd := err == nil && own[0] != nil && search.AtEnd(own[0].Params, l.of[trial.Index], e.lastReported[trial.Index].Step, completed)
	if err != nil {
		c.cfg.Log.Error("early stopping waits until the trials can be read", "sweep", trial.Sweep, "err", err)
	}
	return atEnd || err != nil
}

// restart forgets the values of a trial.
func (e *earlyStopper) restart(trial int64) {
	e.lengths.set(trial, 0)
	delete(e.lengths.result, trial)
	delete(e.reached, trial)
	delete(e.lastReported, trial)
	if e.Pruner != nil {
		e.Restart(trial)
	}
}

// observe processes new points of a trial. It returns the reason to stop the trial and the reason why the sweep needs no more
// trials; either may be empty. The first value that meets a rule decides, regardless of how the points were batched.
func (e *earlyStopper) observe(trial int64, points []sweeps.Point) (stop, enough string) {
	if e.lastReported == nil {
		e.lastReported = map[int64]sweeps.Point{}
	}
	count, hasResult := e.lengths.of[trial], e.lengths.result[trial]
	for _, p := range points {
		if p.Partial {
			continue
		}
		if slices.ContainsFunc(e.limits, func(l sweeps.Limit) bool { return l.Metric == p.Metric }) {
			e.last[lastKey{trial, p.Metric}] = p.Value
			if enough == "" {
				enough = e.keeping(trial)
			}
		}
		if p.Metric != e.objective.Name {
			continue
		}
		if p.Anew { // a better source of the metric was found: values read before do not count
			e.restart(trial)
			stop, enough, count = "", "", 0
		}
		if why := reaches(trial, e.objective, p.Value, e.target); why != "" && enough == "" {
			e.reached[trial] = why
			enough = e.keeping(trial)
		}
		last, has := e.lastReported[trial]
		isRepeated := has && search.Repeats(p, last)
		hasResult = p.Result // with its result the trial ends by itself
		if e.Pruner != nil && !isRepeated && !p.Result {
			e.lastReported[trial] = p
			count++
			if v := e.Report(trial, e.objective.Goal.Cost(p.Value)); stop == "" {
				stop = v.Why(e.objective.Goal)
			}
		}
	}
	e.lengths.set(trial, count)
	e.lengths.result[trial] = hasResult
	return stop, enough
}

// keeping says that a trial reached the target, if it keeps the limits on results.
func (e *earlyStopper) keeping(trial int64) string {
	value := func(metric string) float64 {
		if v, has := e.last[lastKey{trial, metric}]; has {
			return v
		}
		return math.NaN()
	}
	if e.limits.Violation(value) > 0 {
		return ""
	}
	return e.reached[trial]
}

// reaches says that a value of a trial reached the sweep's target; it is empty if the value did not.
func reaches(trial int64, o sweeps.Objective, value float64, target *float64) string {
	if target == nil || o.Goal.Better(*target, value) || math.IsNaN(value) {
		return ""
	}
	return fmt.Sprintf("trial %d reached %s %g, the target is %g", trial, o.Name, value, *target)
}
