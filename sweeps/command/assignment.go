package command

import (
	"strings"

	"swath/internal/shell"
)

// UsesEnvVar reports whether a text has the macro ${envvar:NAME}.
func UsesEnvVar(text string) bool { return envMacro.MatchString(text) }

// ShellAssignment returns a NAME=value entry as a shell word for env. ${envvar:NAME} in the value becomes a reference to the shell's
// variable, which fails with that name if the variable is not set.
func ShellAssignment(entry string, names Names) string {
	var word strings.Builder
	for rest := names.expandText(entry); rest != ""; {
		m := envMacro.FindStringSubmatchIndex(rest)
		if m == nil {
			word.WriteString(shell.Quote(rest))
			break
		}
		if m[0] > 0 {
			word.WriteString(shell.Quote(rest[:m[0]]))
		}
		variable, ifUnset := rest[m[2]:m[3]], "?"
		if value, isSelf := strings.CutPrefix(entry, variable+"="); isSelf && WithoutSelfReference(variable, value) != value {
			ifUnset = "-"
		}
		word.WriteString(`"${` + variable + ifUnset + `}"`)
		rest = rest[m[1]:]
	}
	return word.String()
}

// KeepEnvVar is a [Values.LookupEnv] that leaves the macros in a command, because their values may be secrets.
func KeepEnvVar(name string) (string, bool) { return "${envvar:" + name + "}", true }

// ShellLine is [shell.Quote] for a command that still has ${envvar:NAME}, which becomes a reference as in [ShellAssignment].
func ShellLine(argv []string) string {
	words := make([]string, len(argv))
	for i, word := range argv {
		words[i] = shell.Quote(word)
		if UsesEnvVar(word) {
			words[i] = ShellAssignment(word, nil)
		}
	}
	return strings.Join(words, " ")
}

// WithoutSelfReference returns the value of a search path without the entry for its own earlier value, as in PYTHONPATH=src:$PYTHONPATH.
func WithoutSelfReference(name, value string) string {
	entry := ":${envvar:" + name + "}:"
	padded := strings.Replace(":"+value+":", entry, ":", 1)
	if len(padded) < 2 { // it has no other entry
		return value
	}
	return padded[1 : len(padded)-1]
}
