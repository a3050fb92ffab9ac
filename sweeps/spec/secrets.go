package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps/command"
)

// SecretsIn returns the secrets of sweep files.
func SecretsIn(sources ...[]byte) (found command.Secrets) {
	for _, source := range sources {
		for _, v := range envAndSetup(new(decoder).parseDocument(source)) {
			if v.key == setupItem {
				found = append(found, command.SecretsOf(nil, v.value.Value)...)
			} else {
				found = append(found, command.SecretsOf(map[string]string{v.key: v.value.Value})...)
			}
		}
	}
	return found
}

// RedactSecrets returns a sweep file for others to read: without its secrets. names has their names.
func RedactSecrets(source []byte) (shown []byte, names []string) {
	secrets := SecretsIn(source)
	shown = replaceValues(source, func(name string, n *yaml.Node) *yaml.Node {
		if name == setupItem {
			return withValue(n, secrets.Hide(n.Value))
		}
		if !command.LooksLikeSecret(name, n.Value) {
			return nil
		}
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: command.RedactedValue, Style: yaml.DoubleQuotedStyle}
	})
	for _, v := range secrets {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	return []byte(secrets.Hide(string(shown))), slices.Compact(names)
}

// RestoreSecrets puts the values back that RedactSecrets has removed from a file. before is the whole file.
func RestoreSecrets(source, before []byte) []byte {
	known := map[string]*yaml.Node{}
	var setup []string
	for _, v := range envAndSetup(new(decoder).parseDocument(before)) {
		known[v.key] = v.value
		if v.key == setupItem {
			setup = append(setup, v.value.Value)
		}
	}
	source = replaceValues(source, func(name string, n *yaml.Node) *yaml.Node {
		if name == setupItem {
			return withValue(n, command.SecretsOf(nil, setup...).RestoreAssignments(n.Value))
		}
		if n.Value != command.RedactedValue {
			return nil
		}
		return known[name]
	})

	// A value that the user has replaced must not return elsewhere, where nothing would hide it any longer.
	current := SecretsIn(source)
	kept := slices.DeleteFunc(SecretsIn(before), func(v command.Secret) bool { return !slices.Contains(current, v) })
	source = replaceValues(source, func(name string, n *yaml.Node) *yaml.Node {
		if name != setupItem {
			return nil
		}
		return withValue(n, kept.RestoreLines(n.Value, strings.Join(setup, "\n")))
	})
	return []byte(kept.RestoreLines(string(source), string(before)))
}

// withValue returns a copy of a scalar with another value; nil if the value is the same.
func withValue(n *yaml.Node, value string) *yaml.Node {
	if value == n.Value {
		return nil
	}
	return &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: value, Style: n.Style}
}

// setupItem is the key of an item of setup among the variables of env, none of which has this name.
const setupItem = "="

// envAndSetup returns the variables of env and the items of setup, in the file's order.
func envAndSetup(root *yaml.Node) (list []entry) {
	for i := 0; root != nil && i+1 < len(root.Content); i += 2 {
		switch value := root.Content[i+1]; resolveAlias(root.Content[i]).Value {
		case "env":
			list = append(list, envEntries(value)...)
		case "setup":
			for _, item := range itemsOf(resolveAlias(value)) {
				list = append(list, entry{key: setupItem, value: item})
			}
		}
	}
	return list
}

// replaceValues replaces the values of env and setup for which replacement returns another value. The rest of the file stays as it is, unless
// the place of a value cannot be found. Then the file is written anew.
func replaceValues(source []byte, replacement func(name string, n *yaml.Node) *yaml.Node) []byte {
	d := &decoder{}
	root := d.parseDocument(source)
	changed, needsRewrite := false, false
	for _, v := range slices.Backward(envAndSetup(root)) { // the columns of earlier values stay right
		to := replacement(v.key, v.value)
		if to == nil {
			continue
		}
		changed = true
		if !d.replaceScalarInSource(v.value, formatInline(to)) {
			needsRewrite = true
		}
		v.value.Value = to.Value
		v.value.Tag = to.Tag
		v.value.Style = to.Style
	}
	if !changed {
		return source
	}
	if !needsRewrite {
		return []byte(strings.Join(d.lines, "\n"))
	}
	var text strings.Builder
	out := yaml.NewEncoder(&text)
	out.SetIndent(2)
	if err := out.Encode(root); err != nil {
		return nil // an empty file is better than a leaked secret
	}
	return []byte(text.String())
}

// replaceScalarInSource writes another text where a line of the file has the scalar n, and reports whether it has.
func (d *decoder) replaceScalarInSource(n *yaml.Node, text string) bool {
	line := []rune(d.lines[n.Line-1])
	before, rest := string(line[:n.Column-1]), string(line[n.Column-1:])
	for _, quote := range []string{"", `"`, "'"} {
		if after, ok := strings.CutPrefix(rest, quote+n.Value+quote); ok {
			d.lines[n.Line-1] = before + text + after
			return true
		}
	}
	return false
}

// envEntries returns all variables of env, also those that do not count, because the file names them again.
func envEntries(env *yaml.Node) (list []entry) {
	if env == nil {
		return nil
	}
	env = resolveAlias(env)
	for i := 0; i < len(env.Content); i++ {
		item := resolveAlias(env.Content[i])
		if env.Kind == yaml.MappingNode && i%2 == 0 {
			continue
		}
		if item.Kind != yaml.ScalarNode { // a merge
			list = append(list, envEntries(item)...)
		} else if env.Kind == yaml.MappingNode {
			list = append(list, entry{resolveAlias(env.Content[i-1]).Value, env.Content[i-1], item})
		}
	}
	return list
}
