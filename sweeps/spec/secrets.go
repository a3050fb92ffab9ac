package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
)

// redactedValue stands for a value of env that is a secret. No new sweep runs with it.
const redactedValue = "(left out)"

var (
	secretNamePattern = lazyregexp.New(`(?i)passw|passphrase|secret|credential|api_?key|(token|pwd|pass|key|auth|cookie|dsn|(^|_)pat)\d*($|[_.-])`)
	// secretValuePattern matches API keys of well-known services, addresses with a password, and long random text.
	secretValuePattern = lazyregexp.New(`^(hf_|sk-|gh[a-z]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ)[\w.-]{8,}$|://[^/\s:]*:[^/\s]+@|PRIVATE KEY|^[A-Za-z\d]{32,}$`)
)

// looksLikeSecret reports whether a variable of env gives access to something, so that its value is not for others. It decides
// for reports, pages, their JSON, and descriptions of edits.
func looksLikeSecret(name, value string) bool {
	isMacro := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}")
	plain := len(value) < 4 || strings.EqualFold(value, "true") || strings.EqualFold(value, "false") || isMacro
	return !plain && value != redactedValue && (secretNamePattern().MatchString(name) || secretValuePattern().MatchString(value))
}

// RedactSecrets returns a sweep file for others to read: without the values of env that look like secrets. names has their names.
func RedactSecrets(source []byte) (shown []byte, names []string) {
	var values []string
	shown = replaceEnvValues(source, func(name string, n *yaml.Node) *yaml.Node {
		if !looksLikeSecret(name, n.Value) {
			return nil
		}
		names = append(names, name)
		values = append(values, n.Value)
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: redactedValue, Style: yaml.DoubleQuotedStyle}
	})
	for _, v := range values {
		if len(v) >= 8 { // a comment or the command may have it, too
			shown = []byte(strings.ReplaceAll(string(shown), v, redactedValue))
		}
	}
	slices.Sort(names)
	return shown, slices.Compact(names)
}

// RestoreSecrets puts the values back that RedactSecrets has removed from a file. before is the whole file.
func RestoreSecrets(source, before []byte) []byte {
	known := map[string]*yaml.Node{}
	for _, v := range envEntries(topLevelValues(before)["env"]) {
		known[v.key] = v.value
	}
	return replaceEnvValues(source, func(name string, n *yaml.Node) *yaml.Node {
		if n.Value != redactedValue {
			return nil
		}
		return known[name]
	})
}

// replaceEnvValues replaces the values of env for which replacement returns another value. The rest of the file stays as it is, unless the
// place of a value cannot be found. Then the file is written anew.
func replaceEnvValues(source []byte, replacement func(name string, n *yaml.Node) *yaml.Node) []byte {
	d := &decoder{}
	root := d.parseDocument(source)
	var list []entry
	for i := 0; root != nil && i+1 < len(root.Content); i += 2 {
		if resolveAlias(root.Content[i]).Value == "env" {
			list = append(list, envEntries(root.Content[i+1])...)
		}
	}
	changed, needsRewrite := false, false
	for _, v := range slices.Backward(list) { // the columns of earlier values stay right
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
