package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file writes the sweep file of --vary. Three of its comments have a meaning, so that they need no keys.

const (
	runCapComment   = "  # --run-cap or --time-limit replaces this"
	baselineComment = "  # the values of your line; the summary compares the best trial with them"
	untriedPrefix   = "# baseline: "
	untriedComment  = "  # the values of your line, which the grid does not have"
)

// VaryFile returns a sweep file for the parameters of --vary: a Bayesian search if one is a range, and otherwise a grid.
func (f Draft) VaryFile(varied []Variation) []byte {
	var b strings.Builder
	isSearch := slices.ContainsFunc(varied, func(v Variation) bool { return v.isRange })
	if isSearch {
		f.writeProgram(&b, Bayes)
		fmt.Fprintf(&b, "run_cap: %d%s\n", suggestedRunCap(varied), runCapComment)
	} else {
		f.writeProgram(&b, Grid)
	}
	f.writeMetric(&b)
	f.writePaths(&b, !isSearch)
	switch baseline, isInGrid := lineConfiguration(varied); {
	case baseline == "":
	case isSearch, isInGrid:
		b.WriteString("baseline: " + baseline + baselineComment + "\n")
	default:
		b.WriteString(untriedPrefix + baseline + untriedComment + "\n")
	}
	b.WriteString("parameters:\n")
	for _, v := range varied {
		definition := flowStyleCopy(nil)
		if v.isRange {
			setEntry(definition, "min", v.values[0])
			setEntry(definition, "max", v.values[1])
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
func (v Variation) LacksLineValue() bool { return v.isTuned() && v.lineValue == nil }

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

// HasSuggestedRunCap reports whether a sweep file has the run_cap that --vary has written.
func HasSuggestedRunCap(source []byte) bool {
	return strings.Contains(DecodeText(source), runCapComment)
}

// WithoutSuggestedRunCap returns a sweep file without the run_cap that --vary has written.
func WithoutSuggestedRunCap(source []byte) []byte {
	if !HasSuggestedRunCap(source) {
		return source
	}
	return withTopLevelKey(source, "run_cap", "")
}

// lineConfiguration returns the line's values as a mapping, and whether all are listed. It is empty if a tuned value is unknown.
func lineConfiguration(varied []Variation) (mapping string, isInGrid bool) {
	point := flowStyleCopy(nil)
	isInGrid = true
	hasTuned := slices.ContainsFunc(varied, Variation.isTuned)
	for _, v := range varied {
		switch {
		case v.role() != Tune: // the baseline runs with all of its values
		case hasTuned && !v.isTuned():
			setEntry(point, v.name, v.values[0])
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
	return marshalNode(point), isInGrid
}

// writtenLineValues matches both forms in which --vary writes the line's values: as the baseline, or in a comment. Its group is the mapping.
var writtenLineValues = lazyregexp.New(`(?m)^(?:# )?baseline: (.*)(?:` + baselineComment + `|` + untriedComment + `)`)

// lineValues returns the line's values that --vary has written, by parameter; nil if the file has none.
func lineValues(source []byte) (names []string, values map[string]*yaml.Node) {
	m := writtenLineValues().FindStringSubmatch(DecodeText(source))
	if m == nil {
		return nil, nil
	}
	return mappingMembers(parseNode(m[1]))
}

// WithoutLineValues returns a sweep file without the line's values that --vary has written.
func WithoutLineValues(source []byte) []byte {
	return []byte(writtenLineValues().ReplaceAllString(DecodeText(source), ""))
}

// WithoutUnlistedLineValues comments out the baseline that --vary has written if a grid no longer has its values, after an edit or --set.
// It would run a trial that the user has not requested, so the summary names its values as untried instead.
func WithoutUnlistedLineValues(source []byte, file string) []byte {
	_, values := lineValues(source)
	if len(values) == 0 {
		return source
	}
	without := []byte(writtenLineValues().ReplaceAllString(DecodeText(source), untriedPrefix+"${1}"+untriedComment))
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
	_, written := lineValues(s.source)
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
	names, members := lineValues(s.source)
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
