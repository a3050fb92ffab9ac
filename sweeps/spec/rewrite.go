package spec

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"swath/internal/textfile"
	"swath/sweeps"
)

// This file rewrites sweep files with values from the command line.

// WithProgram returns a sweep file with another program.
func WithProgram(source []byte, program string) []byte {
	return withTopLevelKey(source, "program", strconv.Quote(program))
}

// WithTrainerGPU returns the file with a request for one GPU, if all trials of a built-in trainer have device: gpu and the file says
// nothing else about GPUs. With overridesFile, the device comes from the command line, so it also replaces gpus: 0.
func WithTrainerGPU(source []byte, file string, overridesFile bool) []byte {
	keys := topLevelValues(source)
	if keys["trainer"] == nil {
		return source
	}
	s, err := Parse(source, file)
	if err != nil || s.FixedDevice() != "gpu" || s.GivesGPU() {
		return source
	}
	if s.Resources.NoGPU && !overridesFile {
		return source
	}
	resources := flowStyleCopy(keys["resources"])
	setEntry(resources, "gpus", parseNode("1"))
	return withTopLevelKey(source, "resources", marshalNode(resources))
}

// WithRunCap returns a sweep file with another run_cap.
func WithRunCap(source []byte, trials uint64) []byte {
	return withTopLevelKey(source, "run_cap", strconv.FormatUint(trials, 10))
}

// WithObjective returns a sweep file with another objective. What else the file says under metric stays, except
// the rules and the target of another metric.
func WithObjective(source []byte, o sweeps.Objective) []byte {
	if HasEmptyMetricKey(source) && topLevelValues(source)["metrics"] == nil { // all metrics are recorded so far, and stay so
		source = withTopLevelKey(source, "metrics", "all")
	}
	metric := flowStyleCopy(topLevelValues(source)["metric"])
	if metric.Kind != yaml.MappingNode { // only the name
		metric = flowStyleCopy(nil)
	}
	if !slices.ContainsFunc(metric.Content, func(n *yaml.Node) bool { return n.Value == o.Name }) { // the rules describe the previous objective
		deleteEntries(metric, append([]string{"target"}, objectiveRuleKeys...)...)
	}
	setEntry(metric, "name", &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: o.Name})
	setEntry(metric, "goal", &yaml.Node{Kind: yaml.ScalarNode, Value: string(o.Goal)})
	return withTopLevelKey(source, "metric", marshalNode(metric))
}

// WasEditedFromOpenMetric reports whether a sweep began with an empty key metric, and has been edited since, as the choice of its objective does.
func WasEditedFromOpenMetric(sw *sweeps.Sweep) bool {
	return len(sw.Versions) > 0 && HasEmptyMetricKey(sw.Versions[0].Source)
}

// HasEmptyMetricKey reports whether a sweep file has the key metric, and no value for it.
func HasEmptyMetricKey(source []byte) bool {
	metric, ok := topLevelWithNulls(source)["metric"]
	return ok && isNull(metric)
}

// WithInferredGoal returns a sweep file with the goal that its objective has under metrics or by its name, if the key metric does not say the goal
// and would minimize the wrong metric. Else it returns the file as it is. It is for new sweeps: those that have begun keep their goal.
func WithInferredGoal(source []byte) []byte {
	metric := topLevelValues(source)["metric"]
	if metric == nil {
		return source
	}
	name := metric
	if metric.Kind == yaml.MappingNode {
		name = mappingValue(metric, "name")
	}
	if name == nil || name.Kind != yaml.ScalarNode || hasGoal(metric) {
		return source
	}
	goal := sweeps.InferGoal(name.Value)
	if listed := topLevelValues(source)["metrics"]; listed != nil && listed.Kind == yaml.SequenceNode {
		for _, rule := range itemsOf(listed) {
			if n := mappingValue(rule, "name"); n != nil && n.Value == name.Value && hasGoal(rule) {
				goal = nearestGoal(mappingValue(rule, "goal").Value)
			}
		}
	}
	if goal != sweeps.Maximize {
		return source
	}
	return WithObjective(source, sweeps.Objective{Name: name.Value, Goal: sweeps.Maximize})
}

