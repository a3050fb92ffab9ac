package spec

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// zip couples lists: the first value of one list goes with the first value of the others. The sweep varies one hidden
// parameter, the number of the row. The coupled parameters are computed from it.

// absentTag marks the place of an empty cell in a list that [InlineExternalValues] made from a table's column.
const absentTag = "!absent"

// isAbsentInRow reports whether a coupled parameter does not exist in a row.
func (p *param) isAbsentInRow(row int) bool {
	_, found := slices.BinarySearch(p.absentRows, row)
	return found
}

// zipGroup is one group of the file's zip.
type zipGroup struct {
	at    *yaml.Node
	names []string
	nodes []*yaml.Node // of the names
}

// decodeZip decodes the names of coupled parameters: a list of groups, or one group without a list around it.
func (d *decoder) decodeZip(n *yaml.Node) (groups []zipGroup) {
	const form = "zip must list the parameters that vary together, as in zip: [width, heads] or zip: [[width, heads], [lr, steps]]"
	if n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		d.errorf(n, "%s", form)
		return nil
	}
	lists := n.Content
	if resolveAlias(lists[0]).Kind == yaml.ScalarNode {
		lists = []*yaml.Node{n}
	}
	for _, list := range lists {
		list = resolveAlias(list)
		if list.Kind != yaml.SequenceNode {
			d.errorf(list, "%s", form)
			return nil
		}
		g := zipGroup{at: list}
		for _, item := range list.Content {
			name, ok := d.decodeNonEmptyString(resolveAlias(item), "a name in zip")
			if !ok {
				return nil
			}
			if d.zippedNames[name] {
				d.errorf(item, "zip lists %s twice; hint: list each parameter once", name)
				return nil
			}
			d.zippedNames[name] = true
			g.names = append(g.names, name)
			g.nodes = append(g.nodes, item)
		}
		if len(g.names) < 2 {
			d.errorf(list, "zip needs at least two parameters, as in zip: [width, heads]")
			return nil
		}
		groups = append(groups, g)
	}
	return groups
}

// applyZipGroup makes the parameters of a group follow one hidden parameter.
func (d *decoder) applyZipGroup(s *Spec, g zipGroup) {
	space := s.Space
	var members []*param
	for i, name := range g.names {
		at := slices.IndexFunc(space.params, func(p *param) bool { return p.name() == name })
		if firstInGroup := slices.IndexFunc(space.params, func(p *param) bool { return strings.HasPrefix(p.name(), name+".") }); at < 0 && firstInGroup >= 0 {
			d.errorf(g.nodes[i], "zip: %s is a group; hint: list the parameters in it, such as %s", name, space.params[firstInGroup].name())
			return
		}
		if at < 0 {
			if !d.declaredNames[name] || len(d.errs) == 0 { // otherwise the parameter has an error of its own
				d.errorf(g.nodes[i], "zip: there is no parameter %q%s", name, suggest.DidYouMean(name, space.names()))
			}
			return
		}
		p := space.params[at]
		if p.dist != Categorical {
			d.errorf(g.nodes[i], "zip: %s has no list of values; hint: write %s: {values: [1, 2]}", name, name)
			return
		}
		if first := g.names[0]; i > 0 && len(p.values) != len(members[0].values) {
			d.errorf(g.nodes[i], "zip: %s has %d values and %s has %d, but zipped lists must have the same length", first, len(members[0].values), name, len(p.values))
			return
		}
		members = append(members, p)
	}

	// Copy each member's values without the duplicate rows.
	seen := map[string]bool{}
	columns, absentRows := make([][]any, len(members)), make([][]int, len(members))
	for i := range members[0].values {
		row := make([]any, len(members))
		for k, p := range members {
			row[k] = p.values[i]
		}
		key := string(sweeps.AppendNormalizedJSON(nil, row))
		if seen[key] {
			d.warnf(g.at, "zip: the values %s of %s are listed twice", shorten(sweeps.FormatValue(row)), strings.Join(g.names, ", "))
			continue
		}
		seen[key] = true
		for k, p := range members {
			if p.isAbsentInRow(i) {
				absentRows[k] = append(absentRows[k], len(columns[k]))
			}
			columns[k] = append(columns[k], row[k])
		}
	}

	// No parameter's name has a NUL byte, so the hidden one cannot collide.
	hidden := &param{path: []string{strings.Join(g.names, "\x00")}, at: positionOf(g.at), dist: IntUniform, intHi: int64(len(seen)) - 1, kind: kindInt, zipMembers: members}
	for k, p := range members {
		p.dist, p.zipRow = Derived, hidden
		p.distinct, p.absentRows = columns[k], absentRows[k]
		p.expr = &expression{subject: fmt.Sprintf("parameter %q", p.name()), at: p.at}
	}
	first := slices.IndexFunc(space.params, func(p *param) bool { return p.zipRow == hidden })
	space.params = slices.Insert(space.params, first, hidden)
}

// findZipRow returns the row of a hidden parameter that has a trial's values; false if no row has them.
func (p *param) findZipRow(trial sweeps.Params) (float64, bool) {
	for row := range p.intHi + 1 {
		if !slices.ContainsFunc(p.zipMembers, func(q *param) bool {
			v, _ := trial.Get(q.name())
			return string(sweeps.AppendNormalizedJSON(nil, v)) != string(sweeps.AppendNormalizedJSON(nil, q.distinct[row]))
		}) {
			return float64(row), true
		}
	}
	return 0, false
}
