package spec

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps/command"
)

// Difference is a part of a sweep file that differs in a later version of the file.
type Difference struct {
	Key string // from the top of the file, as parameters.lr.values
	// OldValue and NewValue are the values as YAML on one line; empty if the version does not have the key.
	OldValue, NewValue string
}

// Differences returns the differences between two sweep files that matter. Comments, layout and the order of keys do
// not matter.
func Differences(before, after []byte) (out []Difference) {
	a, b := topLevelValues(before), topLevelValues(after)
	secrets := SecretsIn(before, after).For(command.InOwnersView)
	for _, key := range keyNames {
		out = appendDifferences(secrets, out, key, a[key], b[key])
	}
	return out
}

// OnlyNameDiffers reports whether name is the only difference. That key names only a new sweep, so there is then nothing to edit.
func OnlyNameDiffers(differences []Difference) bool {
	return len(differences) == 1 && differences[0].Key == "name"
}

// ForOthers returns the difference without the values of env and the text of setup.
func (d Difference) ForOthers() Difference {
	key, name, _ := strings.Cut(d.Key, ".")
	for _, value := range []*string{&d.OldValue, &d.NewValue} {
		if isPrivateKey(key) && *value != "" && (name == "" || command.IsPrivateValue(name, *value)) {
			*value = command.RedactedValue
		}
	}
	return d
}

func appendDifferences(s command.Secrets, out []Difference, key string, a, b *yaml.Node) []Difference {
	if sameNode(a, b) {
		return out
	}
	if !isMapping(a) || !isMapping(b) {
		return append(out, Difference{key, formatRedacted(s, key, a), formatRedacted(s, key, b)})
	}
	names, oldValues := mappingMembers(a)
	newNames, newValues := mappingMembers(b)
	for _, name := range newNames {
		if oldValues[name] == nil {
			names = append(names, name)
		}
	}
	for _, name := range names {
		out = appendDifferences(s, out, key+"."+name, oldValues[name], newValues[name])
	}
	return out
}

// formatRedacted writes the value of a key on one line, without the secrets.
func formatRedacted(s command.Secrets, key string, n *yaml.Node) string {
	if n == nil {
		return ""
	}
	n = flowStyleForDisplay(n)
	top, name, _ := strings.Cut(key, ".")
	for _, v := range valuesAt(valuePlace{top, name}, n) { // YAML's escapes would disguise the secrets
		if shown := v.hide(s); shown != v.node.Value {
			v.node.Value, v.node.Tag = shown, "!!str"
		}
	}
	return formatInline(n)
}

// formatInline writes a value as YAML on one line.
func formatInline(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	text, err := yaml.Marshal(flowStyleForDisplay(n))
	if err != nil {
		return describeNode(n)
	}
	return strings.TrimSpace(string(text))
}

// flowStyleForDisplay returns a copy of a value that YAML writes on one line, without comments and aliases.
func flowStyleForDisplay(n *yaml.Node) *yaml.Node {
	n = resolveAlias(n)
	c := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value, Style: yaml.FlowStyle}
	if n.Kind == yaml.ScalarNode {
		c.Style = n.Style &^ (yaml.LiteralStyle | yaml.FoldedStyle)
		if strings.Contains(n.Value, "\n") {
			c.Style = yaml.DoubleQuotedStyle
		}
	}
	for _, item := range n.Content {
		c.Content = append(c.Content, flowStyleForDisplay(item))
	}
	return c
}

// topLevelValues returns the values of a file's keys. A key without a value counts as absent.
func topLevelValues(source []byte) map[string]*yaml.Node {
	values := topLevelWithNulls(source)
	maps.DeleteFunc(values, func(_ string, value *yaml.Node) bool { return isNull(value) })
	return values
}

// topLevelWithNulls returns a file's keys with their values, also those without a value.
func topLevelWithNulls(source []byte) map[string]*yaml.Node {
	d := &decoder{intendedKeys: map[string]bool{}}
	values := map[string]*yaml.Node{}
	root := d.parseDocument(source)
	if root == nil {
		return values
	}
	entries, _ := d.decodeMapping(root, "a sweep file")
	for _, e := range entries {
		values[e.key] = e.value
	}
	return values
}

// sameNode reports whether two values have the same content. The order of keys does not count.
func sameNode(a, b *yaml.Node) bool {
	if isMapping(a) && isMapping(b) {
		_, aValues := mappingMembers(a)
		_, bValues := mappingMembers(b)
		return maps.EqualFunc(aValues, bValues, sameNode)
	}
	return nodesEqualFunc(a, b, sameNode)
}

// sameNodeAndOrder reports whether two values have the same content, with their keys in the same order.
func sameNodeAndOrder(a, b *yaml.Node) bool { return nodesEqualFunc(a, b, sameNodeAndOrder) }

// nodesEqualFunc compares two nodes, and their parts with same.
func nodesEqualFunc(a, b *yaml.Node, same func(a, b *yaml.Node) bool) bool {
	if a == nil || b == nil {
		return a == b
	}
	a, b = resolveAlias(a), resolveAlias(b)
	return a.Kind == b.Kind && a.ShortTag() == b.ShortTag() && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, same)
}

func isMapping(n *yaml.Node) bool { return n != nil && resolveAlias(n).Kind == yaml.MappingNode }

// mappingMembers returns the keys of a mapping in the file's order, and their values.
func mappingMembers(n *yaml.Node) (names []string, values map[string]*yaml.Node) {
	entries, _ := new(decoder).decodeMapping(n, "")
	values = map[string]*yaml.Node{}
	for _, e := range entries {
		names = append(names, e.key)
		values[e.key] = e.value
	}
	return names, values
}
