package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// This file writes the sweep file of --vary. marks.go reads those of its comments that have a meaning.

// GuessedSettingsComment begins a file whose settings the user must confirm.
const GuessedSettingsComment = "swath has guessed the settings"

// VaryFile returns a sweep file for the parameters of --vary: a Bayesian search if one is a range, and otherwise a grid.
func (f Draft) VaryFile(varied []Variation) []byte {
	var b strings.Builder
	isSearch := slices.ContainsFunc(varied, Variation.IsRange)
	if isSearch {
		f.writeProgram(&b, Bayes)
		fmt.Fprintf(&b, "run_cap: %d  %s\n", suggestedRunCap(varied), runCapComment)
	} else {
		f.writeProgram(&b, Grid)
	}
	f.writeMetric(&b)
	f.writePaths(&b, !isSearch)
	switch baseline, isInGrid := lineConfiguration(varied); {
	case baseline == "":
	case isSearch, isInGrid:
		b.WriteString("baseline: " + baseline + "  " + baselineComment + "\n")
	default:
		b.WriteString(untriedBaseline(baseline) + "\n")
	}
	b.WriteString("parameters:\n")
	for _, v := range varied {
		definition := flowStyleCopy(nil)
		if v.isRange {
			definition = v.rangeDefinition()
		} else {
			setEntry(definition, "values", &yaml.Node{Kind: yaml.SequenceNode, Content: v.values})
		}
		if isSearch && v.role() != Tune { // a search would otherwise tune it
			setEntry(definition, "role", stringNode(string(v.role())))
		}
		fmt.Fprintf(&b, "  %s: %s\n", YAMLString(v.name), marshalNode(definition))
	}
	for _, assignment := range f.Assignments {
		name, value, _ := strings.Cut(assignment, "=")
		fmt.Fprintf(&b, "  %s: {value: %q}\n", YAMLString(name), value)
	}
	return []byte(b.String())
}

func (v Variation) isTuned() bool { return v.role() == Tune && len(v.values) > 1 }

// LacksLineValue reports whether a baseline would need the line's own value, which is unknown.
func (v Variation) LacksLineValue() bool { return v.isTuned() && v.lineValue == nil && !v.IsLeftToLine }

// suggestedRunCap returns the number of trials of a first search.
func suggestedRunCap(varied []Variation) int {
	const perParameter, least = 10, 20
	configurations, trialsOfEach := 0, 1
	for _, v := range varied {
		if v.isTuned() {
			configurations += perParameter
		} else {
			trialsOfEach *= len(v.values)
		}
	}
	return max(configurations, least) * trialsOfEach
}

// WithoutSuggestedRunCap returns a sweep file without the run_cap that --vary has written.
func WithoutSuggestedRunCap(source []byte) []byte {
	if !marksOf(source).hasSuggestedRunCap {
		return source
	}
	return withTopLevelKey(source, "run_cap", "")
}

// lineConfiguration returns the line's values as a baseline, and whether all are listed. It is empty if the baseline needs an unknown value.
func lineConfiguration(varied []Variation) (baseline string, isInGrid bool) {
	point := flowStyleCopy(nil)
	isInGrid = true
	hasTuned := slices.ContainsFunc(varied, Variation.isTuned)
	for _, v := range varied {
		switch {
		case v.role() != Tune: // the baseline runs with all of its values
		case hasTuned && !v.isTuned():
			setEntry(point, v.name, v.values[0])
		case v.IsLeftToLine:
		case v.lineValue == nil:
			return "", false
		default:
			setEntry(point, v.name, cmp.Or(v.listedLineValue(), v.lineValue))
			isInGrid = isInGrid && v.listedLineValue() != nil
		}
	}
	if !hasTuned && isInGrid { // there is nothing to compare
		return "", false
	}
	if len(point.Content) == 0 {
		return "defaults", false
	}
	return marshalNode(point), isInGrid
}

// untriedBaseline returns the comment that has the line's values if a grid lacks them.
func untriedBaseline(mapping string) string { return "# baseline: " + mapping + "  " + untriedComment }

// lineMembers returns the line's values that --vary has written, by parameter; nil if the file has none.
func (m marks) lineMembers() (names []string, values map[string]*yaml.Node) {
	if m.lineValues == "" {
		return nil, nil
	}
	return mappingMembers(parseNode(m.lineValues))
}

