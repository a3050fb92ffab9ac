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
	marker          string // the code that shows its use
	style           argumentStyle
	leadingWord     string // the word that the parameters follow
	rules           *optionRules
	trainSubcommand string // the subcommand that trains
}

// optionRules says how a library makes options of the functions and classes that it is given.
type optionRules struct {
	hyphens        bool  // --the-name for the_name
	hasPositionals bool  // what has no default is an argument by position
	switches       bool  // --name and --no-name, for what has a default of true or false
	toggles        bool  // --name changes this default
	listArity      Arity // of what a list takes
	methods        bool  // the methods of a class are subcommands
	groups         bool  // a field whose type is a class becomes --field.name
	// roots are the groups of the classes that the library is given, in order. The parameters of their __init__ are the options.
	roots []string
}

var (
	typerRules     = &optionRules{hyphens: true, hasPositionals: true, switches: true, listArity: Repeated}
	dataclassRules = &optionRules{listArity: Many}
)

// libraries are in the order in which they decide.
var libraries = []library{
	{marker: "hydra.main(", style: styleHydra},
	{marker: "OmegaConf.from_cli(", style: styleHydra},
	{marker: ".from_dotlist(", style: styleHydra},
	{marker: ".merge_from_list(", style: stylePair},
	{marker: "LightningCLI(", style: styleDottedKey, rules: &optionRules{roots: []string{"model.", "data."}}, trainSubcommand: "fit"},
	{marker: "auto_cli(", style: styleDottedKey, rules: &optionRules{hasPositionals: true, groups: true}},
	{marker: "CLI(", style: styleDottedKey, rules: &optionRules{hasPositionals: true, groups: true}}, // its earlier name
	{marker: "jsonargparse", style: styleDottedKey},
	{marker: "tyro.cli(", style: styleDottedFlag, rules: &optionRules{hyphens: true, switches: true, listArity: Many, groups: true}},
	{marker: "typer.run(", style: styleDashed, rules: typerRules},
	{marker: "typer.Typer(", style: styleDashed}, // its functions have decorators
	{marker: "sacred", style: styleKeyValue, leadingWord: "with"},
	{marker: "(FlowSpec):", leadingWord: "run"},
	{marker: "fire.Fire(", rules: &optionRules{methods: true}},
	{marker: "HfArgumentParser(", rules: dataclassRules},
	{marker: "TrlParser(", rules: dataclassRules},
	{marker: ".add_arguments(", rules: dataclassRules}, // simple_parsing
	{marker: "(Tap):", rules: &optionRules{toggles: true, listArity: Many}},
}

// detectLibraries finds the libraries that a file uses. files are all files of the program.
func (p *Program) detectLibraries(s *source, files []*source) (usesLibrary bool) {
	code := s.code()
	for _, l := range libraries {
		for before, after, used := strings.Cut(code, l.marker); used; before, after, used = strings.Cut(after, l.marker) {
			if identifier().MatchString(l.marker[:1]) && endsInWord().MatchString(before) { // CLI( is no part of LightningCLI(
				continue
			}
			if !usesLibrary {
				p.style = l.style
				p.leadingWord = l.leadingWord
				usesLibrary = true
			}
			if l.rules == nil {
				break
			}
			p.addLibraryOptions(l, s, len(code)-len(after), files)
		}
	}
	for _, name := range s.customParserClasses() {
		optionBuilder{p, dataclassRules, files, 0}.addOptionsOf(name, "")
		usesLibrary = true
	}
	return usesLibrary
}

