package spec

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// WithObjectives returns a sweep file with other objectives, or the same file for none. The rules for reading them stay.
func WithObjectives(source []byte, objectives []sweeps.Objective) []byte {
	if len(objectives) == 0 {
		return source
	}
	keys := topLevelValues(source)
	var others []*yaml.Node // the entries of metrics
	if listed := keys["metrics"]; listed != nil {
		others = itemsOf(flowStyleCopy(listed))
	} else if HasEmptyMetricKey(source) {
		others = []*yaml.Node{stringNode("all")}
	}
	metric := flowStyleCopy(keys["metric"])
	name := mappingValue(metric, "name")
	isOnlyObjective := len(objectives) == 1 && name != nil && name.Value == objectives[0].Name
	if goal := mappingValue(metric, "goal"); isOnlyObjective && goal != nil && nearestGoal(goal.Value) != objectives[0].Goal {
		deleteEntries(metric, "target")
		source = withTopLevelKey(source, "metric", marshalNode(metric))
	}
	deleteEntries(metric, "target", "goal")
	movesRules := name != nil && !isOnlyObjective && len(metric.Content) > 2
	if movesRules {
		others = append(others, metric)
	}

	// Several objectives are the first entries of metrics, which alone have a goal, in a file without the key metric.
	front := objectives
	if len(objectives) == 1 {
		front = nil
	}
	metrics := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, o := range front {
		entry := flowStyleCopy(nil)
		setEntry(entry, "name", stringNode(o.Name))
		metrics.Content = append(metrics.Content, entry)
	}
	for _, item := range others {
		mergeMetricEntry(metrics, item)
	}
	hadFront := keys["metric"] == nil && slices.ContainsFunc(others, hasGoal)
	if front != nil || hadFront {
		setGoals(metrics, front)
	}
	if front != nil || hadFront || movesRules {
		source = withTopLevelKey(source, "metrics", marshalNode(metrics))
	}
	if front != nil {
		return withoutTopLevelKey(source, "metric")
	}
	return WithObjective(source, objectives[0])
}

// setGoals gives the first entries of a list of metrics the goals of the objectives, and the others none.
func setGoals(metrics *yaml.Node, objectives []sweeps.Objective) {
	for i, entry := range metrics.Content {
		deleteEntries(entry, "goal")
		if i < len(objectives) {
			setEntry(entry, "goal", stringNode(string(objectives[i].Goal)))
		}
	}
}

// mergeMetricEntry adds an item to a list of metrics, or its keys to the entry of the same name.
func mergeMetricEntry(metrics, item *yaml.Node) {
	nameOf := func(n *yaml.Node) string {
		if name := mappingValue(n, "name"); name != nil {
			return name.Value
		}
		return n.Value
	}
	i := slices.IndexFunc(metrics.Content, func(entry *yaml.Node) bool { return nameOf(entry) == nameOf(item) })
	switch {
	case i < 0:
		metrics.Content = append(metrics.Content, item)
	case item.Kind != yaml.MappingNode: // it is only a name
	case metrics.Content[i].Kind != yaml.MappingNode:
		metrics.Content[i] = item
	default:
		for pair := range slices.Chunk(item.Content, 2) {
			setEntry(metrics.Content[i], pair[0].Value, pair[1])
		}
	}
}

// deleteEntries removes keys from a node, if it is a mapping.
func deleteEntries(n *yaml.Node, keys ...string) {
	for i := len(n.Content) - 2; i >= 0 && n.Kind == yaml.MappingNode; i -= 2 {
		if slices.Contains(keys, n.Content[i].Value) {
			n.Content = slices.Delete(n.Content, i, i+2)
		}
	}
}

// WithRankingOf returns a sweep file with the objectives of another one, the rules for reading them, and the metric constraints.
func WithRankingOf(source, other []byte) []byte {
	keys := topLevelValues(other)
	if keys["metric"] == nil {
		source = withoutTopLevelKey(source, "metric")
	}
	for _, key := range []string{"metric", "metrics", "metric_constraints"} {
		if keys[key] != nil {
			source = withTopLevelKey(source, key, formatInline(keys[key]))
		}
	}
	return source
}
