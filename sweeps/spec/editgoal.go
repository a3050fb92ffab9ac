package spec

import (
	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// WithGoalOf completes a new version of a sweep's file that omits the goal. The same objective keeps its goal, and another one gets
// the goal that it would have in a new sweep.
func WithGoalOf(source []byte, before *Spec) []byte {
	after, err := Parse(source, "sweep.yaml")
	if err != nil || after.Objective.Name != before.Objective.Name {
		return WithInferredGoal(source)
	}
	becomesDefault := before.Objective.Goal == sweeps.Maximize && after.Objective.Goal != sweeps.Maximize
	if !becomesDefault {
		return source
	}
	metric := topLevelValues(source)["metric"]
	if metric == nil || metric.Kind == yaml.SequenceNode || hasGoal(metric) {
		return source
	}
	return WithObjective(source, before.Objective)
}
