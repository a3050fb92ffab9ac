package command

import "strings"

// UsesEnvVar reports whether a text has the macro ${envvar:NAME}.
func UsesEnvVar(text string) bool { return envMacro.MatchString(text) }

// Assignment returns a NAME=value entry as a shell word for env. ${envvar:NAME} in the value becomes a reference to the shell's
// variable, which fails with that name if the variable is not set.
func Assignment(entry string, names Names) string {
	var word strings.Builder
	for rest := names.replace(entry); rest != ""; {
		m := envMacro.FindStringSubmatchIndex(rest)
		if m == nil {
			word.WriteString(Quoted(rest))
			break
		}
		word.WriteString(Quoted(rest[:m[0]]) + `"${` + rest[m[2]:m[3]] + `?}"`)
		rest = rest[m[1]:]
	}
	return word.String()
}
