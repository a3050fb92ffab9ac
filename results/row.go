package results

import (
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Row is one trial as a user sees it.
type Row struct {
	Trial  sweeps.TrialID
	Index  int64
	State  sweeps.TrialState
	Params sweeps.Params
	// Metrics are the last values of the trial's metrics.
	Metrics map[string]float64
	// Best and BestStep are the best values and their steps, for the metrics whose goal is known: the objective, at least.
	Best     map[string]float64
	BestStep map[string]int64
	// LastStep is the last step at which the trial reported a metric with a goal.
	LastStep int64
	// ViolatedConstraints lists the metric constraints that the trial violates; nil if the sweep has none.
	ViolatedConstraints []string
	sweeps.ConstraintCheck
	// Attempts is the number of attempts so far, including a running one.
	Attempts int
	// Worker is the name of the worker of the latest attempt, or its id if it has no name.
	Worker string
	// Duration is how long the latest attempt ran, or has run until now.
	Duration time.Duration
	// Class and Error say how the latest ended attempt ended. Both are empty before the first end, and Error is
	// empty after a success.
	Class sweeps.Class
	Error string
	Cause sweeps.Cause
	// Unranked says why the result is not ranked; empty if nothing excludes it.
	Unranked sweeps.Unranked
	// Started and Ended are the times of the latest attempt; zero if it has not started or ended.
	Started, Ended time.Time
	// Code is the version of the program that the latest attempt ran; empty if it is unknown.
	Code string
	// ReusedFrom is the attempt of another sweep whose result this is, as NAME/INDEX#ATTEMPT; empty for a trial that ran.
	ReusedFrom string
	// Origin says whether a user or settling added the trial.
	Origin sweeps.OriginKind
	// Tags and Note are the trial's user annotations.
	Tags []string
	Note string
	// Sweep is the name of the trial's sweep if there are rows of several sweeps, and empty otherwise.
	Sweep string
}

// FromTrial returns the row of a trial. objectives are those of the sweep's file. now
// bounds the duration of a trial that still runs. The row shares the trial's parameters. Messages about single trials are
// made in this way, because a batch of one trial takes 170 times as long.
func FromTrial(t *sweeps.Trial, objectives Objectives, now time.Time) Row {
	t = t.Shown()
	r := Row{
		Trial:    t.ID,
		Index:    t.Index,
		State:    t.State.DisplayState(t.Started),
		Params:   t.Params,
		Attempts: t.Attempts(),
		Worker:   t.WorkerName,
		// The clocks of worker and coordinator may differ, so the difference may be negative.
		Duration: max(0, t.Duration(now)),
		Class:    t.Outcome.Class,
		Error:    t.Outcome.Message,
		Cause:    t.Outcome.Cause,
		Unranked: t.Unranked,
		Started:  t.Started,
		Ended:    t.Ended,
		Code:     t.CodeVersion(), ReusedFrom: t.ReusedFrom.String(), Origin: t.Origin.Kind,
	}
	if r.Class == sweeps.ClassStopped {
		r.Error = "" // the message says why the trial was stopped early, which is no error
	}
	if r.Worker == "" {
		r.Worker = string(t.Worker)
	}
	if len(t.Metrics) > 0 {
		r.Metrics = make(map[string]float64, len(t.Metrics))
	}
	for name, s := range t.Metrics {
		if s.Count == 0 {
			continue
		}
		r.Metrics[name] = s.Last
		goal, ok := objectives.Goals[name]
		if !ok {
			continue
		}
		if r.Best == nil {
			r.Best, r.BestStep = make(map[string]float64), make(map[string]int64)
		}
		r.Best[name], r.BestStep[name] = s.Best(goal)
		r.LastStep = max(r.LastStep, s.LastStep)
	}
	r.checkConstraints(objectives.MetricConstraints, t.MetricRange)
	return r
}

// Row returns the trial with all its values.
func (c Cursor) Row() Row {
	at := func(name string) value { return c.value(columns.Key{Name: name}) }
	r := Row{
		Index: c.Index, Trial: sweeps.TrialID(at(columns.Trial).str), State: sweeps.TrialState(at(columns.State).str),
		Params: sweeps.Params{}, Attempts: int(at(columns.Attempts).bits), Worker: at(columns.Worker).str, Duration: c.duration(),
		Class: sweeps.Class(at(columns.Class).str), Error: at(columns.Error).str,
		Started: c.timeValue(columns.Started), Ended: c.timeValue(columns.Ended),
		Code: at(columns.Code).str, ReusedFrom: at(columns.ReusedFrom).str, Sweep: at(columns.Sweep).str,
		Origin: sweeps.ParseOriginKind(at(columns.Origin).str), Cause: sweeps.Cause(at(columns.Cause).str), Unranked: c.unranked(),
	}
	for _, h := range c.batch.Heads() {
		switch o := c.column(h.Key); {
		case o.column == nil || !o.column.Has(c.row): // the trial has no value
		case h.Space == columns.Param:
			setNestedParam(r.Params, h, o.column.Value(c.row))
		case h.Space == columns.Last:
			if r.Metrics == nil {
				r.Metrics = map[string]float64{}
			}
			r.Metrics[h.Name], _ = o.column.Float(c.row)
			if _, has := c.objectives.Goals[h.Name]; !has {
				break
			}
			if r.Best == nil {
				r.Best, r.BestStep = map[string]float64{}, map[string]int64{}
			}
			r.Best[h.Name] = c.value(columns.Key{Space: bestSpace, Name: h.Name}).float()
			r.BestStep[h.Name] = c.value(columns.Key{Space: bestStepSpace, Name: h.Name}).bits
		}
	}
	r.LastStep, _ = c.earlyStopStep()
	r.checkConstraints(c.objectives.MetricConstraints, c.metricRange)
	r.readAnnotations(c)
	return r
}

// Completion classifies the trial by one of its metrics.
func (r *Row) Completion(metric string) sweeps.Completion {
	last, reported := r.Metrics[metric]
	return sweeps.CompletionOf(r.State, r.Class, last, reported)
}

// completion is [Row.Completion] for a scan.
func (c Cursor) completion(metric string) sweeps.Completion {
	class := sweeps.Class(c.value(columns.Key{Name: columns.Class}).str)
	last := c.value(columns.Key{Space: columns.Last, Name: metric})
	return sweeps.CompletionOf(c.state(), class, last.floatOrNaN(), last.kind != missing)
}

func (c Cursor) unranked() sweeps.Unranked {
	return sweeps.Unranked(c.value(columns.Key{Name: columns.Unranked}).str)
}

// Outcome returns how the latest ended attempt ended, as far as the row has it.
func (r *Row) Outcome() sweeps.Outcome {
	return sweeps.Outcome{Class: r.Class, Cause: r.Cause, Message: r.Error}
}

// IsStoppedEarly reports whether the trial was stopped early, by a rule or a user. Its values are those of a shorter training run.
func (r *Row) IsStoppedEarly() bool {
	return r.State == sweeps.TrialFinished && r.Class == sweeps.ClassStopped
}

// IsDiscarded reports whether a user or swath has withdrawn the trial's result; see [sweeps.Trial.IsDiscarded].
func (r *Row) IsDiscarded() bool {
	wasEmptied := sweeps.WasEmptied(r.State, r.Class, len(r.Metrics)) // Compatibility: needed for protocol 2.
	return r.State == sweeps.TrialCancelled && (r.Unranked.IsDiscard() || wasEmptied)
}

// setNestedParam puts a parameter into its groups.
func setNestedParam(params map[string]any, h columns.Head, v any) {
	name := h.Name
	for i, group := range h.Path {
		if i == len(h.Path)-1 {
			name = group
			break
		}
		inner, ok := params[group].(map[string]any)
		if !ok {
			inner = map[string]any{}
			params[group] = inner
		}
		params = inner
	}
	params[name] = v
}

// ParamsOf returns the names of the rows' parameters, in the order in which the rows have them.
func ParamsOf(rows []Row) []string {
	return ParamNames(len(rows), func(i int) sweeps.Params { return rows[i].Params })
}

// ParamNames returns the names in n sets of parameters, in order of first appearance. A nested parameter is named group.name.
func ParamNames(n int, params func(i int) sweeps.Params) []string {
	var all orderedSet
	for i := range n {
		all.addLeaves(params(i))
	}
	return all.list
}

// roundedSeconds returns a duration as rows print and compare it: in seconds, rounded to milliseconds.
func roundedSeconds(d time.Duration) float64 {
	return float64(d.Round(time.Millisecond).Milliseconds()) / 1000
}