// withTopLevelKey returns a file with another value of a top-level key. All other lines keep their numbers, so that messages name the lines of the
// author's file: the value replaces the one that is there, or comes at the end.
func withTopLevelKey(source []byte, key, value string) []byte {
	newLine := key + ": " + value
	text := textfile.Decode(source)
	inner, endsWithBrace := strings.CutSuffix(strings.TrimRightFunc(text, unicode.IsSpace), "}")
	if endsWithBrace && strings.HasPrefix(strings.TrimSpace(text), "{") { // the file is one flow mapping, as in JSON
		return withoutOverriddenEntry([]byte(strings.TrimRight(inner, ", \t\r\n")+", "+newLine+"}\n"), key)
	}
	lines := Lines(source)

	// Find the lines of the key's last entry, which extend to the next key. from stays -1 if there is none.
	from := -1
	to := len(lines)
	if root := (&decoder{intendedKeys: map[string]bool{}}).parseDocument(source); root != nil {
		for i := 0; i+1 < len(root.Content); i += 2 {
			switch at := root.Content[i]; {
			case at.Value == key && at.Column == 1:
				from = at.Line - 1
				to = len(lines)
			case from >= 0 && to == len(lines):
				to = at.Line - 1
			}
		}
	}
	if from >= 0 && from < to && to <= len(lines) {
		lines[from] = newLine
		for i := from + 1; i < to; i++ {
			if !strings.HasPrefix(strings.TrimSpace(lines[i]), "#") {
				lines[i] = ""
			}
		}
		if changed := []byte(strings.Join(lines, "\n")); topLevelWithNulls(changed)[key] != nil { // else another key has an alias of the old value
			return changed
		}
	}
	return []byte(text + "\n" + newLine + "\n")
}

// withoutTopLevelKey returns a file without a key. All other lines keep their numbers.
func withoutTopLevelKey(source []byte, key string) []byte {
	emptied := string(withTopLevelKey(source, key, ""))
	if inner, isFlow := strings.CutSuffix(emptied, ", "+key+": }\n"); isFlow {
		return []byte(inner + "}\n")
	}
	return []byte(strings.Replace("\n"+emptied+"\n", "\n"+key+": \n", "\n\n", 1)[1:])
}

// withoutOverriddenEntry removes the earlier of a key's two entries from a file that is one flow mapping. It keeps the line breaks.
func withoutOverriddenEntry(source []byte, key string) []byte {
	d := &decoder{}
	text, _ := d.joinSurrogates(string(source)) // columns refer to the joined text; Read reports an error
	root := d.parseDocument([]byte(text))
	for i := 0; root != nil && i+2 < len(root.Content); i += 2 {
		from, to := root.Content[i], root.Content[i+2]
		if from.Value != key {
			continue
		}
		var kept strings.Builder
		for n, line := range d.lines {
			for k, r := range []rune(line) {
				at := []int{n + 1, k + 1}
				if slices.Compare(at, []int{from.Line, from.Column}) < 0 || slices.Compare(at, []int{to.Line, to.Column}) >= 0 {
					kept.WriteRune(r)
				}
			}
			kept.WriteByte('\n')
		}
		changed := []byte(strings.TrimSuffix(kept.String(), "\n"))
		if maps.EqualFunc(topLevelValues(changed), topLevelValues(source), sameNode) { // else another key has an alias of the old value
			return changed
		}
	}
	return source
}

// flowStyleCopy returns a copy of a value that can be written in one line; an empty mapping for nil.
func flowStyleCopy(n *yaml.Node) *yaml.Node {
	if n == nil {
		return &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	}
	from := resolveAlias(n)
	out := &yaml.Node{Kind: from.Kind, Tag: from.Tag, Value: from.Value, Style: from.Style &^ (yaml.LiteralStyle | yaml.FoldedStyle)}
	if from.Kind != yaml.ScalarNode {
		out.Style = yaml.FlowStyle
	} else if from.Style != out.Style {
		out.Style = yaml.DoubleQuotedStyle
	} else if isNull(from) && from.Value == "" { // flow style would write an empty string
		out.Value = "null"
	}
	for _, inner := range from.Content {
		out.Content = append(out.Content, flowStyleCopy(inner))
	}
	return out
}

// marshalNode writes a value in one line.
func marshalNode(n *yaml.Node) string {
	text, err := yaml.Marshal(n)
	if err != nil { // impossible: the value was read from a file
		return "{}"
	}
	return strings.TrimSpace(string(text))
}

// mappingValue returns the value of a key; nil if n is no mapping, or lacks the key.
func mappingValue(n *yaml.Node, key string) *yaml.Node {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	for i := len(n.Content) - 2; i >= 0; i -= 2 { // the last of duplicate keys counts
		if n.Content[i].Value == key {
			return n.Content[i+1]
		}
	}
	return nil
}

func setEntry(n *yaml.Node, key string, value *yaml.Node) {
	if old := mappingValue(n, key); old != nil {
		*old = *value
		return
	}
	n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
}
