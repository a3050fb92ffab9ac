package diagnose

import (
	"maps"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// IsFullyTrained reports whether a trial with these metrics has all that the ranking needs: a complete trial was to train equally long, and no
// such trial has more values. Other trials prove nothing, because a promoted trial begins with as many values as its parent has.
// The measured metrics prove nothing either, because a trial gets them only when it is complete.
func (c *Checks) IsFullyTrained(file *spec.Spec, key sweeps.TrialKey, metrics map[string]sweeps.Summary, measured []string) (bool, error) {
	rows, err := c.Store.Rows(key.Sweep, []int64{key.Index})
	if err != nil || len(rows) == 0 {
		return false, err
	}
	var required []string
	isMeasured := func(name string) bool { return slices.Contains(measured, name) }
	for _, name := range file.RequiredMetrics() {
		if inputs := file.MetricInputs(name); slices.ContainsFunc(inputs, isMeasured) {
			required = append(required, slices.DeleteFunc(slices.Clone(inputs), isMeasured)...)
		} else {
			required = append(required, name)
		}
	}
	length := file.PlannedLength(rows[0].Params)
	hasPeer, isBehind := false, false
	err = c.Store.Trials(key.Sweep, 0, func(t *sweeps.Trial) bool {
		if t.State == sweeps.TrialFinished && t.Outcome.OK() && maps.Equal(file.PlannedLength(t.Params), length) {
			hasPeer = hasPeer || t.Metrics[file.Objective.Name].Count > 0
			isBehind = slices.ContainsFunc(required, func(name string) bool { return hasFewerValues(metrics[name], t.Metrics[name]) })
		}
		return !isBehind
	})
	return len(required) > 0 && hasPeer && !isBehind && err == nil, err
}

// hasFewerValues compares two series. If only the last value of a metric is kept, its step tells how far the training came.
func hasFewerValues(own, peer sweeps.Summary) bool {
	return own.Count < peer.Count || (peer.Count == 1 && own.LastStep < peer.LastStep)
}