// addLibraryOptions makes options of the functions and classes that one use of a library names. at is the offset after its marker.
func (p *Program) addLibraryOptions(l library, s *source, at int, files []*source) {
	code := s.code()
	arguments := code[at:s.expressionEnd(at, "")]
	if l.marker[0] == '(' { // the class names the library
		arguments = code[strings.LastIndexByte(code[:at], '\n')+1 : at]
	}
	builder := optionBuilder{p, l.rules, files, 0}
	if len(builder.roots) > 0 {
		p.trainSubcommand = l.trainSubcommand
		if strings.Contains(strings.ReplaceAll(arguments, " ", ""), "run=False") {
			p.trainSubcommand = ""
		}
		for i, class := range s.parseFields(at) {
			if i < len(builder.roots) {
				builder.addOptionsOf(class.value, builder.roots[i])
			}
		}
		return
	}
	names := identifier().FindAllString(arguments, -1)
	if l.rules == dataclassRules { // it takes a list of classes
		names = s.withAssignedNames(names, at)
	}
	for _, name := range names {
		builder.addOptionsOf(name, "")
	}
	if signature, isFunction := p.signatures[strings.TrimSpace(arguments)]; isFunction {
		p.signatures[""] = signature
	}
	// The library's own class has no options.
	p.importedClasses = slices.DeleteFunc(p.importedClasses, func(name string) bool { return "("+name+"):" == l.marker })
	if arguments == "" { // fire takes all functions of the file
		builder.addSubcommands(s, false)
	}
}

// optionBuilder adds options to a program by the rules of a library.
type optionBuilder struct {
	*Program
	*optionRules
	files []*source
	depth int // how many classes are within or below each other
}

var (
	// definitionHead matches the head of a function or a class, up to where its parameters or its body begin.
	definitionHead = lazyregexp.New(`(?m)^([ \t]*)(?:async )?(def|class) (\w+)[ \t]*[(:]`)
	// classEnd matches the first line that does not belong to a class.
	classEnd = lazyregexp.New(`\n[^\s)]|$`)
	// annotatedField matches the beginning of a field with a type.
	annotatedField = lazyregexp.New(`(?m)^([ \t]+)\w+[ \t]*:`)
	endsInWord     = lazyregexp.New(`\w$`)
	className      = lazyregexp.New(`^_?[A-Z]\w+$`)
	listType       = lazyregexp.New(`(?i)\b(?:list|sequence|set)\b`)
)

// definition is the head of a function or a class.
type definition struct {
	name       string
	isFunction bool
	isIndented bool
	headEnd    int // the offset after the bracket or colon that follows the name
}

func (s *source) definitions() (all []definition) {
	code := s.code()
	for _, at := range definitionHead().FindAllStringSubmatchIndex(code, -1) {
		all = append(all, definition{
			isIndented: at[2] < at[3],
			isFunction: code[at[4]:at[5]] == "def",
			name:       code[at[6]:at[7]],
			headEnd:    at[1],
		})
	}
	return all
}

// addOptionsOf makes options of the function or the class that has a name, if the program has one. group begins the options' names.
func (m optionBuilder) addOptionsOf(name, group string) (isDefined bool) {
	m.depth++
	if m.depth > 5 {
		return false
	}
	for _, s := range m.files {
		if !strings.Contains(s.text, " "+name) {
			continue
		}
		for _, d := range s.definitions() {
			if d.name != name {
				continue
			}
			if d.isFunction {
				m.addFieldOptions(s, s.parseFields(d.headEnd), group, "")
				m.addSignature(s, d)
				return true
			}
			m.addClassOptions(s, d.headEnd, name, group)
			return true
		}
	}
	if className().MatchString(name) && !m.methods && len(m.roots) == 0 && !slices.Contains(m.importedClasses, name) {
		m.importedClasses = append(m.importedClasses, name)
	}
	return false
}

// addClassOptions makes options of a class and its bases. start is the offset after the bracket or colon that follows its name.
func (m optionBuilder) addClassOptions(s *source, start int, name, group string) {
	inherit := func() {
		for _, base := range identifier().FindAllString(s.code()[start:s.expressionEnd(start, "\n")], -1) {
			m.isIncomplete = m.isIncomplete || base == name // it extends another module's class of the same name
			m.addOptionsOf(base, group)
		}
	}
	if m.optionRules.hasPositionals { // arguments by position begin with those of the bases
		inherit()
	}
	class := s.slice(start, start+classEnd().FindStringIndex(s.code()[start:])[0])
	if m.methods {
		m.addSubcommands(class, true)
	}

	// Annotations that are indented differently from the first one are no fields.
	var fields []field
	indent := ""
	for _, at := range annotatedField().FindAllStringSubmatchIndex(class.code(), -1) {
		indent = cmp.Or(indent, class.code()[at[2]:at[3]])
		if indent == class.code()[at[2]:at[3]] {
			fields = append(fields, class.parseField(at[3], class.expressionEnd(at[3], "\n")))
		}
	}
	m.addFieldOptions(class, fields, group, "")
	for _, d := range class.definitions() {
		if len(m.roots) > 0 && d.name == "__init__" {
			m.addFieldOptions(class, class.parseFields(d.headEnd), group, "")
		}
	}
	if !m.optionRules.hasPositionals { // the first default counts
		inherit()
	}
}

