package coordinator

import (
	"maps"
	"slices"

	"swath/sweeps"
)

// Catalog describes the metrics of a sweep, as a typical trial has them. It is derived from that trial's output, so that it also exists for
// the sweeps of released versions.
func (c *Coordinator) Catalog(sw *sweeps.Sweep) (sweeps.MetricCatalog, error) {
	t, err := c.typicalTrial(sw)
	if t == nil {
		return nil, err
	}
	_, catalog, err := c.AllMetricsOf(t)
	return catalog, err
}

// typicalTrial returns the best trial, which has most likely run to its end. A large sweep is not ranked for this. It returns nil if no
// early trial has metrics.
func (c *Coordinator) typicalTrial(sw *sweeps.Sweep) (found *sweeps.Trial, err error) {
	if sw.Dispatched <= mostWithUnlisted {
		if best, err := c.findBest(sw, ""); err == nil { // a sweep may have no winner
			return best, nil
		}
	}
	left := sampledTrials
	err = c.Trials(string(sw.ID), func(t *sweeps.Trial) bool {
		if len(t.Metrics) > 0 {
			found = t
		}
		left--
		return left > 0 && t.Outcome.Class != sweeps.ClassOK
	})
	return found, err
}

// AllMetricsOf returns the listed and unlisted metrics of a trial, and describes them.
func (c *Coordinator) AllMetricsOf(t *sweeps.Trial) (all map[string]sweeps.Summary, catalog sweeps.MetricCatalog, err error) {
	v, err := c.metricsOf(t.Sweep)
	if err != nil || v.file == nil {
		return t.Metrics, nil, err
	}
	unlisted, err := v.unlistedSummaries(t)
	if err != nil {
		return nil, nil, err
	}
	all = map[string]sweeps.Summary{}
	maps.Copy(all, t.Metrics)
	maps.Copy(all, unlisted)
	var printed map[string]sweeps.MetricKind
	if len(unlisted) > 0 || v.lists(sweeps.EveryMetric) && c.cfg.SurveyOutput != nil {
		printed = v.printedKinds(t)
	}
	for _, name := range sweeps.ByRelevance(slices.Collect(maps.Keys(all))) {
		m := sweeps.MetricInfo{Name: name, Kind: sweeps.MetricCurve, Unlisted: t.Metrics[name].Count == 0, OnTest: printed[name] == sweeps.MetricRenamed}
		isSingle := all[name].Count == 1
		switch kind := printed[name]; {
		case kind == sweeps.MetricSetting && isSingle && !v.lists(name), kind == sweeps.MetricRenamed && all[sweeps.TestPrefix+name].Count > 0:
			m.Kind = kind
		case isSingle && t.Outcome.Class == sweeps.ClassOK:
			m.Kind = sweeps.MetricScore
		}
		catalog = append(catalog, m)
	}
	return all, catalog, nil
}

// printedKinds returns the kinds that only a trial's output shows. An unreadable output must not hide the results, so it has none.
func (v metricView) printedKinds(t *sweeps.Trial) map[string]sweeps.MetricKind {
	at := v.stateOf(t)
	kinds, known := v.c.unlisted.kinds.Get(at)
	if known || at.size == 0 {
		return kinds
	}
	found, err := v.survey(at.ref, at.step)
	if err != nil {
		return nil
	}
	kinds = map[string]sweeps.MetricKind{}
	for _, curve := range found {
		kinds[curve.Metric] = curve.Kind
	}
	v.c.unlisted.kinds.Put(at, kinds)
	return kinds
}
