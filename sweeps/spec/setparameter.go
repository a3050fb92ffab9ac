package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// This file applies --set to a sweep file.

// WithParameterValue returns a sweep file in which a parameter has one value, except in a baseline that names another one.
// change is NAME=VALUE; a dotted name is that of a parameter in a group.
func WithParameterValue(source []byte, change string) ([]byte, error) {
	name, text, ok := strings.Cut(change, "=")
	if !ok || name == "" {
		return nil, fmt.Errorf("%w: --set %q: expected NAME=VALUE, as in epochs=100", sweeps.ErrInvalid, change)
	}
	if _, err := parseValue(text); err != nil {
		return nil, fmt.Errorf("%w: --set %s: %w", sweeps.ErrInvalid, change, err)
	}
	value := flowStyleCopy(parseNode(text))
	keys := topLevelValues(source)
	parameters := flowStyleCopy(keys["parameters"])

	definition := flowStyleCopy(nil)
	setEntry(definition, "value", value)
	if keys["zip"] != nil {
		zip := flowStyleCopy(keys["zip"])
		if rows := unzip(zip, parameters, name); rows > 0 {
			definition = parseNode("{values: []}")
			mappingValue(definition, "values").Content = slices.Repeat([]*yaml.Node{value}, rows)
		}
		if len(zip.Content) == 0 {
			zip = parseNode("null")
		}
		source = withTopLevelKey(source, "zip", marshalNode(zip))
	}
	group, key := findGroup(parameters, name)
	if when := nodeAt(group, key, "when"); when != nil && when.Value != placeholderCondition {
		setEntry(definition, "when", when)
	}
	setEntry(group, key, definition)

	for _, list := range []string{"include", "first"} {
		items := flowStyleCopy(keys[list])
		for _, item := range items.Content {
			replaceInPoint(item, name, value)
		}
		if keys[list] != nil && !sameNode(items, keys[list]) {
			source = withTopLevelKey(source, list, marshalNode(items))
		}
	}
	return withTopLevelKey(source, "parameters", marshalNode(parameters)), nil
}

// nodeAt follows keys through mappings, including merged ones. It returns nil if a key is missing.
func nodeAt(n *yaml.Node, path ...string) *yaml.Node {
	if n == nil || len(path) == 0 {
		return n
	}
	_, members := mappingMembers(n)
	return nodeAt(members[path[0]], path[1:]...)
}

// findGroup returns the mapping in which a dotted name belongs, and its key there. The key itself may have a dot.
func findGroup(parameters *yaml.Node, name string) (group *yaml.Node, key string) {
	prefix, rest, isDotted := strings.Cut(name, ".")
	if inner := nodeAt(parameters, prefix, "parameters"); isDotted && inner != nil {
		return findGroup(inner, rest)
	}
	return parameters, name
}

// replaceInPoint replaces a parameter's value in a partial point that has one.
func replaceInPoint(point *yaml.Node, name string, value *yaml.Node) {
	_, members := mappingMembers(point)
	for key, member := range members {
		if key == name {
			*member = *value
		} else if rest, isInGroup := strings.CutPrefix(name, key+"."); isInGroup {
			replaceInPoint(member, rest, value)
		}
	}
}

// unzip removes a parameter from zip, along with the rows that differ only in it. Empty cells exist only in a zip, so the parameter
// stays if its only partner has some. keptRows is then the number of values that it needs, and otherwise 0.
func unzip(zip, parameters *yaml.Node, name string) (keptRows int) {
	var others, columns []*yaml.Node
	for _, item := range zip.Content {
		if item.Kind == yaml.SequenceNode { // one of several groups
			keptRows += unzip(item, parameters, name)
			if len(item.Content) > 0 {
				others = append(others, item)
			}
		} else if item.Value != name {
			group, key := findGroup(parameters, item.Value)
			others = append(others, item)
			columns = append(columns, cmp.Or(nodeAt(group, key, "values"), &yaml.Node{}))
		}
	}
	if len(columns) > 0 && len(others) < len(zip.Content) {
		removeDuplicateRows(columns)
		if len(columns) == 1 {
			if slices.ContainsFunc(columns[0].Content, func(cell *yaml.Node) bool { return cell.Tag == absentTag }) {
				return len(columns[0].Content)
			}
			others = nil
		}
	}
	zip.Content = others
	return keptRows
}

// removeDuplicateRows keeps the first of equal rows. It leaves lists of different lengths for the parser to report.
func removeDuplicateRows(columns []*yaml.Node) {
	if slices.ContainsFunc(columns, func(c *yaml.Node) bool { return len(c.Content) != len(columns[0].Content) }) {
		return
	}
	seen := map[string]bool{}
	for i := range columns[0].Content {
		row := ""
		for _, column := range columns {
			row += marshalNode(column.Content[i]) + "\n"
			column.Content[len(seen)] = column.Content[i] // the next row overwrites a duplicate
		}
		seen[row] = true
	}
	for _, column := range columns {
		column.Content = column.Content[:len(seen)]
	}
}