// addSubcommands makes subcommands of the functions of a file, or of the methods of a class.
func (m optionBuilder) addSubcommands(s *source, methods bool) {
	for _, d := range s.definitions() {
		if d.isIndented == methods && d.isFunction && d.name[0] != '_' {
			m.addFieldOptions(s, s.parseFields(d.headEnd), "", d.name)
			m.addSignature(s, d)
		}
	}
}

// addSignature records the parameters of a function that Fire also takes by position.
func (m optionBuilder) addSignature(s *source, d definition) {
	for _, f := range s.parseFields(d.headEnd) {
		if !m.methods || strings.HasPrefix(s.trimmedText(f.from, f.to), "*") {
			return
		}
		if name := cmp.Or(f.name, f.value); m.option(name) != nil {
			m.signatures[d.name] = append(m.signatures[d.name], name)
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

// addFieldOptions makes an option of each parameter of a function, or of each field of a class.
func (m optionBuilder) addFieldOptions(s *source, fields []field, group, subcommand string) {
	for _, f := range fields {
		if _, args, is := strings.Cut(s.code()[f.from:f.to], "ield("); is { // field(default=0.1), or Field(…)
			f.value = fieldDefault(s.parseFields(f.to - len(args)))
			if f.value == noField {
				continue
			}
		}
		name := f.name
		hasDefault := f.name != "" && f.value != ""
		if name == "" { // it has neither a type nor a default
			name = f.value
		}
		isInternal := s.isInstalled && (name[0] == '_' || strings.Contains(f.annotation, "ClassVar"))
		if name == "self" || identifier().FindString(name) != name || isInternal {
			continue
		}
		if m.groups && f.annotation != "" && m.addOptionsOf(f.annotation, group+name+".") {
			continue
		}
		isPositional := (m.optionRules.hasPositionals && !hasDefault) || strings.Contains(f.annotation, "Positional[")
		o := Option{Name: "--" + group + name, Type: f.annotation, File: s.name, Line: s.lineAt(f.from), Installed: s.isInstalled, IsPositional: isPositional, Required: !hasDefault}
		if m.hyphens {
			o.Name = strings.ReplaceAll(o.Name, "_", "-")
		}
		if hasDefault {
			o.Default = f.value
		}
		isBool := strings.Contains(f.annotation, "bool") || o.Default == "True" || o.Default == "False"
		switch {
		case listType().MatchString(f.annotation):
			o.Arity = m.listArity
		case m.listArity != One && strings.Contains(strings.ToLower(f.annotation), "tuple["):
			o.Arity = Many
		case isBool && m.toggles && o.Default == "True":
			o.Switch = booleanSwitch("", o.Name)
		case isBool && m.toggles:
			o.Switch = booleanSwitch(o.Name, "")
		case isBool && m.switches && hasDefault:
			o.Switch = booleanSwitch(o.Name, negateOption(o.Name))
		}
		code := s.code()[f.from:f.to]
		if _, optionArguments, is := strings.Cut(code, "Option("); is && m.optionRules == typerRules {
			o.IsPositional = false
			m.addDeclaredOption(o, name, subcommand, "Option", s.parseFields(f.to-len(optionArguments)))
			continue
		}
		o.IsPositional = o.IsPositional || (m.optionRules == typerRules && strings.Contains(code, "Argument("))
		if (m.optionRules == dataclassRules || m.optionRules == typerRules) && !strings.Contains(code, "default_factory") { // the others read None
			o.null = nullFormOf(o, nil)
		}
		m.addOption(group+name, o, subcommand)
	}
}
