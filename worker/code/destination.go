package code

import (
	"maps"
	"path"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
)

// Destination is a place where a program gets a parameter.
type Destination struct {
	Parameter string // dotted for a member of a group
	File      string // empty for an option
	Key       string // the full key in the file, or the option with its hyphens
}

// IsRenamed reports whether the key or option has another name than the parameter, apart from hyphens.
func (d Destination) IsRenamed() bool {
	normalize := strings.NewReplacer("-", "_", "[", ".", "]", "").Replace
	return normalize(strings.TrimLeft(d.Key, "-")) != normalize(d.Parameter)
}

// Destinations returns the options that the command is known to set, and then the keys of each file.
func (d *Delivery) Destinations(task *sweeps.Task, program *command.Program) (all []Destination) {
	for _, name := range slices.Sorted(maps.Keys(d.Params)) {
		if option := program.OptionFor(task, name); option != "" {
			all = append(all, Destination{Parameter: name, Key: option})
		}
	}
	for _, f := range d.Files {
		for _, name := range slices.Sorted(maps.Keys(f.FullKeys)) {
			all = append(all, Destination{name, f.Path, f.FullKeys[name]})
		}
	}
	return all
}

// NeedsExactRule reports whether release ba2a8d1e would give a trial other config files than [sweeps.ConfigExact] does.
// Compatibility: needed for releases up to ba2a8d1e.
func NeedsExactRule(dir string, task *sweeps.Task, params sweeps.Params) bool {
	values := MacroValues(dir, task)
	old, _ := Deliver(dir, task, sweeps.ConfigNamed, values, params, params) // after an error, the files differ or no trial runs
	now, _ := Deliver(dir, task, sweeps.ConfigExact, values, params, params)
	hasStringifiedMapping := func(f EditedFile) bool {
		isYAML := strings.HasPrefix(strings.ToLower(path.Ext(f.Artifact)), ".y")
		return isYAML && slices.ContainsFunc(params.Leaves(), func(leaf sweeps.Leaf) bool { return f.FullKeys[leaf.Path] != "" && hasMapping(leaf.Value) })
	}
	return slices.ContainsFunc(now.Files, hasStringifiedMapping) ||
		!slices.EqualFunc(old.Files, now.Files, func(a, b EditedFile) bool { return a.Path == b.Path && maps.Equal(a.FullKeys, b.FullKeys) })
}

func hasMapping(value any) bool {
	_, isMapping := value.(map[string]any)
	list, _ := value.([]any)
	return isMapping || slices.ContainsFunc(list, hasMapping)
}