// replaceLineValues returns the marks' file with another line in place of the line's values. All other lines keep their numbers.
func (m marks) replaceLineValues(source []byte, line string) []byte {
	if m.lineValues == "" {
		return source
	}
	if HasBaseline(source) { // it may have several lines
		source = withTopLevelKey(source, "baseline", "")
	}
	lines := Lines(source)
	lines[m.baselineLine-1] = line
	return []byte(strings.Join(lines, "\n"))
}

// WithoutLineValues returns a sweep file without the line's values that --vary has written.
func WithoutLineValues(source []byte) []byte { return marksOf(source).replaceLineValues(source, "") }

// WithoutUnlistedLineValues comments out the baseline that --vary has written if a grid no longer has its values, after an edit or --set.
// It would run a trial that the user has not requested, so the summary names its values as untried instead.
// [WithBaselineDefaults] does the same once the values of added parameters are known.
func WithoutUnlistedLineValues(source []byte, file string) []byte {
	m := marksOf(source)
	_, values := m.lineMembers()
	if len(values) == 0 {
		return source
	}
	without := m.replaceLineValues(source, untriedBaseline(m.lineValues))
	s, err := Parse(without, file)
	if err != nil || s.Method != Grid {
		return source
	}
	for name, n := range values {
		listed := s.Space.ListedValues(name)
		if !slices.ContainsFunc(listed, func(v any) bool { return equalValues(v, valueOfNode(n)) }) {
			return without
		}
	}
	return source
}

// OutdatedLineValues returns the current values of a line, as NAME: VALUE, that differ from those that --vary has written.
// current has them as YAML, and is called only if the file has such values.
func (s *Spec) OutdatedLineValues(current func() map[string]string) (entries []string) {
	_, written := s.marks.lineMembers()
	if len(written) == 0 {
		return nil
	}
	for name, text := range current() {
		if text == "" || written[name] == nil {
			continue
		}
		value, listed := valueOfNode(written[name]), s.Space.ListedValues(name)
		isFixedByVary := len(listed) == 1 && equalValues(listed[0], value) // it has replaced the line's value
		if !isFixedByVary && !isLineValue(value, valueOfNode(parseNode(text))) {
			entries = append(entries, name+": "+text)
		}
	}
	slices.Sort(entries)
	return entries
}

// UntriedLineValues returns the values of the user's line that --vary has left out of its grid, as NAME=VALUE; nil if one of the trials has them.
func (s *Spec) UntriedLineValues(trials []sweeps.Params) (assignments []string) {
	if s.Baseline != nil {
		return nil
	}
	names, members := s.marks.lineMembers()
	for _, name := range names {
		if !s.hasParameter(name) { // the user has edited the file
			return nil
		}
		assignments = append(assignments, name+"="+marshalNode(members[name]))
		trials = slices.DeleteFunc(slices.Clone(trials), func(p sweeps.Params) bool { return !equalValues(p[name], valueOfNode(members[name])) })
	}
	if len(trials) > 0 {
		return nil
	}
	return assignments
}

// keysOfOneLine describe the search of the line that has saved them, or are inherited with the objective.
var keysOfOneLine = []string{"name", "description", "run_cap", "baseline", "include", "first", "zip", "warm_start", "after", "metric", "metrics", "metric_constraints"}

// HaveSameCommand reports whether two sweep files have the same command.
func HaveSameCommand(a, b []byte) bool {
	return sameNode(topLevelValues(a)["command"], topLevelValues(b)["command"])
}

// WithSettingsOf returns a line's new file with the further keys of an earlier one, and names them. It omits those that would make the file invalid.
func WithSettingsOf(source, earlier []byte, isValid func(source []byte) bool) (_ []byte, added, omitted []string) {
	own, other := topLevelValues(source), topLevelValues(earlier)
	for _, key := range keyNames {
		isForOtherMethod := key == "checkpoints" && !sameNode(own["method"], other["method"]) // only a grid keeps all models
		if own[key] != nil || other[key] == nil || slices.Contains(keysOfOneLine, key) || isForOtherMethod {
			continue
		}
		if extended := withTopLevelKey(source, key, formatInline(other[key])); isValid(extended) {
			source, added = extended, append(added, key)
		} else {
			omitted = append(omitted, key)
		}
	}
	return source, added, omitted
}
