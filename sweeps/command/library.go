package command

import (
	"cmp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file covers the libraries that determine how a program takes its parameters. Many make options of a function's parameters,
// or of a class's fields.

// library is a library that determines how a program takes its parameters.
type library struct {
	mark   string // the code that shows its use
	style  style
	before string // the word that the parameters follow
	makes  *maker
	trains string // the subcommand that trains
}

// maker says how a library makes options of the functions and classes that it is given.
type maker struct {
	hyphens  bool   // --the-name for the_name
	places   bool   // what has no default is an argument by position
	switches bool   // --name and --no-name, for what has a default of true or false
	toggles  bool   // --name changes this default
	lists    Amount // of what a list takes
	methods  bool   // the methods of a class are subcommands
	groups   bool   // a field whose type is a class becomes --field.name
	// roots are the groups of the classes that the library is given, in order. The parameters of their __init__ are the options.
	roots []string
}

var (
	typer = &maker{hyphens: true, places: true, switches: true, lists: Repeated}
	plain = &maker{lists: Many}
)

// libraries are in the order in which they decide.
var libraries = []library{
	{mark: "hydra.main(", style: override},
	{mark: "OmegaConf.from_cli(", style: override},
	{mark: ".from_dotlist(", style: override},
	{mark: ".merge_from_list(", style: pair},
	{mark: "LightningCLI(", style: dottedKey, makes: &maker{roots: []string{"model.", "data."}}, trains: "fit"},
	{mark: "auto_cli(", style: dottedKey, makes: &maker{places: true, groups: true}},
	{mark: "CLI(", style: dottedKey, makes: &maker{places: true, groups: true}}, // its earlier name
	{mark: "jsonargparse", style: dottedKey},
	{mark: "tyro.cli(", style: dottedFlag, makes: &maker{hyphens: true, switches: true, lists: Many, groups: true}},
	{mark: "typer.run(", style: dashed, makes: typer},
	{mark: "typer.Typer(", style: dashed}, // its functions have decorators
	{mark: "sacred", style: key, before: "with"},
	{mark: "(FlowSpec):", before: "run"},
	{mark: "fire.Fire(", makes: &maker{methods: true}},
	{mark: "HfArgumentParser(", makes: plain},
	{mark: "TrlParser(", makes: plain},
	{mark: ".add_arguments(", makes: plain}, // simple_parsing
	{mark: "(Tap):", makes: &maker{toggles: true, lists: Many}},
}

// uses finds the libraries that a file uses. files are all files of the program.
func (p *Program) uses(s *source, files []*source) (reads bool) {
	code := s.code()
	for _, l := range libraries {
		for before, after, used := strings.Cut(code, l.mark); used; before, after, used = strings.Cut(after, l.mark) {
			if word().MatchString(l.mark[:1]) && endsInWord().MatchString(before) { // CLI( is no part of LightningCLI(
				continue
			}
			if !reads {
				p.style = l.style
				p.before = l.before
				reads = true
			}
			if l.makes == nil {
				break
			}
			at := len(code) - len(after)
			given := code[at:s.end(at, "")]
			if l.mark[0] == '(' { // the class names the library
				given = code[strings.LastIndexByte(code[:at], '\n')+1 : at]
			}
			m := making{p, l.makes, files, 0}
			if len(m.roots) > 0 {
				p.trains = l.trains
				if strings.Contains(strings.ReplaceAll(given, " ", ""), "run=False") {
					p.trains = ""
				}
				for i, class := range s.list(at) {
					if i < len(m.roots) {
						m.define(class.value, m.roots[i])
					}
				}
				continue
			}
			names := word().FindAllString(given, -1)
			if l.makes == plain { // it takes a list of classes
				names = s.withAssigned(names, at)
			}
			for _, name := range names {
				m.define(name, "")
			}
			// The library's own class has no options.
			p.imported = slices.DeleteFunc(p.imported, func(name string) bool { return "("+name+"):" == l.mark })
			if given == "" { // fire takes all functions of the file
				m.functions(s, false)
			}
		}
	}
	for _, name := range s.subclassedParsers() {
		making{p, plain, files, 0}.define(name, "")
		reads = true
	}
	return reads
}

// making is the making of options for a program.
type making struct {
	*Program
	*maker
	files []*source
	depth int // how many classes are within or below each other
}

var (
	// headed matches the head of a function or a class, up to where its parameters or its body begin.
	headed = lazyregexp.New(`(?m)^([ \t]*)(?:async )?(def|class) (\w+)[ \t]*[(:]`)
	// outside matches the first line that does not belong to a class.
	outside = lazyregexp.New(`\n[^\s)]|$`)
	// typed matches the beginning of a field with a type.
	typed      = lazyregexp.New(`(?m)^([ \t]+)\w+[ \t]*:`)
	endsInWord = lazyregexp.New(`\w$`)
	isClass    = lazyregexp.New(`^_?[A-Z]\w+$`)
	lists      = lazyregexp.New(`(?i)\b(?:list|sequence|set)\b`)
)

// define makes options of the function or the class that has a name, if the program has one. group begins the options' names.
func (m making) define(name, group string) bool {
	m.depth++
	if m.depth > 5 {
		return false
	}
	for _, s := range m.files {
		if !strings.Contains(s.text, " "+name) {
			continue
		}
		for _, at := range headed().FindAllStringSubmatchIndex(s.code(), -1) {
			if s.code()[at[6]:at[7]] != name {
				continue
			}
			if s.code()[at[4]:at[5]] == "def" {
				m.parameters(s, s.list(at[1]), group, "")
				return true
			}
			m.addClassOptions(s, at[1], name, group)
			return true
		}
	}
	if isClass().MatchString(name) && !m.methods && len(m.roots) == 0 && !slices.Contains(m.imported, name) {
		m.imported = append(m.imported, name)
	}
	return false
}

// addClassOptions makes options of a class and its bases. start is the offset after the bracket or colon that follows its name.
func (m making) addClassOptions(s *source, start int, name, group string) {
	inherit := func() {
		for _, base := range word().FindAllString(s.code()[start:s.end(start, "\n")], -1) {
			m.incomplete = m.incomplete || base == name // it extends another module's class of the same name
			m.define(base, group)
		}
	}
	if m.maker.places { // arguments by position begin with those of the bases
		inherit()
	}
	class := s.part(start, start+outside().FindStringIndex(s.code()[start:])[0])
	if m.methods {
		m.functions(class, true)
	}
	var fields []field
	indent := ""
	for _, at := range typed().FindAllStringSubmatchIndex(class.code(), -1) {
		indent = cmp.Or(indent, class.code()[at[2]:at[3]])
		if indent == class.code()[at[2]:at[3]] {
			fields = append(fields, class.field(at[3], class.end(at[3], "\n")))
		}
	}
	m.parameters(class, fields, group, "")
	for _, at := range headed().FindAllStringSubmatchIndex(class.code(), -1) {
		if len(m.roots) > 0 && class.code()[at[6]:at[7]] == "__init__" {
			m.parameters(class, class.list(at[1]), group, "")
		}
	}
	if !m.maker.places { // the first default counts
		inherit()
	}
}

// functions makes subcommands of the functions of a file, or of the methods of a class.
func (m making) functions(s *source, methods bool) {
	for _, at := range headed().FindAllStringSubmatchIndex(s.code(), -1) {
		if name := s.code()[at[6]:at[7]]; (at[2] < at[3]) == methods && s.code()[at[4]:at[5]] == "def" && name[0] != '_' {
			m.parameters(s, s.list(at[1]), "", name)
		}
	}
}

// noField stands for the default of a field that is no parameter of its class.
const noField = "init=False"

// fieldDefault returns the default in the call that declares a field of a class; empty if the field has none. A default that is computed is None.
func fieldDefault(args []field) (value string) {
	for i, a := range args {
		switch {
		case a.name == "init" && a.value == "False":
			return noField
		case a.name == "default", i == 0 && a.name == "" && a.value != "...":
			value = a.value
		case a.name == "default_factory":
			value = "None"
		}
	}
	return value
}

// parameters makes an option of each parameter of a function, or of each field of a class.
func (m making) parameters(s *source, fields []field, group, sub string) {
	for _, f := range fields {
		if _, args, is := strings.Cut(s.code()[f.from:f.to], "ield("); is { // field(default=0.1)
			f.value = fieldDefault(s.list(f.to - len(args)))
			if f.value == noField {
				continue
			}
		}
		name, given := f.name, f.name != "" && f.value != ""
		if name == "" { // it has neither a type nor a default
			name = f.value
		}
		isInternal := s.installed && (name[0] == '_' || strings.Contains(f.kind, "ClassVar"))
		if name == "self" || word().FindString(name) != name || isInternal {
			continue
		}
		if m.groups && f.kind != "" && m.define(f.kind, group+name+".") {
			continue
		}
		isPositional := (m.maker.places && !given) || strings.Contains(f.kind, "Positional[")
		o := Option{Name: "--" + group + name, Type: f.kind, File: s.name, Line: s.line(f.from), Installed: s.installed, Place: isPositional, Required: !given}
		if m.hyphens {
			o.Name = strings.ReplaceAll(o.Name, "_", "-")
		}
		if given {
			o.Default = f.value
		}
		isBool := strings.Contains(f.kind, "bool") || o.Default == "True" || o.Default == "False"
		switch {
		case lists().MatchString(f.kind):
			o.Values = m.lists
		case m.lists != One && strings.Contains(strings.ToLower(f.kind), "tuple["):
			o.Values = Many
		case isBool && m.toggles && o.Default == "True":
			o.Switch = onOff("", o.Name)
		case isBool && m.toggles:
			o.Switch = onOff(o.Name, "")
		case isBool && m.switches && given:
			o.Switch = onOff(o.Name, negated(o.Name))
		}
		code := s.code()[f.from:f.to]
		if _, before, is := strings.Cut(code, "Option("); is && m.maker == typer {
			o.Place = false
			m.declare(o, name, sub, "Option", s.list(f.to-len(before)))
			continue
		}
		o.Place = o.Place || (m.maker == typer && strings.Contains(code, "Argument("))
		if (m.maker == plain || m.maker == typer) && !strings.Contains(code, "default_factory") { // the others read None
			o.null = nullFormOf(o, nil)
		}
		m.add(group+name, o, sub)
	}
}
