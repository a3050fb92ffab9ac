package command

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file sets parameters in a program's own file of settings. Many programs have few options besides the name of such
// a file, as in train.py --config configs/small.yaml.

// makes matches a source that makes its parser itself, rather than adding options to that of a library.
var makes = lazyregexp.New(`\b(?:Hf)?ArgumentParser\(|\bTrlParser\(|@(?:click|\w+)\.command\b`)

// open matches parsers that accept other options than the source names.
var open = lazyregexp.New(`\bparse_known_args\(|\badd_arguments\(|_argparse_args\(|\bparents *= *\[|add_argument\(\s*(?:f["']|["']--?(?:["']|[\w-]*["']\s*\+))`)

// SettingsFile is a file of settings that a program reads.
type SettingsFile struct {
	Option string // the parameter that names the file
	Path   string
	Keys   []string // the parameters that can only be in the file, as they are no options
}

// SettingsFiles returns the files of settings that a program reads with these parameters. There are none if all
// parameters are options, or may be.
func (p *Program) SettingsFiles(params sweeps.Params) (files []SettingsFile) {
	if !p.closed || p.sets != nil {
		return nil
	}
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(params)), func(name string) bool {
		return p.option(name) != nil || slices.Contains(p.known, underscored(name))
	})
	if len(keys) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(p.options)) {
		file := strings.Trim(p.options[name].Default, `"'`)
		for _, spelling := range []string{name, strings.ReplaceAll(name, "_", "-")} {
			if given, is := params[spelling].(string); is {
				name, file = spelling, given
			}
		}
		if given, is := params[name].(string); SettingsFormat(file) || is && file == given { // a directory may have such a file
			files = append(files, SettingsFile{name, file, keys})
		}
	}
	return files
}

// settingsFile returns the file of settings that a program reads if nobody names another one; empty if the source shows none.
func (p *Program) settingsFile() string {
	if p.file != "" {
		return texts(p.file)[0]
	}
	for _, name := range slices.Sorted(maps.Keys(p.options)) {
		if file := strings.Trim(p.options[name].Default, `"'`); p.closed && p.sets == nil && SettingsFormat(file) {
			return file
		}
	}
	return ""
}

// settingsIn returns the numbers, texts and truth values in a file of settings, by the shortest names that are unique.
func settingsIn(file string, text []byte) (all []Declared) {
	read, err := readSettings(file, text)
	if err != nil {
		return nil
	}
	maps.DeleteFunc(read.places, func(_ string, p place) bool { return p.listed })
	times := map[string]int{}
	for at := range read.places {
		times[at[strings.LastIndexByte(at, '.')+1:]]++
	}
	for at, p := range read.places {
		value, line := string(text[p.from:p.to]), 1+bytes.Count(text[:p.from], []byte("\n"))
		if p.node != nil { // YAML
			value, line = p.node.Value, p.node.Line
			if p.node.Tag == "!!str" {
				value = strconv.Quote(value)
			}
		}
		o := &Option{Type: "str", Default: value, File: file, Line: line}
		if _, err := strconv.Atoi(value); err == nil {
			o.Type = "int"
		} else if _, err := strconv.ParseFloat(value, 64); err == nil {
			o.Type = "float"
		} else if truth := strings.ToLower(value); truth == "true" || truth == "false" {
			o.Type, o.Default = "bool", strings.ToUpper(truth[:1])+truth[1:]
		} else if quotedText().FindString(value) != value || value == "" { // a group or a list
			continue
		}
		if o.Name = at[strings.LastIndexByte(at, '.')+1:]; times[o.Name] > 1 {
			o.Name = at
		}
		all = append(all, Declared{o.Name, o})
	}
	slices.SortFunc(all, func(a, b Declared) int { return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Name, b.Name)) })
	return all
}

// settingsMacro matches ${settings:FILE}, which stands for a copy of a program's file of settings with the trial's parameters.
var settingsMacro = regexp.MustCompile(`\$\{settings:([^{}]+)\}`)

// CopiedSettings returns the file of settings that a command names by ${settings:FILE}. Its path is empty if there is none.
func CopiedSettings(items []string, params sweeps.Params) SettingsFile {
	for _, item := range items {
		if m := settingsMacro.FindStringSubmatch(item); m != nil {
			return SettingsFile{Path: m[1], Keys: slices.Sorted(maps.Keys(params))}
		}
	}
	return SettingsFile{}
}

// copyOf returns the name of a copy among the trial's artifacts. It is empty for a directory, whose only file is copied.
func copyOf(file string) string {
	if path.Ext(file) == "" {
		return ""
	}
	return path.Base(file)
}

// Mentions reports whether a command passes a parameter individually or together with all others.
func Mentions(items []string, name string) bool {
	return slices.ContainsFunc(items, func(item string) bool {
		macro, _ := Macro(item)
		return strings.HasPrefix(macro, "args") || strings.Contains(item, "${"+name+"}") || strings.Contains(item, "${"+name+":+") || strings.Contains(item, "$"+name)
	})
}

// Set returns the text of the file with the parameters in it, and the parameters that remain. A parameter is a key, or the
// end of a path of keys: lr and optimizer.lr are both the key lr in the group optimizer. The text is nil if the file has none of them.
func (f SettingsFile) Set(text []byte, params sweeps.Params) ([]byte, sweeps.Params, error) {
	file, err := readSettings(f.Path, text)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: cannot read the config file %s: %w", sweeps.ErrInvalid, f.Path, err)
	}
	rest, values := maps.Clone(params), map[string]any{}
	for _, key := range f.Keys {
		found := map[string]any{}
		given := maps.Collect(leaves(key, params[key]))
		for name, value := range given {
			at := file.find(name)
			if len(at) > 1 {
				return nil, nil, fmt.Errorf("%w: parameter %s matches several keys (%s) in %s; hint: use the key's full name", sweeps.ErrInvalid, name, strings.Join(at, ", "), f.Path)
			}
			for _, path := range at {
				found[path] = value
			}
		}
		if len(found) == len(given) && len(given) > 0 {
			maps.Copy(values, found)
			delete(rest, key)
		}
	}
	if len(values) == 0 {
		return nil, params, nil
	}
	changed, err := file.set(values)
	if err != nil {
		return nil, nil, fmt.Errorf("write the config file %s: %w", f.Path, err)
	}
	return changed, rest, nil
}

// find returns the paths that a parameter's name may mean. Keys outside of lists take precedence. An index is written a.0.b or a[0].b.
func (s *settings) find(name string) []string {
	if _, is := s.places[name]; !is {
		name = strings.NewReplacer("[", ".", "]", "").Replace(name)
	}
	if _, is := s.places[name]; is {
		return []string{name}
	}
	at := slices.DeleteFunc(slices.Sorted(maps.Keys(s.places)), func(path string) bool { return !strings.HasSuffix(path, "."+name) })
	if plain := slices.DeleteFunc(slices.Clone(at), func(path string) bool { return s.places[path].listed }); len(plain) > 0 {
		return plain
	}
	return at
}
