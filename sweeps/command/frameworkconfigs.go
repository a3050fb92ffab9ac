package command

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps/pyformat"
)

// This file reads the options that frameworks keep outside the script, in the config files of Hydra and ml_collections.

// FrameworkOptions returns the options that a script gets from its framework. script is its path, given are chosen values as NAME=VALUE, and read
// reads a file relative to the working directory.
func (p *Program) FrameworkOptions(script string, given []string, read func(file string) ([]byte, error)) []Declaration {
	chosen := map[string]string{}
	for _, g := range given {
		name, value, _ := strings.Cut(g, "=")
		chosen[name] = value
	}
	switch flag := p.ConfigFlag(); {
	case p.hydra.name != "":
		c := hydraComposition{dir: path.Join(path.Dir(script), p.hydra.dir), read: read, choices: chosen}
		c.load(p.hydra.name, "", "", 0)
		return c.options
	case flag != "":
		file, _, _ := strings.Cut(cmp.Or(chosen[flag], strings.Join(stringLiterals(p.option(flag).Default), "")), ":") // a colon precedes an argument
		for _, file := range []string{file, path.Join(path.Dir(script), file)} {
			if text, err := read(file); err == nil {
				return configDictOptions(flag, &source{name: file, text: string(text)})
			}
		}
	case p.trainSubcommand != "": // LightningCLI adds these itself
		return []Declaration{
			{"trainer.default_root_dir", &Option{Name: "--trainer.default_root_dir", Default: "None"}},
			{"ckpt_path", &Option{Name: "--ckpt_path", Default: "None"}},
		}
	}
	return nil
}

// ConfigFlag returns the name of the flag that ml_collections defines, which is the prefix of its keys on the command line; empty for none.
func (p *Program) ConfigFlag() string {
	for _, d := range p.Declarations() {
		if slices.Contains([]string{"config_file", "config_dict", "config_dataclass"}, d.Type) {
			return d.Parameter
		}
	}
	return ""
}

// hydraConfig is the primary config of a Hydra program. dir is relative to the script.
type hydraConfig struct {
	dir, name string
	isMain    bool // Hydra parses the command line
}

// findHydraConfig reads the arguments of @hydra.main.
func findHydraConfig(s *source) (c hydraConfig) {
	const mark = "hydra.main("
	at := strings.Index(s.code(), mark)
	if at < 0 {
		return c
	}
	c.isMain = true
	for i, f := range s.parseFields(at + len(mark)) {
		value := strings.Join(stringLiterals(f.value), "/") // also for os.path.join("..", "conf")
		switch {
		case f.name == "config_path", f.name == "" && i == 0:
			c.dir = value
		case f.name == "config_name", f.name == "" && i == 1:
			c.name = value
		}
	}
	return c
}

// hydraComposition merges Hydra's config files in the order of their defaults lists.
type hydraComposition struct {
	dir     string
	read    func(file string) ([]byte, error)
	choices map[string]string // the selected file of a config group, by the group's path
	options []Declaration
}

var packageHeader = lazyregexp.New(`(?m)^#[ \t]*@package[ \t]+(\S+)`)

// load merges a file of a config group at the key pkg. A file that cannot be read adds nothing: Hydra reports it, or finds it elsewhere.
func (c *hydraComposition) load(name, group, pkg string, depth int) {
	file := path.Join(c.dir, group, strings.TrimSuffix(name, ".yaml")+".yaml")
	text, err := c.read(file)
	var document yaml.Node
	if err != nil || depth > 8 || yaml.Unmarshal(text, &document) != nil || len(document.Content) == 0 {
		return
	}
	if m := packageHeader().FindSubmatch(text); m != nil && string(m[1]) != "_group_" {
		pkg = joinKeys("", string(m[1]))
	}
	root := document.Content[0]
	var header struct{ Defaults []any }
	_ = root.Decode(&header) // a file without a valid list has no defaults
	for _, entry := range header.Defaults {
		choice, _ := entry.(map[string]any)
		for key, option := range choice {
			if key, is := strings.CutPrefix(key, "override "); is && c.choices[subgroupPath(group, key)] == "" {
				c.choices[subgroupPath(group, key)] = pyformat.Str(option)
			}
		}
	}

	// _self_ stands for the file's own keys, which come last by default.
	if !slices.Contains(header.Defaults, any("_self_")) {
		header.Defaults = append(header.Defaults, "_self_")
	}
	for _, entry := range header.Defaults {
		switch entry := entry.(type) {
		case string:
			if entry == "_self_" {
				c.mergeScalars(file, pkg, root, true)
				continue
			}
			entry, explicitPackage, _ := strings.Cut(entry, "@")
			dir, name := path.Split(entry)
			c.load(name, subgroupPath(group, dir), joinKeys(pkg, cmp.Or(explicitPackage, dir)), depth+1)
		case map[string]any:
			for key, option := range entry {
				c.loadGroup(strings.TrimPrefix(key, "optional "), option, group, pkg, depth)
			}
		}
	}
}

// loadGroup merges an entry of a defaults list, such as model: small.
func (c *hydraComposition) loadGroup(key string, option any, group, pkg string, depth int) {
	key, explicitPackage, _ := strings.Cut(key, "@")
	sub := subgroupPath(group, key)
	if strings.HasPrefix(key, "override ") || strings.HasPrefix(sub+"/", "hydra/") {
		return
	}
	if choice := c.choices[sub]; choice != "" {
		option = choice
	}
	for _, name := range (&Program{}).formatWords(option) {
		c.load(name, sub, joinKeys(pkg, cmp.Or(explicitPackage, key)), depth+1)
	}
}

