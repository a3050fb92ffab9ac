package command

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads the options that a program declares with a call for each: add_argument("--lr", type=float).

var (
	// declarationCall matches a call that declares an option or a subcommand: the variable that it sets, @, what it is a method of, and its name.
	declarationCall = lazyregexp.New(`(?:(\w+)[ \t]*=[ \t]*)?(@?)(?:\b(\w+)\.|\b)(add_parser|command|group|callback|add_argument|add|add_option|make_option|option|argument|getopt|gnu_getopt|DEFINE_\w+)[ \t]*\(`)
	subparsersCall  = lazyregexp.New(`(\w+)\.add_subparsers\(`)
	// quotedOption matches what may be the name of an option, however it is declared.
	quotedOption = lazyregexp.New(`["'](--?[A-Za-z][\w-]*)["']`)
	// overrideOptionName matches the names of options that take parameters which are no options themselves, as --set lr=0.1.
	overrideOptionName = lazyregexp.New(`^--(?:gin[_-]?(?:bindings?|params?)|(?:cfg|config)[_-](?:options?|overrides?)|overrides?|opts?|set)$`)
)

// call is a call that may declare an option or a subcommand.
type call struct {
	variable, receiver, name string // as in variable = receiver.name(…)
	decorates                bool   // the function that follows
	args                     []field
	argumentsStart, line     int // where the arguments begin, and the line of the call
}

func (s *source) declarationCalls() (all []call) {
	for _, at := range declarationCall().FindAllStringSubmatchIndex(s.code(), -1) {
		part := func(i int) string { return s.code()[max(at[2*i], 0):max(at[2*i+1], 0)] }
		all = append(all, call{
			variable:       part(1),
			receiver:       part(3),
			name:           part(4),
			decorates:      part(2) == "@" || part(3) == "click",
			args:           s.parseFields(at[1]),
			argumentsStart: at[1],
			line:           s.lineAt(at[0]),
		})
	}
	return all
}

// readDeclarations reads the options that a file declares. files are all files of the program. It reports whether there may be any.
func (p *Program) readDeclarations(s *source, files []*source) (mayHaveOptions bool) {
	calls := s.declarationCalls()
	parents := map[string][]string{} // the subcommands that have all options of a parser
	for _, c := range calls {
		for _, f := range c.args {
			if c.name == "add_parser" && f.name == "parents" {
				for _, parent := range strings.FieldsFunc(f.value, func(r rune) bool { return strings.ContainsRune("[(, )]", r) }) {
					parents[parent] = append(parents[parent], firstStringArg(c.args))
				}
			}
		}
	}

	subparsers := map[string]string{} // the subcommand of each parser variable
	decorated := ""                   // the subcommand of the latest decorator
	topParser := subparsersCall().FindStringSubmatch(s.code())
	hasParsers := slices.ContainsFunc(calls, func(c call) bool { return c.name == "add_parser" })
	for _, c := range calls {
		o := Option{File: s.name, Line: c.line}
		switch c.name {
		case "add_parser":
			subparsers[c.variable] = firstStringArg(c.args)
			p.subcommands = append(p.subcommands, firstStringArg(c.args))
		case "command", "group", "callback":
			if c.decorates {
				decorated = p.readDecoratedCommand(s, c, files)
				p.subcommands = append(p.subcommands, decorated)
			}
		case "option", "argument":
			if c.decorates {
				mayHaveOptions = true
				p.addDeclaredOption(o, "", decorated, c.name, c.args)
			}
		case "getopt", "gnu_getopt":
			mayHaveOptions = true
			p.addGetoptOptions(c.args)
		case "add": // ConfigArgParse has this name, and so have sets
			if strings.HasPrefix(firstStringArg(c.args), "-") {
				mayHaveOptions = true
				p.addDeclaredOption(o, "", subparsers[c.receiver], "add_argument", c.args)
			}
		default:
			mayHaveOptions = true
			sub := subparsers[c.receiver]
			o.isShared = hasParsers && s.isEnclosingFunctionParameter(c.receiver, c.argumentsStart)
			o.precedesSubcommand = sub == "" && !o.isShared && topParser != nil && c.receiver == topParser[1]
			if o.isShared {
				sub = ""
			}
			p.addDeclaredOption(o, "", sub, c.name, c.args)
			for _, sub := range parents[c.receiver] {
				p.addDeclaredOption(o, "", sub, c.name, c.args)
			}
		}
	}
	for _, m := range quotedOption().FindAllStringSubmatch(s.text, -1) {
		p.mentionedOptions = append(p.mentionedOptions, withUnderscores(strings.TrimLeft(m[1], "-")))
	}
	return mayHaveOptions
}

