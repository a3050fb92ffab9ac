package spec

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Difference is a part of a sweep file that differs in a later version of the file.
type Difference struct {
	Key string // from the top of the file, as parameters.lr.values
	// Before and After are the values as YAML on one line; empty if the version does not have the key.
	Before, After string
}

// Differences returns the differences between two sweep files that matter. Comments, layout and the order of keys do
// not matter.
func Differences(before, after []byte) (out []Difference) {
	a, b := topLevel(before), topLevel(after)
	for _, key := range keyNames {
		out = appendDifferences(out, key, a[key], b[key])
	}
	return out
}

func appendDifferences(out []Difference, key string, a, b *yaml.Node) []Difference {
	if sameNode(a, b) {
		return out
	}
	if !isMapping(a) || !isMapping(b) {
		return append(out, Difference{key, withoutKeys(key, a), withoutKeys(key, b)})
	}
	names, was := members(a)
	more, is := members(b)
	for _, name := range more {
		if was[name] == nil {
			names = append(names, name)
		}
	}
	for _, name := range names {
		out = appendDifferences(out, key+"."+name, was[name], is[name])
	}
	return out
}

// withoutKeys writes the value of a key on one line, without what looks like a key in env.
func withoutKeys(key string, n *yaml.Node) string {
	if name, variable := strings.CutPrefix(key, "env."); variable && n != nil && looksLikeKey(name, n.Value) {
		return leftOut
	}
	if key == "env" && n != nil {
		n = flow(n)
		for _, v := range variables(n) {
			if looksLikeKey(v.key, v.value.Value) {
				v.value.Value = leftOut
			}
		}
	}
	return inLine(n)
}

// inLine writes a value as YAML on one line.
func inLine(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	text, err := yaml.Marshal(flow(n))
	if err != nil {
		return describe(n)
	}
	return strings.TrimSpace(string(text))
}

// flow returns a copy of a value that YAML writes on one line, without comments and aliases.
func flow(n *yaml.Node) *yaml.Node {
	n = resolve(n)
	c := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value, Style: yaml.FlowStyle}
	if n.Kind == yaml.ScalarNode {
		c.Style = n.Style &^ (yaml.LiteralStyle | yaml.FoldedStyle)
		if strings.Contains(n.Value, "\n") {
			c.Style = yaml.DoubleQuotedStyle
		}
	}
	for _, item := range n.Content {
		c.Content = append(c.Content, flow(item))
	}
	return c
}

// topLevel returns the values of a file's keys. A key without a value counts as absent.
func topLevel(source []byte) map[string]*yaml.Node {
	values := keys(source)
	maps.DeleteFunc(values, func(_ string, value *yaml.Node) bool { return isNull(value) })
	return values
}

// keys returns a file's keys with their values, also those without a value.
func keys(source []byte) map[string]*yaml.Node {
	d := &decoder{meant: map[string]bool{}}
	values := map[string]*yaml.Node{}
	root := d.document(source)
	if root == nil {
		return values
	}
	entries, _ := d.entries(root, "a sweep file")
	for _, e := range entries {
		values[e.key] = e.value
	}
	return values
}

// sameNode reports whether two values have the same content. The order of keys does not count.
func sameNode(a, b *yaml.Node) bool {
	if isMapping(a) && isMapping(b) {
		_, was := members(a)
		_, is := members(b)
		return maps.EqualFunc(was, is, sameNode)
	}
	return alike(a, b, sameNode)
}

// inSameOrder reports whether two values have the same content, with their keys in the same order.
func inSameOrder(a, b *yaml.Node) bool { return alike(a, b, inSameOrder) }

// alike compares two nodes, and their parts with same.
func alike(a, b *yaml.Node, same func(a, b *yaml.Node) bool) bool {
	if a == nil || b == nil {
		return a == b
	}
	a, b = resolve(a), resolve(b)
	return a.Kind == b.Kind && a.ShortTag() == b.ShortTag() && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, same)
}

func isMapping(n *yaml.Node) bool { return n != nil && resolve(n).Kind == yaml.MappingNode }

// members returns the keys of a mapping in the file's order, and their values.
func members(n *yaml.Node) (names []string, values map[string]*yaml.Node) {
	entries, _ := new(decoder).entries(n, "")
	values = map[string]*yaml.Node{}
	for _, e := range entries {
		names, values[e.key] = append(names, e.key), e.value
	}
	return names, values
}
