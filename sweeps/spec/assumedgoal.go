package spec

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// hasGoal reports whether the value of the key metric specifies a goal.
func hasGoal(metric *yaml.Node) bool {
	goal := mappingValue(metric, "goal")
	return goal != nil && nearestGoal(goal.Value) != ""
}

// nearestGoal returns the goal that a word such as max stands for, or an empty one.
func nearestGoal(word string) sweeps.Goal {
	if goal, err := sweeps.ParseGoal(strings.ToLower(word)); err == nil {
		return goal
	}
	return sweeps.Goal(suggest.Nearest(word, []string{"minimize", "maximize"}))
}

// assumesGoal reports whether the objective is minimized although neither the file nor its name says so. For the unnamed result of a
// Python function, that is the convention of Optuna and SciPy.
func (s *Spec) assumesGoal() bool {
	name := s.Objective.Name
	isListedWithGoal := slices.ContainsFunc(s.Metrics, func(r sweeps.MetricRule) bool { return r.Name == name && r.Goal == s.Objective.Goal })
	isKnown := s.hasGoal || isListedWithGoal || sweeps.InferGoal(name) == s.Objective.Goal
	isBareResult := name == "value" && s.runsFunction()
	return name != "" && !isKnown && !isBareResult && !s.IsMeasured(name)
}

// CheckGoal returns an error if the goal of the objective is unknown. It is for new objectives, because a stored sweep keeps its goal.
func (s *Spec) CheckGoal() error {
	if !s.assumesGoal() {
		return nil
	}
	hint := GoalChoices(s.Objective.Name)
	if s.isPythonCall() {
		hint = `pass goal="maximize" if higher is better, or goal="minimize" if lower is better`
	}
	return FileErrors{s.ErrorAt("metric.name", "the objective %s has no goal, and its name implies none; hint: %s", s.Objective.Name, hint)}
}

// GoalChoices offers the two lines that make a metric the objective.
func GoalChoices(metric string) string {
	name := formatInline(&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: metric})
	return fmt.Sprintf("write `metric: {name: %s, goal: maximize}` if higher is better, or `metric: {name: %[1]s, goal: minimize}` if lower is better", name)
}

// AssumedGoalNotes returns a note if a stored sweep has an objective that [Spec.CheckGoal] refuses for a new one.
func (s *Spec) AssumedGoalNotes() sweeps.Warnings {
	if !s.assumesGoal() {
		return nil
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnAssumedGoal, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("the objective %s has no goal, so its lowest value wins", s.Objective.Name),
		Fix:     "add `goal: maximize` or `goal: minimize` under `metric` in the sweep file",
	}}
}
