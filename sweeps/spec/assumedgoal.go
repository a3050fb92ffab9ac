package spec

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// hasGoal reports whether the value of the key metric specifies a goal.
func hasGoal(metric *yaml.Node) bool {
	goal := mappingValue(metric, "goal")
	return goal != nil && !isNull(goal)
}

// AssumedGoalNotes returns a note if the objective is minimized although neither the file nor its name says so. A Python function gets
// none, because minimizing its value is the convention.
func (s *Spec) AssumedGoalNotes() sweeps.Warnings {
	name := s.Objective.Name
	isListedWithGoal := slices.ContainsFunc(s.Metrics, func(r sweeps.MetricRule) bool { return r.Name == name && r.Goal == s.Objective.Goal })
	isKnown := s.hasGoal || isListedWithGoal || sweeps.InferGoal(name) == s.Objective.Goal
	if name == "" || isKnown || s.runsFunction() || s.IsMeasured(name) {
		return nil
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnAssumedGoal, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("the objective %s has no goal, so its lowest value wins", name),
		Fix:     "add `goal: maximize` or `goal: minimize` under `metric` in the sweep file",
	}}
}

// SubmissionNotes returns the [Spec.AssumedGoalNotes], unless a warning about the file already shows the goal to write.
func (s *Spec) SubmissionNotes() sweeps.Warnings {
	if slices.ContainsFunc(s.Warnings, func(w FileError) bool { return strings.Contains(w.Message, "goal: ") }) {
		return nil
	}
	return s.AssumedGoalNotes()
}
