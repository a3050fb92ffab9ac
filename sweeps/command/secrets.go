package command

import (
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// RedactedValue stands for a value of env or setup that is a secret. No new sweep runs with it.
const RedactedValue = "(left out)"

var (
	secretNamePattern = lazyregexp.New(`(?i)passw|passphrase|secret|credential|api_?key|(token|pwd|pass|key|auth|cookie|dsn|(^|_)pat)\d*($|[_.-])`)
	// secretValuePattern matches API keys of well-known services, addresses with a password, and long random text.
	secretValuePattern = lazyregexp.New(`^(hf_|sk-|gh[a-z]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ)[\w.-]{8,}$|://[^/\s:]*:[^/\s]+@|PRIVATE KEY|^[A-Za-z\d]{32,}$`)
	// assignmentPattern matches NAME=VALUE in a shell command, but not a version as in keyring==25.
	assignmentPattern = lazyregexp.New(`(?:^|[\s;&("'])(\w+)=("(?:\\.|[^"\\])*"|'[^']*'|(?:\\.|[^\s;&|()"'=]=*)+)`)
)

// LooksLikeSecret reports whether a variable gives access to something, so that its value is not for others.
func LooksLikeSecret(name, value string) bool {
	isMacro := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}")
	plain := len(value) < 4 || strings.EqualFold(value, "true") || strings.EqualFold(value, "false") || isMacro
	return !plain && value != RedactedValue && (secretNamePattern().MatchString(name) || secretValuePattern().MatchString(value))
}

// Secrets are the variables of env and setup whose values are not for others.
type Secrets []Secret

// Secret is a variable with its value.
type Secret struct {
	Name  string
	value string // in setup, with the shell's quotes
}

// SecretsOf returns the secrets among the variables of env, and among those that the commands of a setup assign.
func SecretsOf(env map[string]string, setup ...string) (found Secrets) {
	for name, value := range env {
		if LooksLikeSecret(name, value) {
			found = append(found, Secret{name, value})
		}
	}
	for _, m := range assignmentPattern().FindAllStringSubmatch(strings.Join(setup, "\n"), -1) {
		name, value := m[1], m[2]
		isComputed := strings.IndexAny(strings.TrimPrefix(value, `"`), "$`") == 0
		if !isComputed && LooksLikeSecret(name, strings.Trim(value, `"'`)) {
			found = append(found, Secret{name, value})
		}
	}
	return found
}

// Hide returns a text without the secrets.
func (s Secrets) Hide(text string) string {
	return s.replace(text, func(string) string { return RedactedValue })
}

// HideInCommand returns words of a recorded command or environment that refer to the variables, instead of having their values.
func (s Secrets) HideInCommand(words []string) (hidden []string) {
	reference := func(name string) string { return "${envvar:" + strings.ToUpper(name) + "}" }
	for _, word := range words {
		for _, v := range s {
			if strings.HasPrefix(word, v.Name+"=") { // the recorded value may differ, because its macros are expanded
				word = v.Name + "=" + reference(v.Name)
			}
		}
		hidden = append(hidden, s.replace(word, reference))
	}
	return hidden
}

// replace replaces the assignments of the secrets. It also replaces their values elsewhere, as in a comment or an argument, unless they are so
// short that they occur by chance.
func (s Secrets) replace(text string, replacement func(name string) string) string {
	var pairs []string
	longestFirst := func(a, b Secret) int { return len(b.value) - len(a.value) } // one secret may begin with another
	for _, v := range slices.SortedFunc(slices.Values(s), longestFirst) {
		pairs = append(pairs, v.Name+"="+v.value, v.Name+"="+replacement(v.Name))
		if value := strings.Trim(v.value, `"'`); len(value) >= 8 {
			pairs = append(pairs, value, replacement(v.Name))
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// RestoreAssignments puts the hidden values of a setup back. A variable that had several values stays hidden, so that the file is refused.
func (s Secrets) RestoreAssignments(text string) string {
	for _, v := range s {
		if !slices.ContainsFunc(s, func(other Secret) bool { return other.Name == v.Name && other != v }) {
			assignment := regexp.MustCompile(`\b` + regexp.QuoteMeta(v.Name+"="+RedactedValue))
			text = assignment.ReplaceAllLiteralString(text, v.Name+"="+v.value)
		}
	}
	return text
}

// RestoreLines puts back the lines of an earlier text that Hide has changed, and the user has not. A line that may stand for several stays hidden.
func (s Secrets) RestoreLines(text, before string) string {
	lines, earlier := strings.Split(text, "\n"), strings.Split(before, "\n")
	for i, line := range lines {
		if !strings.Contains(line, RedactedValue) {
			continue
		}
		hidden := strings.TrimSpace(line) // a displayed file may have other line endings and indentation
		originals := slices.DeleteFunc(slices.Clone(earlier), func(original string) bool { return strings.TrimSpace(s.Hide(original)) != hidden })
		if len(slices.Compact(originals)) == 1 {
			lines[i] = strings.Replace(line, hidden, strings.TrimSpace(originals[0]), 1)
		}
	}
	return strings.Join(lines, "\n")
}
