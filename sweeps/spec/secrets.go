package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
)

// leftOut stands for a value of env that is a key. No new sweep runs with it.
const leftOut = "(left out)"

var (
	keyName = lazyregexp.New(`(?i)passw|passphrase|secret|credential|api_?key|(token|pwd|pass|key|auth|cookie|dsn|(^|_)pat)\d*($|[_.-])`)
	// keyValue matches keys of well-known services, addresses with a password, and long random text.
	keyValue = lazyregexp.New(`^(hf_|sk-|gh[a-z]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ)[\w.-]{8,}$|://[^/\s:]*:[^/\s]+@|PRIVATE KEY|^[A-Za-z\d]{32,}$`)
)

// looksLikeKey reports whether a variable of env gives access to something, so that its value is not for others. It decides
// for reports, pages, their JSON, and descriptions of edits.
func looksLikeKey(name, value string) bool {
	isMacro := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}")
	plain := len(value) < 4 || strings.EqualFold(value, "true") || strings.EqualFold(value, "false") || isMacro
	return !plain && value != leftOut && (keyName().MatchString(name) || keyValue().MatchString(value))
}

// WithoutKeys returns a sweep file for others to read: without the values of env that look like keys. names has their names.
func WithoutKeys(source []byte) (shown []byte, names []string) {
	var values []string
	shown = withEnv(source, func(name string, n *yaml.Node) *yaml.Node {
		if !looksLikeKey(name, n.Value) {
			return nil
		}
		names, values = append(names, name), append(values, n.Value)
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: leftOut, Style: yaml.DoubleQuotedStyle}
	})
	for _, v := range values {
		if len(v) >= 8 { // a comment or the command may have it, too
			shown = []byte(strings.ReplaceAll(string(shown), v, leftOut))
		}
	}
	slices.Sort(names)
	return shown, slices.Compact(names)
}

// WithKeys puts the values back that WithoutKeys has left out of a file. before is the whole file.
func WithKeys(source, before []byte) []byte {
	known := map[string]*yaml.Node{}
	for _, v := range variables(topLevel(before)["env"]) {
		known[v.key] = v.value
	}
	return withEnv(source, func(name string, n *yaml.Node) *yaml.Node {
		if n.Value != leftOut {
			return nil
		}
		return known[name]
	})
}

// withEnv replaces the values of env for which other returns another value. The rest of the file stays as it is, unless the
// place of a value cannot be found. Then the file is written anew.
func withEnv(source []byte, other func(name string, n *yaml.Node) *yaml.Node) []byte {
	d := &decoder{}
	root := d.document(source)
	var list []entry
	for i := 0; root != nil && i+1 < len(root.Content); i += 2 {
		if resolve(root.Content[i]).Value == "env" {
			list = append(list, variables(root.Content[i+1])...)
		}
	}
	changed, lost := false, false
	for _, v := range slices.Backward(list) { // the columns of earlier values stay right
		to := other(v.key, v.value)
		if to == nil {
			continue
		}
		changed = true
		lost = !d.replace(v.value, inLine(to)) || lost
		v.value.Value = to.Value
		v.value.Tag = to.Tag
		v.value.Style = to.Style
	}
	if !changed {
		return source
	}
	if !lost {
		return []byte(strings.Join(d.lines, "\n"))
	}
	var text strings.Builder
	out := yaml.NewEncoder(&text)
	out.SetIndent(2)
	if err := out.Encode(root); err != nil {
		return nil // rather nothing than a key
	}
	return []byte(text.String())
}

// replace writes another text where a line of the file has the scalar n, and reports whether it has.
func (d *decoder) replace(n *yaml.Node, text string) bool {
	line := []rune(d.lines[n.Line-1])
	before, rest := string(line[:n.Column-1]), string(line[n.Column-1:])
	for _, quote := range []string{"", `"`, "'"} {
		if after, is := strings.CutPrefix(rest, quote+n.Value+quote); is {
			d.lines[n.Line-1] = before + text + after
			return true
		}
	}
	return false
}

// variables returns all variables of env, also those that do not count, because the file names them again.
func variables(env *yaml.Node) (list []entry) {
	if env == nil {
		return nil
	}
	env = resolve(env)
	for i := 0; i < len(env.Content); i++ {
		item := resolve(env.Content[i])
		if env.Kind == yaml.MappingNode && i%2 == 0 {
			continue
		}
		if item.Kind != yaml.ScalarNode { // a merge
			list = append(list, variables(item)...)
		} else if env.Kind == yaml.MappingNode {
			list = append(list, entry{resolve(env.Content[i-1]).Value, env.Content[i-1], item})
		}
	}
	return list
}
