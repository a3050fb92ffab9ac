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
	return v.key == "env" && command.IsSecretVariable(v.name, v.node.Value)
}

func (v fileValue) hide(secrets command.Secrets) string {
	if v.isSecretVariable() {
		return command.RedactedValue
	}
	return secrets.Hide(v.node.Value)
}

// isPrivate reports whether only the owner of the sweep gets the value.
func (v fileValue) isPrivate() bool {
	isPrivatePlace := v.key == "setup" || (v.key == "env" && command.IsPrivateValue(v.name, v.node.Value))
	return isPrivatePlace && !isNull(v.node) && v.node.Value != ""
}

// SecretsIn returns the secrets and the private text of sweep files.
func SecretsIn(sources ...[]byte) command.Secrets { return secretsIn(sources, nil, nil) }

func secretsIn(sources [][]byte, inCode command.Secrets, added []*sweeps.Trial) command.Secrets {
	var constant, varied command.Secrets
	var public, constants, commands []string // others need these names and values for their queries
	addVaried := func(name, text string, found command.Secrets) {
		varied = append(varied, found...)
		public = append(public, name, found.Hide(text))
	}
	for _, source := range sources {
		d := &decoder{}
		var env []fileValue
		var setup []string
		for _, v := range fileValues(d.parseDocument(source)) {
			switch text := v.node.Value; {
			case v.key == "env":
				env = append(env, v)
			case v.key == "setup":
				setup = append(setup, text)
			case v.key == "command":
				constant = slices.Concat(constant, command.SecretsInValue(v.name, text), command.SecretsInCommand(text))
				commands = append(commands, text)
			case slices.Contains([]string{"name", "metric", "metrics"}, v.key):
				addVaried(v.name, text, command.SecretsByForm(text))
			case v.isListed:
				addVaried(v.name, text, command.SecretsInVariedValue(v.name, text))
			case v.key == "description":
				constant = append(constant, command.SecretsInCode(text)...)
			default:
				found := command.SecretsInValue(v.name, text)
				constant, public, constants = append(constant, found...), append(public, v.name), append(constants, found.Hide(text))
			}
		}
		variables := map[string]string{}
		for _, v := range env {
			if earlier, has := variables[v.name]; has { // the file names it again
				constant = append(constant, command.SecretsOf(map[string]string{v.name: earlier})...)
			}
			variables[v.name] = v.node.Value
		}
		constant = append(constant, command.SecretsOf(variables, setup...)...)
		for _, line := range d.lines {
			if _, comment, has := strings.Cut(line, "#"); has {
				constant = append(constant, command.SecretsInCode(comment)...)
			}
		}
	}
	for _, t := range added {
		var params yaml.Node
		_ = yaml.Unmarshal(t.Params.JSON(), &params) // JSON is YAML
		for _, v := range valuesAt(valuePlace{key: "parameters"}, params.Content[0]) {
			found := command.SecretsInVariedValue(v.name, v.node.Value) // a trial with an added seed has the varied values too
			varied, constants = append(varied, found.Without(constant)...), append(constants, found.Hide(v.node.Value))
		}
	}
	return append(constant, inCode...).Numbered(varied).ExceptIn(strings.Join(public, "\n"), command.InResults).
		ExceptIn(strings.Join(constants, "\n"), command.InOwnersView).ExceptIn(strings.Join(commands, "\n"), command.InFreeText)
}

// SecretsOf returns the secrets of all versions of a sweep's file, those that were found in its code, and those of trials that a user has added.
// The oldest version comes first, so that an edit changes no placeholder's number.
func SecretsOf(sw *sweeps.Sweep, inCode command.Secrets, added ...*sweeps.Trial) command.Secrets {
	var sources [][]byte
	for _, v := range sw.Versions {
		sources = append(sources, v.Source)
	}
	return secretsIn(append(sources, sw.Source), inCode, added)
}

// HideInFile returns a sweep file as its owner sees it, who may share the screen: without the secrets that a name or a form shows.
func HideInFile(source []byte, secrets command.Secrets) []byte {
	return hideValues(source, secrets.For(command.InOwnersView))
}

func hideValues(source []byte, secrets command.Secrets) []byte {
	shown := replaceValues(source, func(v fileValue) *yaml.Node { return withValue(v.node, v.hide(secrets)) })
	return []byte(secrets.Hide(string(shown)))
}

// RedactSecrets returns a sweep file for others to read: without the values of env, the text of setup, and other secrets.
func RedactSecrets(source []byte) []byte { return RedactSecretsOf(source, SecretsIn(source)) }