// subgroupPath returns the path of a config group that a file of another group names.
func subgroupPath(group, name string) string {
	if strings.HasPrefix(name, "/") {
		group = ""
	}
	return strings.Trim(path.Join(group, name), "/")
}

// joinKeys appends a package, or the path of a config group, to a dotted key.
func joinKeys(key, more string) string {
	if rest, is := strings.CutPrefix(more, "_global_"); is {
		key, more = "", rest
	}
	more = strings.Trim(strings.ReplaceAll(strings.TrimPrefix(more, "_here_"), "/", "."), ".")
	return strings.Trim(key+"."+more, ".")
}

// mergeScalars merges the scalars of a mapping. It omits Hydra's own keys, and values that refer to other keys.
func (c *hydraComposition) mergeScalars(file, key string, node *yaml.Node, top bool) {
	for i := 0; node.Kind == yaml.MappingNode && i+1 < len(node.Content); i += 2 {
		own, value := node.Content[i].Value, node.Content[i+1]
		name := joinKeys(key, own)
		isDefaultsList := top && own == "defaults"
		if strings.HasPrefix(own, "_") || own == "<<" || isDefaultsList || name == "hydra" {
			continue
		}
		if value.Kind != yaml.ScalarNode {
			c.mergeScalars(file, name, value, false)
			continue
		}
		c.options = slices.DeleteFunc(c.options, func(d Declaration) bool { return d.Parameter == name })
		o := &Option{Name: name, Default: value.Value, File: file, Line: value.Line}
		switch {
		case value.Value == "???":
			o.Default, o.Required = "", true
		case value.Tag == "!!null", value.Value == "${hydra:runtime.output_dir}":
			o.Default = "None"
		case strings.Contains(value.Value, "${"):
			continue
		case value.Tag == "!!bool":
			o.Default = pyformat.Str(strings.EqualFold(value.Value, "true"))
		case value.Tag == "!!str":
			o.Default = strconv.Quote(value.Value)
		}
		o.Type = literalType(o.Default)
		c.options = append(c.options, Declaration{name, o})
	}
}

var (
	// assignmentTargets matches the targets of an assignment, as in config.optim = optim = ConfigDict().
	assignmentTargets = lazyregexp.New(`^\s*(?:[\w.]+[ \t]*=[ \t]*)+`)
	dottedName        = lazyregexp.New(`[A-Za-z_][\w.]*`)
	returnedConfig    = lazyregexp.New(`(?s)\bdef get_config\(.*?\breturn[ \t]+(\w+)`)
	// mappingStart matches the beginning of an expression whose keyword arguments or entries are keys.
	mappingStart = lazyregexp.New(`^(?:(?:[\w.]*ConfigDict|[\w.]*create|dict)\(|\{)`)
)

// configDictOptions returns the constants that a config file of ml_collections assigns, as options below a flag.
func configDictOptions(flag string, s *source) (options []Declaration) {
	root := returnedConfig().FindStringSubmatch(s.code())
	if root == nil {
		return nil
	}
	rootVariable := root[1]

	type entry struct {
		name string
		at   field
	}
	var entries []entry
	aliases := map[string]string{} // the key that a variable stands for
	for _, at := range s.statements() {
		head := assignmentTargets().FindString(s.code()[at[0]:at[1]])
		names := dottedName().FindAllString(head, -1)
		if len(names) == 0 {
			continue
		}
		value := field{value: s.trimmedText(at[0]+len(head), at[1]), from: at[0] + len(head), to: at[1]}
		key := names[max(0, slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, ".") }))]
		for _, name := range append(names, value.value) {
			if name != key && name != rootVariable && identifier().FindString(name) == name {
				aliases[name] = key
			}
		}
		if len(names) == 1 && !strings.Contains(key, ".") && dottedName().FindString(value.value) == value.value { // optim = config.optim
			aliases[key] = value.value
		}
		if strings.Contains(key, ".") || mappingStart().MatchString(value.value) {
			entries = append(entries, entry{key, value})
		}
	}

	// Resolve the aliases, and keep the entries of the config that get_config returns.
	for _, e := range entries {
		variable, rest, _ := strings.Cut(e.name, ".")
		for range 8 { // aliases may form a cycle
			if variable != rootVariable && aliases[variable] != "" {
				variable, rest, _ = strings.Cut(joinKeys(aliases[variable], rest), ".")
			}
		}
		if variable == rootVariable {
			options = s.appendConfigDictOptions(options, joinKeys(flag, rest), e.at)
		}
	}
	return options
}

// appendConfigDictOptions adds a constant, or the constants of a mapping, under a key. A later value replaces an earlier one.
func (s *source) appendConfigDictOptions(options []Declaration, key string, f field) []Declaration {
	if kind := literalType(f.value); kind != "" {
		options = slices.DeleteFunc(options, func(d Declaration) bool { return d.Parameter == key })
		return append(options, Declaration{key, &Option{Name: "--" + key, Type: kind, Default: f.value, File: s.name, Line: s.lineAt(f.from)}})
	}
	open := mappingStart().FindString(f.value)
	if open == "" {
		return options
	}
	for _, inner := range s.parseFields(f.from + strings.Index(s.text[f.from:f.to], f.value) + len(open)) {
		if colon := s.expressionEnd(inner.from, ":,"); open == "{" && colon < inner.to {
			name := strings.Join(stringLiterals(s.trimmedText(inner.from, colon)), "")
			inner = field{name: name, value: s.trimmedText(colon+1, inner.to), from: colon + 1, to: inner.to}
		}
		if inner.name != "" || mappingStart().MatchString(inner.value) {
			options = s.appendConfigDictOptions(options, joinKeys(key, inner.name), inner)
		}
	}
	return options
}
