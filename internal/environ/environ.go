// Package environ handles lists of environment variables, and reads those of the user's login shell.
//
// An entry is NAME=value, or only NAME for a variable that is unset. The last entry of a name counts.
package environ

import (
	"os"
	"slices"
	"strings"
)

// Dump is a shell command that prints its environment for [ReadFile].
const Dump = "/usr/bin/env -0"

// Name returns the name of an entry.
func Name(entry string) string {
	name, _, _ := strings.Cut(entry, "=")
	return name
}

// Lookup returns the value of a variable, and whether it is set.
func Lookup(env []string, name string) (string, bool) {
	for _, entry := range slices.Backward(env) {
		if key, value, set := strings.Cut(entry, "="); key == name {
			return value, set
		}
	}
	return "", false
}

// Get returns the value of a variable, or "".
func Get(env []string, name string) string {
	value, _ := Lookup(env, name)
	return value
}

// Without returns the entries that have none of the names.
func Without(env []string, names ...string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool { return slices.Contains(names, Name(entry)) })
}

// Changes returns the entries that turn one environment into another.
func Changes(before, after []string) []string {
	changes := slices.DeleteFunc(slices.Clone(after), func(entry string) bool { return slices.Contains(before, entry) })
	for _, entry := range before {
		if _, set := Lookup(after, Name(entry)); !set {
			changes = append(changes, Name(entry))
		}
	}
	return changes
}

// Prepend returns the entry that puts directories first in a search path.
func Prepend(env []string, name string, dirs ...string) string {
	if rest := Get(env, name); rest != "" {
		dirs = append(slices.Clip(dirs), rest)
	}
	return name + "=" + strings.Join(dirs, string(os.PathListSeparator))
}

// ReadFile reads the output of [Dump], without the variables that describe the shell itself.
func ReadFile(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	return Without(strings.Split(string(text), "\x00"), "", "_", "PWD", "OLDPWD", "SHLVL", "PS1", "SHELLOPTS", "BASHOPTS"), err
}

// DropUnset returns the entries without the variables that are unset in the end, as os/exec needs them.
func DropUnset(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		_, set := Lookup(env, Name(entry))
		return !set || Name(entry) == entry
	})
}