// readDecoratedCommand returns the subcommand that a decorator of click or typer makes of a function. It is empty for a program's only command, and for
// a group of commands. The options of typer are the function's parameters.
func (p *Program) readDecoratedCommand(s *source, c call, files []*source) (sub string) {
	function := definitionHead().FindStringSubmatchIndex(s.code()[c.argumentsStart:])
	if function == nil {
		return ""
	}
	name := strings.ReplaceAll(s.code()[c.argumentsStart+function[6]:c.argumentsStart+function[7]], "_", "-")
	isTyper := strings.Contains(s.code(), "typer.Typer(")
	grouped := slices.ContainsFunc(files, func(s *source) bool { return strings.Contains(s.text, ".add_command(") })
	if c.name == "command" && (c.receiver != "click" || grouped) && !(isTyper && strings.Count(s.code(), ".command(") == 1) {
		sub = cmp.Or(firstStringArg(c.args), name)
	}
	if isTyper {
		optionBuilder{p, typerRules, files, 0}.addFieldOptions(s, s.parseFields(c.argumentsStart+function[1]), "", sub)
	}
	return sub
}

// addGetoptOptions adds the options of getopt(words, "l:v", ["rate=", "fast"]).
func (p *Program) addGetoptOptions(args []field) {
	if len(args) > 1 {
		p.addShortOptions(firstStringArg(args[1:]))
	}
	if len(args) > 2 {
		for _, text := range stringLiterals(args[2].value) {
			name, takes := strings.CutSuffix(text, "=")
			p.addOption(name, newOption("--"+name, takes), "")
		}
	}
}

// firstStringArg returns the text that is the first argument of a call; empty if it is none.
func firstStringArg(args []field) string {
	if len(args) > 0 && len(stringLiterals(args[0].value)) > 0 {
		return stringLiterals(args[0].value)[0]
	}
	return ""
}

func withUnderscores(name string) string { return strings.ReplaceAll(name, "-", "_") }

// arities are what the arguments of a declaration say about the number of values.
var arities = map[string]Arity{
	"action=append": Repeated, "multiple=True": Repeated, "action=count": Counted, "count=True": Counted, "action=extend": Many,
}

// listSeparators has the declarations of options whose values are in one word, and what stands between the values.
var listSeparators = map[string]string{"DEFINE_list": ",", "DEFINE_spaceseplist": " "}

// optionNamesIn returns the names of an option among the arguments of its declaration, the long ones first, and the names that stand for false, as
// in "--gpu/--cpu". Any other text is the name of the variable that the option sets, or of an argument by position.
func optionNamesIn(args []field) (flags, negatedFlags []string, variable string) {
	for _, f := range args {
		for _, name := range stringLiterals(f.value) {
			if yes, no, both := strings.Cut(name, "/"); f.name == "" && (both || strings.HasPrefix(name, "-")) {
				flags, negatedFlags = append(flags, strings.TrimSpace(yes)), append(negatedFlags, strings.TrimSpace(no))
			} else if f.name == "" {
				variable = cmp.Or(variable, name)
			}
		}
	}
	longer := func(a, b string) int { return countLeadingDashes(b) - countLeadingDashes(a) }
	slices.SortStableFunc(flags, longer)
	slices.SortStableFunc(negatedFlags, longer)
	return flags, negatedFlags, variable
}

