package spec

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
	"swath/sweeps/command"
)

// trainingKeys are the keys that say how a trial runs and what it records. All others choose, stop or rank the trials of a search.
var trainingKeys = []string{
	"trainer", "program", "command", "code", "setup", "data", "settings", "outputs", "resume", "env", "resources", "requires", "metrics",
	"train_time", "timeout", "silence_timeout", "grace", "retries", "retry_on", "retry_delay", "priority", "notify", "define_by_run",
}

// placeholderCondition is the condition of a parameter that has no value until --set gives it one.
const placeholderCondition = "false"

// FinalModelFile returns a sweep file that trains one configuration once, in the way that the file of a search trains its trials.
// It has no objective, because a run on all data has no validation score, and it keeps the model of every trial.
// Its description lists changes, the assignments of --set, which the caller applies.
func FinalModelFile(search []byte, file string, params sweeps.Params, changes []string) ([]byte, error) {
	s, err := Parse(search, file)
	if err != nil {
		return nil, err
	}
	values := topLevelValues(search)
	values["metrics"] = s.finalModelMetrics(values["metrics"])
	description := strings.Join(append([]string{"Final model of " + s.Name}, changes...), ", ")
	source := fmt.Appendf(nil, "name: %q\ndescription: %q\nmethod: grid\ncheckpoints: {keep_last: %d}\nparameters: %s\n",
		s.Name+"-final", description, max(s.CheckpointRetention.Last, 1), marshalNode(s.singleConfigurationSpace(params)))
	for _, key := range trainingKeys {
		if value := values[key]; value != nil {
			source = fmt.Appendf(source, "%s: %s\n", key, marshalNode(flowStyleCopy(value)))
		}
	}
	return source, nil
}

// finalModelMetrics lists all printed metrics, the entries of metrics that say how to read a value, and the search's other columns without their
// goals. Derived metrics are left out, because they may need a validation score.
func (s *Spec) finalModelMetrics(metrics *yaml.Node) *yaml.Node {
	readRules := map[string]*yaml.Node{}
	for _, metric := range flowStyleCopy(metrics).Content {
		name := mappingValue(metric, "name")
		if name != nil && (mappingValue(metric, "read") != nil || mappingValue(metric, "pattern") != nil) {
			setEntry(metric, "goal", parseNode("null"))
			readRules[name.Value] = metric
		}
	}
	rules := parseNode("[all]")
	for _, rule := range s.MetricRules() { // the objective comes first
		if entry := readRules[rule.Name]; entry != nil {
			rules.Content = append(rules.Content, entry)
		} else if rule.Name != sweeps.EveryMetric && rule.Pattern == "" && !s.IsDerived(rule.Name) {
			rules.Content = append(rules.Content, parseNode(strconv.Quote(rule.Name)))
		}
	}
	return rules
}

// singleConfigurationSpace returns a search space whose only configuration has a trial's parameters, and the file's other constants.
func (s *Spec) singleConfigurationSpace(params sweeps.Params) *yaml.Node {
	params = s.withOwnSecrets(s.withoutOutputPaths(params))
	computed, _ := s.overrideParams(params, nil) // after an error, every expression is replaced by the trial's value
	space := flowStyleCopy(nil)
	for _, p := range s.Space.params {
		value, inTrial := params.Get(p.name())
		result, isComputed := computed.Get(p.name())
		isExpression := p.isComputed()
		// Conditions and expressions that agree with the trial stay, so that they follow the values of --set.
		definition := map[string]any{}
		if p.when != nil && inTrial == isComputed {
			definition["when"] = p.when.source
		}
		switch {
		case p.zipMembers != nil:
			continue
		case inTrial && isExpression && identicalValues(value, result):
			definition["expr"] = p.expr.source
		case inTrial:
			definition["value"] = value
		case p.dist == Constant && (p.when == nil || !isComputed):
			definition["value"] = p.values[0]
		default: // the command or the resources may still mention it
			definition["value"], definition["when"] = int64(0), placeholderCondition
		}
		setParameter(space, p.path, definition)
	}
	s.addConstants(space, nil, params.Without(s.Space.names()...))
	return space
}

// withOwnSecrets returns the parameters of a colleague's trial with this file's values in place of the hidden ones. If it has no such value, or several,
// the placeholder stays, so that the file is refused.
func (s *Spec) withOwnSecrets(params sweeps.Params) sweeps.Params {
	if !command.HasPlaceholder(string(params.JSON())) {
		return params
	}
	own := map[string]any{}
	secrets := SecretsIn(s.source)
	hide := func(value any) string {
		return command.WithoutNumbers(string(secrets.HideInParams(sweeps.Params{"": value}).JSON()))
	}
	for _, p := range s.Space.params {
		value, _ := params.Get(p.name())
		if !command.HasPlaceholder(sweeps.FormatValue(value)) {
			continue
		}
		differs := func(candidate any) bool { return p.dist != Constant && hide(candidate) != hide(value) }
		if matches := slices.DeleteFunc(slices.Concat(p.values, p.includeValues), differs); len(matches) == 1 {
			own[p.name()] = matches[0]
		}
	}
	if restored, err := s.overrideParams(params, own); err == nil {
		return restored // it also has the expressions that use them
	}
	return params
}

// addConstants adds values that the file lacks, such as the seed of repeat, to the group at path.
func (s *Spec) addConstants(space *yaml.Node, path []string, values map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p := param{path: append(path, name)}
		if members, isGroup := values[name].(map[string]any); isGroup && !s.Space.lacksParameter(p.name()) {
			s.addConstants(space, p.path, members)
		} else {
			setParameter(space, p.path, map[string]any{"value": values[name]})
		}
	}
}

// setParameter defines the parameter at path, and creates its groups.
func setParameter(space *yaml.Node, path []string, definition map[string]any) {
	for _, group := range path[:len(path)-1] {
		if mappingValue(space, group) == nil {
			setEntry(space, group, parseNode("{parameters: {}}"))
		}
		space = mappingValue(mappingValue(space, group), "parameters")
	}
	node := parseNode(string(sweeps.Params(definition).JSON()))
	tagNumericStrings(node)
	setEntry(space, path[len(path)-1], node)
}

// tagNumericStrings keeps strings such as "1e-5", which a sweep file reads as numbers even in quotes.
func tagNumericStrings(n *yaml.Node) {
	if _, err := strconv.ParseFloat(n.Value, 64); err == nil && n.Tag == "!!str" {
		n.Style |= yaml.TaggedStyle
	}
	for _, inner := range n.Content {
		tagNumericStrings(inner)
	}
}
