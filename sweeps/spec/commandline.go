package spec

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/sweeps/command"
)

// This file handles a command that is written as one line. Whoever loads the file rewrites the line as a list, because that needs the
// script's options. So stored files have only lists.

const shellHint = "or run a shell, with ${args} where the parameters belong: command: [sh, -c, 'cd src && python train.py ${args}']"

// isCommandLine reports whether the value of command is a line. Beside program, W&B ignores it.
func isCommandLine(n *yaml.Node, hasProgram bool) bool {
	return n != nil && n.Kind == yaml.ScalarNode && !isNull(n) && !hasProgram
}

// decodeCommandLine checks a line, and returns its words.
func (d *decoder) decodeCommandLine(n *yaml.Node) []string {
	line, err := SplitCommandLine(n.Value, nil)
	switch {
	case strings.HasPrefix(n.Value, "["):
		d.errorf(n, "command is a list in quotes; hint: write command: %s", n.Value)
	case errors.Is(err, shell.ErrTooLong):
		d.errorf(n, "command cannot run, because %v", err)
	case err != nil:
		d.errorf(n, "command cannot run without a shell, because %v; hint: %s", err, shellHint)
	case len(line.Words) == 0:
		d.errorf(n, "command has no program; hint: write the line that trains, as in command: python train.py")
	default:
		d.commandLine = n
	}
	return line.Words
}

var nameInCapitals = lazyregexp.New(`^[A-Z_][A-Z0-9_]*$`)

// SplitCommandLine splits a line into the items of a command, with macros for its variables. ${NAME} in capitals is a variable too, unless
// isTaken, which may be nil, says that the name has another meaning.
func SplitCommandLine(text string, isTaken func(name string) bool) (shell.Line, error) {
	isFree := func(name string) bool {
		return nameInCapitals().MatchString(name) && (isTaken == nil || !isTaken(name))
	}
	line, err := shell.Split(text, variableMacro, func(name string, before []string) bool {
		return isFree(name) && !command.IsShellScript(before, len(before))
	})
	for i, word := range line.Words {
		// What remains was in single quotes. Without the escape, it would be omitted as an unknown macro.
		if name, _ := command.MacroName(word); isFree(name) && !command.IsShellScript(line.Words, i) {
			line.Words[i] = "$" + word
		}
	}
	return line, err
}

// variableMacro returns the text that stands for $NAME in a command.
func variableMacro(name string) (string, error) {
	switch {
	case name == "PWD": // the worker's own is not the trial's
		return ".", nil
	case !nameInCapitals().MatchString(name):
		return "", fmt.Errorf("$%s is no environment variable in capitals; hint: write its value, or ${%[1]s} for a parameter", name)
	}
	return "${envvar:" + name + "}", nil
}

// CommandLine returns the command of a sweep file if it is a valid line. isTaken is as for [SplitCommandLine].
func CommandLine(source []byte, isTaken func(name string) bool) (line shell.Line, isLine bool) {
	keys := topLevelValues(source)
	if keys["command"] == nil || !isCommandLine(resolveAlias(keys["command"]), keys["program"] != nil) {
		return line, false
	}
	line, err := SplitCommandLine(resolveAlias(keys["command"]).Value, isTaken)
	return line, err == nil && len(line.Words) > 0 && !strings.HasPrefix(line.Words[0], "[")
}

// WithCommand returns a sweep file with a list as its command, and with these variables added to its env.
func WithCommand(source []byte, items []string, env map[string]string) []byte {
	source = withTopLevelKey(source, "command", yamlList(items))
	variables := flowStyleCopy(topLevelValues(source)["env"])
	if len(env) == 0 || variables.Kind != yaml.MappingNode { // Read reports an env of another kind
		return source
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		setEntry(variables, name, stringNode(env[name]))
	}
	return withTopLevelKey(source, "env", marshalNode(variables))
}

// WithCommandOf returns a sweep file with the command and the program of another version.
func WithCommandOf(source []byte, other *Spec) []byte {
	if topLevelValues(source)["program"] != nil && other.Program == "" {
		source = withTopLevelKey(source, "program", "null")
	}
	return WithCommand(source, other.Command, nil)
}
