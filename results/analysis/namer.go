package analysis

import (
	"slices"
	"strings"

	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// namer writes the values of parameters, which name configurations and parts.
type namer struct {
	file        *spec.Spec
	sweep       string            // the name of the sweep, for commands; may be empty
	labels      spec.Labels       // what the text calls parameters and metrics
	shortValues map[string]string // what it calls long values, such as prompts
}

func newNamer(file *spec.Spec, rows []results.Row) namer {
	return namer{file: file, shortValues: shortValues(file, rows)}
}

// partName names the part that a trial belongs to: "dataset=mnist", and "dataset mnist" in the released form.
func (n namer) partName(params sweeps.Params, r roles) (label, released string) {
	names := r.partParamNames()
	return n.formatParams(params, names, nil), n.formatParamsForJSON(params, names)
}

// formatParams lists the values of the named parameters, with the digits that distinguish them from those of the leading configurations.
func (n namer) formatParams(params sweeps.Params, names []string, ranked []*Configuration) string {
	if set := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return n.usesScriptDefault(params, name) }); len(set) > 0 {
		names = set
	}
	parts := make([]string, len(names))
	for i, name := range names {
		v, _ := params.Get(name)
		var beside []any
		if _, is := v.(float64); is {
			for _, s := range ranked[:min(len(ranked), maxRows)] {
				other, _ := s.Params.Get(name)
				beside = append(beside, other)
			}
		}
		parts[i] = sweeps.ParamText(n.displayName(name), n.shortenValue(v), beside...)
	}
	return strings.Join(parts, ", ")
}

// usesScriptDefault reports whether a trial ran with the script's default of a parameter, which only `swath extend` has set for other trials.
func (n namer) usesScriptDefault(params sweeps.Params, name string) bool {
	if _, has := params.Get(name); has || n.file.DefineByRun || n.file.Trainer == spec.ImportedTrainer {
		return false
	}
	return !slices.ContainsFunc(n.file.Space.Parameters(), func(p spec.ParameterInfo) bool { return p.Name == name })
}

// formatParamsForJSON is like formatParams, in the form that JSON output has had since its release: "lr 0.1, width 64".
func (n namer) formatParamsForJSON(params sweeps.Params, names []string) string {
	parts := make([]string, len(names))
	for i, name := range names {
		if v, _ := params.Get(name); v == nil {
			parts[i] = "no " + n.displayName(name)
		} else {
			parts[i] = n.displayName(name) + " " + formatValue(n.shortenValue(v))
		}
	}
	return strings.Join(parts, ", ")
}

// displayName returns the label of a parameter or a metric.
func (n namer) displayName(name string) string {
	text, _ := n.labels.Of(name)
	return text
}

// maxValueWidth limits the width of a value in a sentence.
const maxValueWidth = 60

// shortValues returns a short form of each long string among the listed values of the trials. It shows where similar strings differ.
func shortValues(file *spec.Spec, rows []results.Row) map[string]string {
	short := map[string]string{}
	for _, p := range file.Space.Parameters() {
		if p.Size < 2 || len(p.Text) <= maxValueWidth {
			continue
		}
		var long, clean []string
		for i := range rows {
			v, _ := rows[i].Params.Get(p.Name)
			if text, _ := v.(string); len(text) > maxValueWidth && short[text] == "" {
				long = append(long, text)
				short[text] = text
			}
		}
		slices.Sort(long)
		for _, text := range long {
			clean = append(clean, tabular.Clean(text))
		}
		for i, label := range tabular.ShortenAll(clean, maxValueWidth) {
			short[long[i]] = label
		}
	}
	return short
}

// shortenValue returns a parameter's value for a sentence, in which a long string has a short form.
func (n namer) shortenValue(v any) any {
	if text, _ := v.(string); n.shortValues[text] != "" {
		return n.shortValues[text]
	}
	return v
}
