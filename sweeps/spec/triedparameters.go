package spec

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"swath/sweeps"
)

// maxUndeclaredValues is how many values outside a parameter's declaration are listed.
const maxUndeclaredValues = 5

// fileVersion is a version of a sweep's file, with the indices of its trials.
type fileVersion struct {
	file     *Spec
	from, to int64 // to is exclusive
}

// fileVersions returns the versions of a sweep's file that have trials, or that may still get some.
func fileVersions(sw *sweeps.Sweep, latest *Spec) (list []fileVersion) {
	from := int64(0)
	for _, v := range sw.Versions {
		if file, err := ParseVersion(sw, v); err == nil && v.Next > from {
			list = append(list, fileVersion{file, from, v.Next})
		}
		from = v.Next
	}
	if sw.Next > from || !sw.State.Terminal() || list == nil {
		list = append(list, fileVersion{latest, from, sw.Next})
	}
	return list
}

// TriedParameters is like [Space.Parameters], but covers the trials of a sweep: it has the values of every version of the file that
// ran, and those that trials got in another way, such as by swath extend. latest is the current file. trials yields indices and
// parameters.
func TriedParameters(sw *sweeps.Sweep, latest *Spec, trials iter.Seq2[int64, sweeps.Params]) (list []ParameterInfo) {
	versions := fileVersions(sw, latest)
	described := make([][]ParameterInfo, len(versions))
	position := func(name string) int {
		return slices.IndexFunc(list, func(p ParameterInfo) bool { return p.Name == name })
	}
	for i, v := range slices.Backward(versions) {
		described[i] = v.file.Space.Parameters()
		for _, p := range described[i] {
			if at := position(p.Name); at < 0 {
				list = append(list, p)
			} else if list[at].Distribution == Constant { // the distribution selects the scale of an axis
				list[at].Distribution, list[at].Size = p.Distribution, p.Size
			}
		}
	}
	for i := range list {
		if text, changed := describeAcrossVersions(list[i].Name, versions, described); changed {
			list[i].setWiderText(text)
		}
	}
	names, others := undeclaredValues(versions, trials)
	for _, name := range names {
		text := strings.Join(others[name][:min(len(others[name]), maxUndeclaredValues)], ", ")
		if len(others[name]) > maxUndeclaredValues {
			text += ", …"
		}
		at := position(name)
		if at < 0 {
			at = len(list)
			list = append(list, ParameterInfo{Name: name, Distribution: Constant, Text: notSet})
		}
		list[at].setWiderText(list[at].Text + "; also " + text)
	}
	return list
}

const notSet = "not set"

// setWiderText replaces the description with one that has more values.
func (p *ParameterInfo) setWiderText(text string) {
	p.Text, p.Size = text, 0
	if p.Distribution == Constant {
		p.Distribution = Categorical
	}
}

// describeAcrossVersions describes a parameter in all versions of the file, and reports whether they differ in it.
func describeAcrossVersions(name string, versions []fileVersion, described [][]ParameterInfo) (text string, changed bool) {
	textIn := func(i int) string {
		if at := slices.IndexFunc(described[i], func(p ParameterInfo) bool { return p.Name == name }); at >= 0 {
			return described[i][at].Text
		}
		return notSet
	}
	var parts []string
	for i := 0; i < len(versions); i++ {
		from := versions[i].from
		for i+1 < len(versions) && textIn(i+1) == textIn(i) {
			i++
		}
		switch last := versions[i].to - 1; {
		case i == len(versions)-1:
			parts = append(parts, fmt.Sprintf("%s (from trial %d)", textIn(i), from))
		case last == from:
			parts = append(parts, fmt.Sprintf("%s (trial %d)", textIn(i), from))
		default:
			parts = append(parts, fmt.Sprintf("%s (trials %d–%d)", textIn(i), from, last))
		}
	}
	return strings.Join(parts, "; "), len(parts) > 1
}

// undeclaredValues returns the values of trials that their version of the file does not declare, by parameter. Seeds and the parameters
// that trials define are left out.
func undeclaredValues(versions []fileVersion, trials iter.Seq2[int64, sweeps.Params]) (names []string, values map[string][]string) {
	values = map[string][]string{}
	addValue := func(name string, v any) {
		if values[name] == nil {
			names = append(names, name)
		}
		if text := sweeps.FormatValue(v); len(values[name]) <= maxUndeclaredValues && !slices.Contains(values[name], text) {
			values[name] = append(values[name], text)
		}
	}
	declared := make([][]string, len(versions))
	for i, v := range versions {
		declared[i] = v.file.DeclaredParameters()
	}
	for index, params := range trials {
		at := len(versions) - 1
		for at > 0 && versions[at].from > index {
			at--
		}
		file := versions[at].file
		for _, p := range file.Space.params {
			if v, has := params.Get(p.name()); has && !p.declaresValue(v) {
				addValue(p.name(), v)
			}
		}
		for name, v := range params {
			if !file.DefineByRun && !slices.Contains(declared[at], name) {
				addValue(name, v)
			}
		}
	}
	slices.Sort(names)
	return names, values
}

// declaresValue reports whether the description of the parameter covers a value.
func (p *param) declaresValue(v any) bool {
	among := func(values []any) bool {
		return slices.ContainsFunc(values, func(w any) bool { return equalValues(v, w) })
	}
	switch x := asNumber(v); {
	case among(p.includeValues), p.rungs > 0:
		return true
	case p.dist == Constant:
		return among(p.values)
	case p.dist == IntUniform:
		return x >= float64(p.intLo) && x <= float64(p.intHi)
	case p.dist == Uniform, p.dist == LogUniform:
		return x >= p.lo && x <= p.hi
	}
	return p.distinct == nil || among(p.distinct)
}
