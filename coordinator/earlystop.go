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

// earlyStoppers decide on early stops while points are recorded. They belong to the ingest loop.
type earlyStoppers map[sweeps.SweepID]*earlyStopper

// earlyStopper is a sweep with a rule for early stopping or a target; nil for any other sweep.
type earlyStopper struct {
	search.Pruner // nil where every trial may run to its end
	target        *float64
	objective     sweeps.Objective
	limits        sweeps.Limits          // that a trial must keep in order to reach the target
	attempts      map[int64]seen         // by the index of the trial
	reached       map[int64]string       // trials that reached the target, perhaps without keeping the limits
	last          map[lastKey]float64    // the last values of metrics with a limit
	judged        map[int64]sweeps.Point // the last value of each trial that its Judge got
	lengths       lengths
}

// lengths tracks how many values each trial has reported, in order to recognize the end of a training.
type lengths struct {
	of       map[int64]int          // the number of judged values, by trial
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

// seen is how much of a trial the judge has seen: the attempt, and how many of its points.
type seen struct {
	attempt int
	points  int64
}

// addJudges creates the missing judges of the batches' sweeps, before their points are recorded.
func (c *Coordinator) addJudges(batches []Batch) {
	for _, b := range batches {
		if _, edited := c.edited.LoadAndDelete(b.Ref.Sweep); edited {
			delete(c.earlyStoppers, b.Ref.Sweep)
		}
		if _, known := c.earlyStoppers[b.Ref.Sweep]; known {
			continue
		}
		j, err := c.newJudge(b.Ref.Sweep)
		if err != nil { // the next points try again
			c.cfg.Log.Error("early stopping waits until the sweep can be read", "sweep", b.Ref.Sweep, "err", err)
			continue
		}
		c.dropJudges()
		c.earlyStoppers[b.Ref.Sweep] = j
	}
}

// dropJudges forgets the judges of sweeps that have ended.
func (c *Coordinator) dropJudges() {
	for id := range c.earlyStoppers {
		if sw, err := c.store.Sweep(string(id)); isNotFound(err) || err == nil && sw.State.Terminal() {
			delete(c.earlyStoppers, id)
		}
	}
}

// newJudge creates the judge of a sweep and feeds it the values that are already recorded. Errors are those of the
// store.
func (c *Coordinator) newJudge(id sweeps.SweepID) (*earlyStopper, error) {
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
	j := &earlyStopper{target: l.spec.Target, objective: l.spec.Objective, attempts: map[int64]seen{}}
	if j.target != nil {
		j.limits, j.reached, j.last = l.spec.Limits, map[int64]string{}, map[lastKey]float64{}
	}
	if l.spec.EarlyStop == nil {
		return j, nil
	}
	j.Pruner = l.spec.EarlyStop.NewPruner()
	trials, err := c.rows(id)
	if err != nil {
		return nil, err
	}
	for _, t := range trials {
		if t.Discarded() {
			continue
		}
		points, err := c.judgedPoints(j, t.Latest())
		if err != nil {
			return nil, err
		}
		j.take(t.Index, points)
	}
	return j, nil
}

// judgedPoints reads the recorded points of the metrics that a judge takes.
func (c *Coordinator) judgedPoints(j *earlyStopper, ref sweeps.AttemptRef) (points []sweeps.Point, err error) {
	metrics := []string{j.objective.Name}
	for _, l := range j.limits {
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

// checkEarlyStopping passes the points that were just recorded to the judges of their sweeps. It ends sweeps that have found enough,
// and returns the attempts to stop. next is how many points each attempt now has.
func (c *Coordinator) checkEarlyStopping(batches []Batch, next []int64) (stops []dispatch.EndEarly) {
	for i, b := range batches {
		j := c.earlyStoppers[b.Ref.Sweep]
		if j == nil || next[i] < b.First+int64(len(b.Points)) {
			continue // a gap: nothing was recorded
		}
		known := j.attempts[b.Ref.Index]
		if b.Ref.Attempt < known.attempt || b.Ref.Attempt == known.attempt && next[i] <= known.points {
			continue
		}
		points, have := b.Points, next[i]
		if b.Ref.Attempt == known.attempt {
			points = points[max(known.points-b.First, 0):]
		} else { // its series may begin with points of the attempt before
			recorded, err := c.judgedPoints(j, b.Ref)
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
			j.restart(b.Ref.Index)
			for _, l := range j.limits {
				delete(j.last, lastKey{b.Ref.Index, l.Metric})
			}
		}
		j.attempts[b.Ref.Index] = seen{b.Ref.Attempt, have}
		stop, enough := j.take(b.Ref.Index, points)
		if stop != "" && !c.atEnd(j, b.Ref.TrialKey) {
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
func (c *Coordinator) atEnd(j *earlyStopper, trial sweeps.TrialKey) bool {
	l := &j.lengths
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
	atEnd := err == nil && own[0] != nil && search.AtEnd(own[0].Params, l.of[trial.Index], j.judged[trial.Index].Step, completed)
	if err != nil {
		c.cfg.Log.Error("early stopping waits until the trials can be read", "sweep", trial.Sweep, "err", err)
	}
	return atEnd || err != nil
}

// restart forgets the values of a trial.
func (j *earlyStopper) restart(trial int64) {
	j.lengths.set(trial, 0)
	delete(j.lengths.result, trial)
	delete(j.reached, trial)
	delete(j.judged, trial)
	if j.Pruner != nil {
		j.Restart(trial)
	}
}

// take feeds the judge further points of a trial. It returns why the trial should be stopped, and why the sweep needs
// no more trials; both are empty to go on. The first value that meets a rule decides, however many points come
// together.
func (j *earlyStopper) take(trial int64, points []sweeps.Point) (stop, enough string) {
	if j.judged == nil {
		j.judged = map[int64]sweeps.Point{}
	}
	count, hasResult := j.lengths.of[trial], j.lengths.result[trial]
	for _, p := range points {
		if p.Partial {
			continue
		}
		if slices.ContainsFunc(j.limits, func(l sweeps.Limit) bool { return l.Metric == p.Metric }) {
			j.last[lastKey{trial, p.Metric}] = p.Value
			if enough == "" {
				enough = j.keeping(trial)
			}
		}
		if p.Metric != j.objective.Name {
			continue
		}
		if p.Anew { // a better source of the metric was found: values read before do not count
			j.restart(trial)
			stop, enough, count = "", "", 0
		}
		if why := reaches(trial, j.objective, p.Value, j.target); why != "" && enough == "" {
			j.reached[trial] = why
			enough = j.keeping(trial)
		}
		last, has := j.judged[trial]
		isRepeated := has && search.Repeats(p, last)
		hasResult = p.Result // with its result the trial ends by itself
		if j.Pruner != nil && !isRepeated && !p.Result {
			j.judged[trial] = p
			count++
			if v := j.Report(trial, j.objective.Goal.Cost(p.Value)); stop == "" {
				stop = v.Why(j.objective.Goal)
			}
		}
	}
	j.lengths.set(trial, count)
	j.lengths.result[trial] = hasResult
	return stop, enough
}

// keeping says that a trial reached the target, if it keeps the limits on results.
func (j *earlyStopper) keeping(trial int64) string {
	value := func(metric string) float64 {
		if v, has := j.last[lastKey{trial, metric}]; has {
			return v
		}
		return math.NaN()
	}
	if j.limits.Violation(value) > 0 {
		return ""
	}
	return j.reached[trial]
}

// reaches says that a value of a trial reached the sweep's target; it is empty if the value did not.
func reaches(trial int64, o sweeps.Objective, value float64, target *float64) string {
	if target == nil || o.Goal.Better(*target, value) || math.IsNaN(value) {
		return ""
	}
	return fmt.Sprintf("trial %d reached %s %g, the target is %g", trial, o.Name, value, *target)
}
