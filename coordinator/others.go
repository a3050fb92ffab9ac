package coordinator

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// This file answers the questions that ask for more than a sweep's listed metrics.

// span returns where the points of an attempt's metric lie.
func (v metricView) span(ref sweeps.AttemptRef, metric string, summary sweeps.Summary) (sweeps.Span, error) {
	span := sweeps.Span{Last: summary.LastStep, Count: summary.Count}
	err := v.Read(ref, metric, func(p sweeps.Point) bool { span.First = p.Step; return false })
	return span, err
}

// readSelected calls fn with the points of [sweeps.AtSelectedStep], until fn returns false.
func (v metricView) readSelected(t *sweeps.Trial, fn func(sweeps.Point) bool) error {
	if v.file == nil || t.Metrics[v.file.Objective.Name].Count == 0 {
		return nil
	}
	objective := v.file.Objective
	result, step := t.Metrics[objective.Name].Best(objective.Goal)
	span, err := v.span(t.Latest(), objective.Name, t.Metrics[objective.Name])
	if err != nil {
		return err
	}
	unlisted, err := v.unlistedSummaries(t)
	if err != nil {
		return err
	}
	all := maps.Clone(t.Metrics)
	maps.Copy(all, unlisted)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		p, ok := sweeps.Point{Step: all[name].LastStep, Value: all[name].Last}, true
		switch {
		case name == objective.Name:
			p.Step, p.Value = step, result
		case all[name].Count == 1 || !v.file.Counting(name).Best():
		case v.file.Counting(objective.Name).Last == sweeps.AllValues:
			ok = false // a mean over folds selects no step
		default:
			if p, ok = sweeps.ValueAt(func(yield func(sweeps.Point) bool) { err = v.readPoints(t, name, yield) }, span, step); err != nil {
				return err
			}
		}
		if ok && !fn(sweeps.Point{Metric: name, Step: p.Step, Value: p.Value}) {
			break
		}
	}
	return nil
}

// ColumnsNamedIn is like [Coordinator.Columns], with the unlisted metrics that the text of a question names. It returns nil if it names none.
func (c *Coordinator) ColumnsNamedIn(id sweeps.SweepID, question string) ([]*columns.Batch, error) {
	const sampled = 500 // a misspelled name must not cost a pass over a large sweep
	return c.columnsWith(id, sampled, func(_ *sweeps.Trial, metric string) bool { return mentions(question, metric) })
}

// AllColumns is like [Coordinator.Columns], with all unlisted metrics unless the sweep is large.
func (c *Coordinator) AllColumns(sw *sweeps.Sweep) ([]*columns.Batch, error) {
	const most = 2000
	if sw.Dispatched <= most {
		// A trial that ended without its objective must not seem to have a result.
		list, err := c.columnsWith(sw.ID, most, func(t *sweeps.Trial, _ string) bool { return len(t.Metrics) > 0 || !t.State.Terminal() })
		if list != nil || err != nil {
			return list, err
		}
	}
	return c.Columns(string(sw.ID))
}

// columnsWith returns the trials by column, with the wanted unlisted metrics. It returns nil if the first trials have none.
func (c *Coordinator) columnsWith(id sweeps.SweepID, first int, wanted func(t *sweeps.Trial, metric string) bool) ([]*columns.Batch, error) {
	v, err := c.metricsOf(id)
	if err != nil || !v.hasUnlisted() {
		return nil, err
	}
	var failed error
	found := false
	list, err := results.Trials(func(fn func(*sweeps.Trial) bool) error {
		return c.Trials(string(id), func(t *sweeps.Trial) bool {
			var more map[string]sweeps.Summary
			more, failed = v.unlistedSummaries(t)
			if maps.DeleteFunc(more, func(name string, _ sweeps.Summary) bool { return !wanted(t, name) }); len(more) > 0 {
				with := *t
				maps.Copy(more, t.Metrics)
				with.Metrics, t, found = more, &with, true
			}
			first--
			return failed == nil && (found || first > 0) && fn(t)
		})
	}).ByColumn()
	if !found {
		list = nil
	}
	return list, cmp.Or(failed, err)
}

// mentions reports whether a text has a name that is not a part of a longer one.
func mentions(text, name string) bool {
	inName := func(r rune, _ int) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	for from := 0; ; from++ {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return false
		}
		if from += i; !inName(utf8.DecodeLastRuneInString(text[:from])) && !inName(utf8.DecodeRuneInString(text[from+len(name):])) {
			return true
		}
	}
}