// addDeclaredOption adds the option that a call declares. The option is known by its own names, and by that of the variable that it sets.
func (p *Program) addDeclaredOption(o Option, variable, subcommand, call string, args []field) {
	keywords := map[string]string{}
	for _, f := range args {
		keywords[f.name] = strings.Trim(f.value, `"'`)
		o.Arity = cmp.Or(arities[f.name+"="+keywords[f.name]], o.Arity)
		if f.name == "default" {
			o.Default = f.value
		}
	}
	flags, negatedFlags, plainName := optionNamesIn(args)
	variable = cmp.Or(keywords["dest"], variable, plainName)
	if kind, is := strings.CutPrefix(call, "DEFINE_"); is && len(args) > 1 { // absl: DEFINE_float("lr", 0.1, …)
		flags = []string{"--" + variable}
		negatedFlags = []string{""}
		variable = ""
		o.Type = kind
		o.Default = args[1].value
		o.listSeparator = listSeparators[call]
		if strings.HasPrefix(kind, "multi") {
			o.Arity = Repeated
		}
	}
	o.Type = cmp.Or(keywords["type"], o.Type)
	o.Choices = keywords["choices"]
	o.Required = keywords["required"] == "True"
	nargs := keywords["nargs"] + keywords["n_args"]
	o.action = keywords["action"]
	o.isRemainder = strings.HasSuffix(nargs, "REMAINDER") || nargs == "..."
	takesSeveral := nargs != "" && nargs != "?"
	if takesSeveral || strings.HasPrefix(o.Type, "(") {
		o.Arity = Many
		o.valueCount, _ = strconv.Atoi(nargs) // + and * are no number
	}

	// Without a flag, the argument is positional, unless the caller has named the option.
	if len(flags) == 0 {
		if o.Name == "" {
			o.Name = variable
			o.IsPositional = true
			o.Required = o.Default == "" && !strings.ContainsAny(nargs, "?*") && keywords["required"] != "False"
			p.takesRemainder = p.takesRemainder || strings.HasSuffix(nargs, "REMAINDER")
			if o.isRemainder {
				p.remainder = variable
			}
		}
		p.addOption(variable, o, subcommand)
		return
	}

	o.Name = flags[0]
	o.usesPythonBool = o.Type == "bool" && call == "add_argument"
	// These parsers would take = for a part of the value.
	if call == "add_argument" {
		o.valueIsSeparate = !p.isPython()
	} else {
		o.valueIsSeparate = len(o.Name) == 2
	}

	// A switch takes no value: its flag stands for one.
	action, constant := keywords["action"], keywords["flag_value"]
	if action == "store_const" { // with nargs="?", the constant is only for an option without a value
		constant = keywords["const"]
	}
	if strings.HasSuffix(action, "BooleanOptionalAction") {
		negatedFlags = []string{negateOption(o.Name)}
	}
	o.flags = slices.Concat(flags, negatedFlags)
	if negatedFlags[0] != "" || o.Switch != nil || constant != "" || strings.HasPrefix(action, "store_") || keywords["is_flag"] == "True" {
		o.Switch = booleanSwitch(o.Name, negatedFlags[0])
	}
	if call != "Option" { // typer has the default in several places
		o.null = nullFormOf(o, keywords)
	}

	// Add the option under each name. For "--gpu/--cpu", the parameter cpu has the inverse switch of gpu.
	positive, negated := o, o
	negated.Switch = booleanSwitch(negatedFlags[0], o.Name)
	switch {
	case action == "store_false":
		if variable == "" && !strings.HasPrefix(strings.TrimLeft(o.Name, "-"), "no") { // it is named for what is true without it
			positive = negated
		}
		p.addOption(variable, negated, subcommand)
	case constant != "":
		constants := o
		constants.Switch = map[string]string{constant: o.Name}
		p.addOption(variable, constants, subcommand)
	}
	for _, name := range append(flags, variable) {
		p.addOption(name, positive, subcommand)
	}
	for _, name := range negatedFlags {
		p.addOption(name, negated, subcommand)
	}
	if (o.Arity == Many || o.Arity == Repeated) && overrideOptionName().MatchString(o.Name) {
		p.overrideOption = &o
	}
}

func countLeadingDashes(s string) int { return len(s) - len(strings.TrimLeft(s, "-")) }

// negateOption returns --no-name for --name, and --group.no-name for --group.name.
func negateOption(option string) string {
	last := max(strings.LastIndexByte(option, '.')+1, countLeadingDashes(option))
	return option[:last] + "no-" + option[last:]
}

// addOption adds an option by the name of a parameter. The first one by this name counts.
func (p *Program) addOption(name string, o Option, subcommand string) {
	name = withUnderscores(strings.TrimLeft(name, "-"))
	if name == "" || strings.HasSuffix(o.Name, "-") { // or it is the beginning of a computed name
		return
	}
	if existing := p.options[name]; existing == nil {
		p.options[name] = &o
		if o.IsPositional && !p.takesRemainder {
			p.positionals = append(p.positionals, name)
		}
	} else if existing.Switch != nil { // each value may have an option
		for value, option := range o.Switch {
			// A value that was expressed by leaving an option out gets an explicit one, because the default may be the other value.
			current, has := existing.Switch[value]
			becomesExplicit := current == "" && !slices.Contains(slices.Collect(maps.Values(existing.Switch)), option)
			if !has || becomesExplicit {
				existing.Switch[value] = option
			}
		}
	}
	if first := p.options[name]; o.Switch == nil && first.Type+first.Default+first.Choices != o.Type+o.Default+o.Choices {
		first.isAmbiguous = true
	}
	p.options[name].null = min(p.options[name].null, o.null) // subcommands may declare it differently
	if subcommands := &p.options[name].subcommands; subcommand != "" && !slices.Contains(*subcommands, subcommand) {
		*subcommands = append(*subcommands, subcommand)
		p.subcommands = append(p.subcommands, subcommand)
	}
}
