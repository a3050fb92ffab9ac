package command

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"swath/sweeps/pyformat"
)

// macros are the macros that can be an item of a command. The function writes one parameter; it is nil for a macro
// that is not made of parameters.
var macros = map[string]func(name string, value any) []string{
	"env":            nil,
	"interpreter":    nil,
	"trial":          nil, // this one and the next five can also be part of a word: see Names
	"index":          nil,
	"sweep":          nil,
	"slot":           nil,
	"artifacts":      nil,
	"checkpoints":    nil,
	"program":        nil,
	"args_json":      nil,
	"args_json_file": nil,
	"args":           nil,
	"args_rest":      nil,
	"args_no_equals": func(k string, v any) []string {
		return []string{"--" + k, pyformat.Str(v)}
	},
	"args_no_hyphens": func(k string, v any) []string {
		return []string{k + "=" + pyformat.Str(v)}
	},
	"args_no_boolean_flags": func(k string, v any) []string {
		if set, ok := v.(bool); ok {
			if set {
				return []string{"--" + k}
			}
			return nil
		}
		return []string{"--" + k + "=" + pyformat.Str(v)}
	},
	"args_append_hydra": func(k string, v any) []string {
		return hydraOverrides("+"+k, v)
	},
	"args_override_hydra": func(k string, v any) []string {
		return hydraOverrides("++"+k, v)
	},
}

// MacroNames returns the names of the macros that can be an item of a command.
func MacroNames() []string { return slices.Sorted(maps.Keys(macros)) }

// envMacro matches a macro that stands for an environment variable. It may be a part of a word.
var envMacro = regexp.MustCompile(`\$\{envvar:([A-Z0-9_]*)\}`)

// MacroName returns the name of the macro that an item of a command consists of. As in W&B, an item that only contains a
// macro is not one. Macros of names, checkpoints, config files and environment variables do not count, because they may be part of any word.
func MacroName(item string) (name string, is bool) {
	if !strings.HasPrefix(item, "${") || !strings.HasSuffix(item, "}") || conditionalMacro.MatchString(item) {
		return "", false
	}

	// Replace the macros that do not count with plain text.
	item = nameMacro.ReplaceAllString(envMacro.ReplaceAllString(settingsMacro.ReplaceAllString(item, "x"), "x"), "x")
	if hasResumeMacro(item) {
		item = resumeMacro().ReplaceAllString(item, "x")
	}
	if strings.HasPrefix(item, "${") && strings.Index(item, "}") == len(item)-1 { // ${a}-${b} is a word with two macros
		return item[2 : len(item)-1], true
	}
	return "", false
}

// defaultCommand is W&B's command for a program.
var defaultCommand = []string{"${env}", "${interpreter}", "${program}", "${args}"}

// TaskCommand returns the items for a [sweeps.Task], from the command of a sweep file: the standard command if the file has
// none. As in W&B, a macro that is neither known nor a parameter is left out. So if a task has one, a newer version of
// swath made the task.
func TaskCommand(command []string, isParameter func(name string) bool) (items []string) {
	if command == nil {
		return defaultCommand
	}
	for _, item := range command {
		macro, is := MacroName(item)
		if _, known := macros[macro]; known || !is || isParameter(macro) {
			items = append(items, item)
		}
	}
	return items
}

// NamesParam reports whether a command has a macro for this parameter alone.
func NamesParam(items []string, name string) bool {
	return slices.ContainsFunc(items, func(item string) bool {
		return strings.Contains(item, "${"+name+"}") || strings.Contains(item, "${"+name+":+") || strings.Contains(item, "${"+name+"?")
	})
}
