package command

import (
	"bytes"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
)

// ReadStoredProgram returns how the script in a stored project takes its parameters.
func ReadStoredProgram(text sweeps.SourceText) *Program {
	var files []Source
	for _, f := range text.Files {
		if f.InVersion() {
			files = append(files, Source{Name: path.Base(f.Path), Text: []byte(f.Text)})
		}
	}
	return Values{Program: ReadProgram(files)}.program()
}

// EditableConfigs returns the paths of the config files in which a trial's parameters may be set. Earlier ones take precedence.
func (p *Program) EditableConfigs(task *sweeps.Task, params sweeps.Params) []string {
	paths := slices.Clone(task.Settings)
	if f := CopiedConfig(task.Command, params); f.Path != "" {
		paths = append(paths, f.Path)
	}
	for _, f := range (Values{Program: p}).configFilesInOptions(task.Command, params, nil) {
		paths = append(paths, f.Path)
	}
	return slices.DeleteFunc(paths, func(file string) bool { return !IsConfigFile(file) })
}

// Config is a parsed config file.
type Config struct {
	// Values has the numbers, strings and booleans outside of lists, by their full keys.
	Values map[string]any
	file   *configDocument
}

// ReadConfig parses a file whose name satisfies [IsConfigFile]. An invalid one has no values.
func ReadConfig(name string, text []byte) Config {
	file, err := parseConfig(name, bytes.TrimPrefix(text, []byte("\ufeff")))
	if err != nil {
		return Config{file: &configDocument{}}
	}
	c := Config{Values: map[string]any{}, file: file}
	for key, p := range file.locations {
		if value := file.scalarAt(p); value != nil && !p.isInList {
			c.Values[key] = value
		}
	}
	return c
}

// NeedsBoolean reports whether a key has a boolean, in a format that distinguishes false from "false".
func (c Config) NeedsBoolean(key string) bool {
	_, isBool := c.Values[key].(bool)
	return isBool && (c.file.yaml != nil || c.file.formatValue(c.file.locations[key], "false") != "false")
}

// Keys returns the full keys outside of lists, in order.
func (c Config) Keys() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.file.locations)), func(key string) bool { return c.file.locations[key].isInList })
}

// FullKeys returns the keys that the parameters of f match, by the dotted names of the parameters and of their members.
func (c Config) FullKeys(f ConfigFile, params sweeps.Params) map[string]string {
	keys := map[string]string{}
	match := func(parameter, name string) {
		if at := c.file.keysForParam(f, parameter, name, params); len(at) == 1 {
			keys[name] = at[0]
		}
	}
	for _, parameter := range f.Keys {
		match(parameter, parameter)
		for name := range leafParams(parameter, params[parameter]) {
			match(parameter, name)
		}
	}
	return keys
}

// SweptValues returns the values that the parameters of f replace, by their full keys.
func (c Config) SweptValues(f ConfigFile, params sweeps.Params) map[string]any {
	swept, keys := map[string]any{}, c.FullKeys(f, params)
	for _, leaf := range params.Leaves() {
		if key, has := keys[leaf.Path]; has {
			swept[key] = leaf.Value
		}
	}
	return swept
}

// scalarAt returns the value at a place; nil for a group, a list or null.
func (s *configDocument) scalarAt(p valueLocation) any {
	text := string(s.text[p.from:p.to])
	switch node := p.node; {
	case node != nil && node.Alias != nil:
		return s.scalarAt(valueLocation{node: node.Alias})
	case node != nil && node.Tag == "!!str":
		return node.Value
	case node != nil:
		text = node.Value
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(f) && !math.IsInf(f, 0) {
		return f
	}
	if unquoted, err := strconv.Unquote(text); err == nil {
		return unquoted
	}
	switch word := strings.ToLower(text); {
	case word == "true", word == "false":
		return word == "true"
	case word == "", word == "null", word == "~", word[0] == '[', word[0] == '{':
		return nil
	}
	return strings.Trim(text, "'")
}
