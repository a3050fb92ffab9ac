package spec

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
	"swath/sweeps/command"
)

// fileValue is a scalar of a sweep file, with the context that decides whether it is a secret.
type fileValue struct {
	valuePlace
	node     *yaml.Node
	isListed bool // among several values, of which trials get one
}

// valuePlace identifies the same values in the next version of a file.
type valuePlace struct {
	key  string // at the top level
	name string // of the variable, the parameter, or the option before it in command
}

// fileValues returns all scalars of a file in their order, also those that do not count, because the file names them again.
func fileValues(root *yaml.Node) []fileValue { return valuesAt(valuePlace{}, root) }

func valuesAt(place valuePlace, root *yaml.Node) (list []fileValue) {
	var walk func(v fileValue)
	walk = func(v fileValue) {
		v.node = resolveAlias(v.node)
		items := v.node.Content
		if v.node.Kind == yaml.ScalarNode {
			list = append(list, v)
		}
		for i, item := range items {
			inner, previous := v, resolveAlias(items[max(i-1, 0)]).Value
			inner.node = item
			switch isSequence := v.node.Kind == yaml.SequenceNode; {
			case isSequence && v.key == "command" && i > 0 && strings.HasPrefix(previous, "-") && !strings.HasPrefix(item.Value, "-"):
				inner.name = previous
			case isSequence:
				inner.isListed = v.isListed || len(items) > 1
			case i%2 == 0:
				continue
			case v.key == "":
				inner.key = previous
			case v.key == "env" || (previous != "value" && previous != "values"):
				inner.name = previous
			}
			walk(inner)
		}
	}
	if root != nil {
		walk(fileValue{valuePlace: place, node: root})
	}
	return list
}

func (v fileValue) isSecretVariable() bool {
	return v.key == "env" && command.LooksLikeSecret(v.name, v.node.Value)
}

func (v fileValue) hide(secrets command.Secrets) string {
	if v.isSecretVariable() {
		return command.RedactedValue
	}
	return secrets.Hide(v.node.Value)
}

// SecretsIn returns the secrets of sweep files.
func SecretsIn(sources ...[]byte) command.Secrets { return secretsIn(sources, nil) }

func secretsIn(sources [][]byte, more command.Secrets) command.Secrets {
	var constant, varied command.Secrets
	var public, constants []string // others need these names and values for their queries
	for _, source := range sources {
		d := &decoder{}
		for _, v := range fileValues(d.parseDocument(source)) {
			switch text := v.node.Value; {
			case v.key == "env":
				constant = append(constant, command.SecretsOf(map[string]string{v.name: text})...)
			case v.key == "setup":
				constant = append(constant, command.SecretsOf(nil, text)...)
			case v.key == "command":
				constant = slices.Concat(constant, command.SecretsInValue(v.name, text), command.SecretsInCommand(text))
			case v.isListed || slices.Contains([]string{"name", "metric", "metrics"}, v.key):
				found := command.SecretsByForm(text)
				varied = append(varied, found...)
				public = append(public, v.name, found.Hide(text))
			case v.key == "description":
				constant = append(constant, command.SecretsInCode(text)...)
			default:
				constant = append(constant, command.SecretsInValue(v.name, text)...)
				public, constants = append(public, v.name), append(constants, text)
			}
		}
		for _, line := range d.lines {
			if _, comment, has := strings.Cut(line, "#"); has {
				constant = append(constant, command.SecretsInCode(comment)...)
			}
		}
	}
	return append(constant, more...).Numbered(varied).ExceptIn(strings.Join(public, "\n")).DoubtfulExceptIn(strings.Join(constants, "\n"))
}

// SecretsOf returns the secrets of all versions of a sweep's file, and those that were found in its code. The oldest version comes first,
// so that an edit changes no placeholder's number.
func SecretsOf(sw *sweeps.Sweep, inCode command.Secrets) command.Secrets {
	var sources [][]byte
	for _, v := range sw.Versions {
		sources = append(sources, v.Source)
	}
	return secretsIn(append(sources, sw.Source), inCode)
}

// RedactSecrets returns a sweep file for others to read: without its secrets.
func RedactSecrets(source []byte) []byte { return HideInFile(source, SecretsIn(source)) }

// HideInFile is [RedactSecrets] with all secrets of the file's sweep.
func HideInFile(source []byte, secrets command.Secrets) []byte {
	secrets = secrets.WithDoubtful()
	shown := replaceValues(source, func(v fileValue) *yaml.Node { return withValue(v.node, v.hide(secrets)) })
	return []byte(secrets.Hide(string(shown)))
}

// RestoreSecrets puts the values back that were hidden in the file of a sweep, with [SecretsOf].
func RestoreSecrets(source []byte, sw *sweeps.Sweep) []byte {
	if !command.HasPlaceholder(string(source)) {
		return source
	}
	variables, texts := map[valuePlace]*yaml.Node{}, map[valuePlace][]string{}
	for _, v := range fileValues(new(decoder).parseDocument(sw.Source)) {
		texts[v.valuePlace] = append(texts[v.valuePlace], v.node.Value)
		if v.isSecretVariable() {
			variables[v.valuePlace] = v.node
		}
	}
	secrets := SecretsOf(sw, nil).WithDoubtful()
	restored := replaceValues(source, func(v fileValue) *yaml.Node {
		if variable := variables[v.valuePlace]; variable != nil && v.node.Value == command.RedactedValue {
			return variable
		}
		return withValue(v.node, secrets.Restore(v.node.Value, strings.Join(texts[v.valuePlace], "\n")))
	})
	text := secrets.Restore(string(restored), string(sw.Source)) // for comments

	// A value that the user has replaced must not return elsewhere, where nothing would hide it any longer.
	return []byte(secrets.Without(SecretsIn([]byte(text))).ExceptIn(string(source)).Hide(text))
}

// checkNoPlaceholder keeps a displayed file from running.
func (d *decoder) checkNoPlaceholder(key string, n *yaml.Node) {
	for _, v := range valuesAt(valuePlace{key: key}, n) {
		if command.HasPlaceholder(v.node.Value) {
			d.submitErrorf(v.node, "a secret in %s was redacted when this file was displayed; hint: write its value in place of %s", key, command.RedactedValue)
		}
	}
}

// withValue returns a copy of a scalar with another text; nil if the text is the same.
func withValue(n *yaml.Node, value string) *yaml.Node {
	if value == n.Value {
		return nil
	}
	return &yaml.Node{Kind: n.Kind, Tag: "!!str", Value: value, Style: cmp.Or(n.Style, yaml.DoubleQuotedStyle)} // quotes suit any place
}

// replaceValues replaces the values for which replacement returns another value. The rest of the file stays as it is, unless
// the place of a value cannot be found. Then the file is written anew.
func replaceValues(source []byte, replacement func(fileValue) *yaml.Node) []byte {
	d := &decoder{}
	root := d.parseDocument(source)
	changed, needsRewrite := false, false
	for _, v := range slices.Backward(fileValues(root)) { // the columns of earlier values stay right
		to := replacement(v)
		if to == nil {
			continue
		}
		changed = true
		if !d.replaceScalarInSource(v.node, formatInline(to)) {
			needsRewrite = true
		}
		v.node.Value = to.Value
		v.node.Tag = to.Tag
		v.node.Style = to.Style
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
