package diagnose

import (
	"fmt"
	"maps"
	"slices"

	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// searchWarnings say that early_terminate or warm_start does not do what the user expects. They follow from the sweep file and
// the stored trials, so they are not stored themselves, and an edit that fixes the file removes them.
type searchWarnings struct {
	finishedTrials int64 // how many trials had finished
	warmStart      []sweeps.Warning
	earlyTerminate []sweeps.Warning
}

// SearchWarnings returns the warnings about a sweep's early_terminate and warm_start.
func (c *Checks) SearchWarnings(sw *sweeps.Sweep, file *spec.Spec, plan *spec.Plan) sweeps.Warnings {
	if file.EarlyTerminate == nil && len(file.WarmStart) == 0 {
		return nil
	}
	var err error
	known, cached := c.searchWarnings.Get(sw.ID)
	if !cached && file.Method.IsAdaptive() {
		known.warmStart, err = c.warmStartWarnings(sw, file, plan)
	}
	if err == nil && file.EarlyTerminate != nil && known.finishedTrials != sw.Counts.Finished {
		known.finishedTrials = sw.Counts.Finished
		known.earlyTerminate, err = c.earlyTerminateWarnings(sw, file)
	}
	if err != nil {
		c.Log.Warn("cannot check early_terminate and warm_start", "sweep", sw.Name, "err", err)
		return nil
	}
	c.searchWarnings.Put(sw.ID, known)
	return slices.Concat(known.warmStart, known.earlyTerminate)
}

// warmStartWarnings warns of each sweep of warm_start whose results the search mostly cannot use.
func (c *Checks) warmStartWarnings(sw *sweeps.Sweep, file *spec.Spec, plan *spec.Plan) (list []sweeps.Warning, err error) {
	sources, err := c.WarmStartSources(sw, file)
	if err != nil {
		return nil, err
	}
	for _, source := range sources {
		if h := plan.HistoryCoverage(source.Trials); h.IsMostlyUnusable() {
			list = append(list, sweeps.Warning{
				Kind: sweeps.WarnColdStart, Trial: sweeps.WholeSweep,
				Problem: fmt.Sprintf("the search starts without most of its warm_start: %d of the %d finished trials of %q can be used, because %s",
					h.UsableTrials, h.FinishedTrials, source.Name, h.Reason),
				Fix: "use the metric and the parameters of that sweep, or add its best configuration to `include`",
			})
		}
	}
	return list, nil
}

// earlyTerminateWarnings checks the early-stopping rule against the first and the latest finished trials. Watchers ask whenever a trial
// ends, so it does not read all of them.
func (c *Checks) earlyTerminateWarnings(sw *sweeps.Sweep, file *spec.Spec) ([]sweeps.Warning, error) {
	const sample = 16
	found := map[int64]*sweeps.Trial{}
	for _, from := range []int64{0, max(sw.Next-sample, 0)} {
		seen := 0
		err := c.Store.Trials(sw.ID, from, func(t *sweeps.Trial) bool {
			if t.State == sweeps.TrialFinished && t.Metrics[file.Objective.Name].Count > 0 {
				found[t.Index] = t
			}
			seen++
			return seen < sample
		})
		if err != nil {
			return nil, err
		}
	}
	var curves []sampledCurve
	for _, index := range slices.Sorted(maps.Keys(found)) {
		curve := sampledCurve{trial: found[index]}
		err := c.ReadPrunerValues(file, curve.trial.LatestAttempt(), func(p sweeps.Point) bool {
			if n := len(curve.points); !p.Partial && !p.Result && (n == 0 || !search.IsRepeatedPoint(p, curve.points[n-1])) {
				curve.points = append(curve.points, p)
			}
			return len(curve.points) <= file.EarlyTerminate.MinValues()
		})
		if err != nil {
			return nil, err
		}
		curves = append(curves, curve)
	}
	return slices.Concat(tooFewValuesWarnings(sw, file, curves), unevenStepsWarnings(file, curves)), nil
}

// sampledCurve is a finished trial with its first values: up to one more than the early-stopping rule needs.
type sampledCurve struct {
	trial  *sweeps.Trial
	points []sweeps.Point
}

// tooFewValuesWarnings warns if no trial has any training left when the rule can first judge it.
func tooFewValuesWarnings(sw *sweeps.Sweep, file *spec.Spec, curves []sampledCurve) []sweeps.Warning {
	needs := file.EarlyTerminate.MinValues()
	if name := lateObjective(file, curves); name != "" {
		return []sweeps.Warning{{
			Kind: sweeps.WarnFewValues, Trial: sweeps.WholeSweep,
			Problem: fmt.Sprintf("early_terminate cannot compare running trials, because their %s is known only when they end", name),
			Fix:     "make it a metric constraint instead of a part of an objective, or remove early_terminate",
		}}
	}
	if len(curves) == 0 || slices.ContainsFunc(curves, func(c sampledCurve) bool { return len(c.points) > needs || !c.trial.Outcome.OK() }) {
		return nil
	}
	if file.DefineByRun && len(curves[0].points) == 0 {
		return nil // the rule is a default, and the objective does not call should_prune
	}
	if file.MetricRules()[0].Last && PrintsObjective(sw) {
		return []sweeps.Warning{{
			Kind: sweeps.WarnFewValues, Trial: sweeps.WholeSweep,
			Problem: "early_terminate cannot stop a trial, because `last: true` records only one value of " + file.Objective.Name,
			Fix:     "use `last: 1`, which keeps the curve",
		}}
	}
	reported := fmt.Sprintf("%d times", len(curves[0].points))
	if len(curves[0].points) <= 1 {
		reported = "once"
	}
	return []sweeps.Warning{{
		Kind: sweeps.WarnFewValues, Trial: curves[0].trial.Index,
		Problem: fmt.Sprintf("reported %s only %s, too rarely for early_terminate, which needs at least %d values to stop a trial", file.Objective.Name, reported, needs+1),
		Fix:     fmt.Sprintf("report %s after every epoch; with the Hugging Face Trainer, set eval_strategy to epoch or steps", file.Objective.Name),
	}}
}

// lateObjective returns a measured metric on which an objective depends, if the rule needs it and the script does not report it as a curve.
func lateObjective(file *spec.Spec, curves []sampledCurve) string {
	goals := []sweeps.Objective{file.Objective}
	switch file.EarlyTerminate.(type) {
	case search.Hyperband, search.Median: // they stop only a trial that is behind in all objectives
		goals = file.Objectives()
	}
	for _, o := range goals {
		for _, name := range file.MetricInputs(o.Name) {
			isCurve := func(c sampledCurve) bool { return c.trial.Metrics[name].Count > 1 }
			if file.IsMeasured(name) && len(curves) > 0 && !slices.ContainsFunc(curves, isCurve) {
				return name
			}
		}
	}
	return ""
}

// unevenStepsWarnings warns if W&B's rule, which counts values, compares values of different steps.
func unevenStepsWarnings(file *spec.Spec, curves []sampledCurve) []sweeps.Warning {
	if rule, is := file.EarlyTerminate.(search.Hyperband); !is || rule.ASHA {
		return nil
	}
	n := file.EarlyTerminate.MinValues()
	curves = slices.DeleteFunc(slices.Clone(curves), func(c sampledCurve) bool { return len(c.points) < n })
	perEpoch := func(c sampledCurve) bool {
		return c.trial.Outcome.OK() && search.ReportsOncePerEpoch(search.LengthParameters(c.trial.Params), c.trial.Metrics[file.Objective.Name].Count)
	}
	if len(curves) < 2 || slices.ContainsFunc(curves, perEpoch) {
		return nil
	}
	// The value after the first band tells the intervals apart even if every trial starts at step 0.
	for _, c := range curves[1:] {
		first := curves[0]
		k := min(len(c.points), len(first.points)) - 1
		a, b := first.points[k].Progress(), c.points[k].Progress()
		unit, slack := "step", 1.0 // steps may count from 0 or from 1
		if first.points[k].HasEpoch || c.points[k].HasEpoch {
			unit, slack = "epoch", 0.01 // printed epochs are rounded
		}
		if max(a, b) > 1.1*min(a, b)+slack {
			return []sweeps.Warning{{
				Kind: sweeps.WarnUnevenSteps, Trial: c.trial.Index,
				Problem: fmt.Sprintf("reports %s at different %ss than trial %d, but hyperband counts values: value %d is at %[2]s %.12[5]g in one, and at %[2]s %.12[6]g in the other",
					file.Objective.Name, unit, first.trial.Index, k+1, b, a),
				Fix: "use `early_terminate: {type: asha}`, which compares trials at equal progress",
			}}
		}
	}
	return nil
}
