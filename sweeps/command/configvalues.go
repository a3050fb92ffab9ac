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

// ProgramIn returns how the script in a stored project takes its parameters.
func ProgramIn(text sweeps.SourceText) *Program {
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
	if f := CopiedSettings(task.Command, params); f.Path != "" {
		paths = append(paths, f.Path)
	}
	for _, f := range (Values{Program: p}).namedFiles(task.Command, params, nil) {
		paths = append(paths, f.Path)
	}
	return slices.DeleteFunc(paths, func(file string) bool { return !SettingsFormat(file) })
}

// Config is a parsed config file.
type Config struct {
	// Values has the numbers, strings and booleans outside of lists, by their full keys.
	Values map[string]any
	file   *settings
}

// ReadConfig parses a file whose name has a [SettingsFormat]. An invalid one has no values.
func ReadConfig(name string, text []byte) Config {
	file, err := readSettings(name, bytes.TrimPrefix(text, []byte("\ufeff")))
	if err != nil {
		return Config{file: &settings{}}
	}
	c := Config{Values: map[string]any{}, file: file}
	for key, p := range file.places {
		if value := file.scalar(p); value != nil && !p.listed {
			c.Values[key] = value
		}
	}
	return c
}

// Swept returns the values that parameters replace, by their full keys. A parameter that is only passed as an option counts if it has
// the full key as its name.
func (c Config) Swept(params sweeps.Params, isOnlyOption func(name string) bool) map[string]any {
	swept, names := map[string]any{}, slices.Collect(maps.Keys(params))
	for _, leaf := range params.Leaves() {
		keys := c.file.find(leaf.Path)
		if len(keys) != 1 || c.file.hasLongerName(leaf.Path, keys[0], names, params) {
			continue
		}
		if keys[0] == leaf.Path || !isOnlyOption(leaf.Path) {
			swept[keys[0]] = leaf.Value
		}
	}
	return swept
}

// scalar returns the value at a place; nil for a group, a list or null.
func (s *settings) scalar(p place) any {
	text := string(s.text[p.from:p.to])
	switch node := p.node; {
	case node != nil && node.Alias != nil:
		return s.scalar(place{node: node.Alias})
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