// RedactSecretsOf is [RedactSecrets] with all secrets of the file's sweep.
func RedactSecretsOf(source []byte, secrets command.Secrets) []byte {
	// An alias gives one value several places. If one of them is a parameter's, the results show the value anyway.
	type position struct{ line, column int }
	isPublic := map[position]bool{}
	for _, v := range fileValues(new(decoder).parseDocument(source)) {
		if slices.Contains(keyNames, v.key) && !isPrivateKey(v.key) && v.key != "description" {
			isPublic[position{v.node.Line, v.node.Column}] = true
		}
	}
	shown := replaceValues(source, func(v fileValue) *yaml.Node {
		if !v.isPrivate() || (isPublic[position{v.node.Line, v.node.Column}] && !v.isSecretVariable()) {
			return nil
		}
		return withValue(v.node, command.RedactedValue)
	})
	return hideValues(withoutPrivateComments(shown), secrets.ForSource())
}

func isPrivateKey(key string) bool { return key == "env" || key == "setup" }

// withoutPrivateComments removes the comments in env and setup, which often have an earlier value. Their values must be hidden already.
func withoutPrivateComments(source []byte) []byte {
	d := &decoder{}
	root := d.parseDocument(source)
	if root == nil || root.Style == yaml.FlowStyle {
		return source
	}
	hasChanged := false
	for i := 0; i+1 < len(root.Content); i += 2 {
		if !isPrivateKey(root.Content[i].Value) {
			continue
		}
		from, to := root.Content[i].Line-1, len(d.lines)
		if i+2 < len(root.Content) {
			to = root.Content[i+2].Line - 1
		}
		heading := to
		for heading > from && strings.HasPrefix(d.lines[heading-1], "#") {
			heading--
		}
		if isAboutNextKey := i+2 < len(root.Content) && strings.TrimSpace(d.lines[max(heading-1, from)]) == ""; isAboutNextKey {
			to = heading
		}
		for n := from; n < to; n++ {
			if code, _, has := strings.Cut(d.lines[n], "#"); has {
				d.lines[n] = strings.TrimRight(code, " \t")
				hasChanged = true
			}
		}
	}
	if !hasChanged {
		return source
	}
	return []byte(strings.Join(d.lines, "\n"))
}

// RestoreSecrets puts the values back that were hidden in the file of a sweep, with [SecretsOf].
func RestoreSecrets(source []byte, sw *sweeps.Sweep) []byte {
	if !command.HasPlaceholder(string(source)) {
		return source
	}
	earlier, texts := map[valuePlace][]*yaml.Node{}, map[valuePlace][]string{}
	for _, v := range fileValues(new(decoder).parseDocument(sw.Source)) {
		earlier[v.valuePlace], texts[v.valuePlace] = append(earlier[v.valuePlace], v.node), append(texts[v.valuePlace], v.node.Value)
	}
	secrets := SecretsOf(sw, nil).For(command.InOwnersView)
	restored := replaceValues(source, func(v fileValue) *yaml.Node {
		nodes := earlier[v.valuePlace]
		if isPrivateKey(v.key) && v.node.Value == command.RedactedValue {
			if len(nodes) == 0 || (v.key == "setup" && len(nodes) > 1) { // nothing tells which command it stands for
				return nil
			}
			return nodes[len(nodes)-1]
		}
		hidesSeveralLines := len(nodes) == 1 && strings.Count(v.node.Value, "\n") < strings.Count(nodes[0].Value, "\n") // as of a private key
		if hidesSeveralLines && secrets.Hide(nodes[0].Value) == v.node.Value {
			return nodes[0]
		}
		return withValue(v.node, secrets.Restore(v.node.Value, strings.Join(texts[v.valuePlace], "\n")))
	})
	text := secrets.Restore(string(restored), string(sw.Source)) // for comments

	// A value that the user has replaced must not return elsewhere, where nothing would hide it any longer.
	return []byte(secrets.Without(SecretsIn([]byte(text)).For(command.InOwnersView)).ExceptIn(string(source), command.InResults).Hide(text))
}

// checkNoPlaceholder keeps a displayed file from running.
func (d *decoder) checkNoPlaceholder(key string, n *yaml.Node) {
	for _, v := range valuesAt(valuePlace{key: key}, n) {
		if command.HasPlaceholder(v.node.Value) {
			d.submitErrorf(v.node, "private text in %s was redacted when this file was displayed; hint: write your own in place of %s", key, command.RedactedValue)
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
