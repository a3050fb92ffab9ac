package command

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads the options that a program declares with a call for each: add_argument("--lr", type=float).

var (
	// declaring matches a call that declares an option or a subcommand: the variable that it sets, @, what it is a method of, and its name.
	declaring = lazyregexp.New(`(?:(\w+)[ \t]*=[ \t]*)?(@?)(?:\b(\w+)\.|\b)(add_parser|command|group|callback|add_argument|add|add_option|make_option|option|argument|getopt|gnu_getopt|DEFINE_\w+)[ \t]*\(`)
	// quoted matches what may be the name of an option, however it is declared.
	quoted = lazyregexp.New(`["'](--?[A-Za-z][\w-]*)["']`)
	// setting matches the names of options that take parameters which are no options themselves, as --set lr=0.1.
	setting = lazyregexp.New(`^--(?:gin[_-]?(?:bindings?|params?)|(?:cfg|config)[_-](?:options?|overrides?)|overrides?|opts?|set)$`)
)

// call is a call that may declare an option or a subcommand.
type call struct {
	variable, receiver, name string // as in variable = receiver.name(…)
	decorates                bool   // the function that follows
	args                     []field
	end, line                int // where the arguments begin, and the line of the call
}

func (s *source) calls() (all []call) {
	for _, at := range declaring().FindAllStringSubmatchIndex(s.code(), -1) {
		part := func(i int) string { return s.code()[max(at[2*i], 0):max(at[2*i+1], 0)] }
		all = append(all, call{part(1), part(3), part(4), part(2) == "@" || part(3) == "click", s.list(at[1]), at[1], s.line(at[0])})
	}
	return all
}

// declares reads the options that a file declares. files are all files of the program. It reports whether there may be any.
func (p *Program) declares(s *source, files []*source) (reads bool) {
	calls, parents := s.calls(), map[string][]string{} // the subcommands that have all options of a parser
	for _, c := range calls {
		for _, f := range c.args {
			if c.name == "add_parser" && f.name == "parents" {
				for _, parent := range strings.FieldsFunc(f.value, func(r rune) bool { return strings.ContainsRune("[(, )]", r) }) {
					parents[parent] = append(parents[parent], first(c.args))
				}
			}
		}
	}
	subparsers, decorated := map[string]string{}, "" // the subcommands that options belong to
	hasParsers := slices.ContainsFunc(calls, func(c call) bool { return c.name == "add_parser" })
	for _, c := range calls {
		o := Option{File: s.name, Line: c.line}
		switch c.name {
		case "add_parser":
			subparsers[c.variable] = first(c.args)
			p.subcommands = append(p.subcommands, first(c.args))
		case "command", "group", "callback":
			if c.decorates {
				decorated = p.command(s, c, files)
				p.subcommands = append(p.subcommands, decorated)
			}
		case "option", "argument":
			if c.decorates {
				reads = true
				p.declare(o, "", decorated, c.name, c.args)
			}
		case "getopt", "gnu_getopt":
			reads = true
			p.getopt(c.args)
		case "add": // ConfigArgParse has this name, and so have sets
			if strings.HasPrefix(first(c.args), "-") {
				reads = true
				p.declare(o, "", subparsers[c.receiver], "add_argument", c.args)
			}
		default:
			reads = true
			sub := subparsers[c.receiver]
			o.shared = hasParsers && s.isParameter(c.receiver, c.end)
			if o.shared {
				sub = ""
			}
			p.declare(o, "", sub, c.name, c.args)
			for _, sub := range parents[c.receiver] {
				p.declare(o, "", sub, c.name, c.args)
			}
		}
	}
	for _, m := range quoted().FindAllStringSubmatch(s.text, -1) {
		p.known = append(p.known, underscored(strings.TrimLeft(m[1], "-")))
	}
	return reads
}

// command returns the subcommand that a decorator of click or typer makes of a function. It is empty for a program's only command, and for
// a group of commands. The options of typer are the function's parameters.
func (p *Program) command(s *source, c call, files []*source) (sub string) {
	function := headed().FindStringSubmatchIndex(s.code()[c.end:])
	if function == nil {
		return ""
	}
	name := strings.ReplaceAll(s.code()[c.end+function[6]:c.end+function[7]], "_", "-")
	isTyper := strings.Contains(s.code(), "typer.Typer(")
	grouped := slices.ContainsFunc(files, func(s *source) bool { return strings.Contains(s.text, ".add_command(") })
	if c.name == "command" && (c.receiver != "click" || grouped) && !(isTyper && strings.Count(s.code(), ".command(") == 1) {
		sub = cmp.Or(first(c.args), name)
	}
	if isTyper {
		making{p, typer, files, 0}.parameters(s, s.list(c.end+function[1]), "", sub)
	}
	return sub
}

// getopt adds the options of getopt(words, "l:v", ["rate=", "fast"]).
func (p *Program) getopt(args []field) {
	if len(args) > 1 {
		p.letters(first(args[1:]))
	}
	if len(args) > 2 {
		for _, text := range texts(args[2].value) {
			name, takes := strings.CutSuffix(text, "=")
			p.add(name, option("--"+name, takes), "")
		}
	}
}

// first returns the text that is the first argument of a call; empty if it is none.
func first(args []field) string {
	if len(args) > 0 && len(texts(args[0].value)) > 0 {
		return texts(args[0].value)[0]
	}
	return ""
}

func underscored(name string) string { return strings.ReplaceAll(name, "-", "_") }

// amounts are what the arguments of a declaration say about the number of values.
var amounts = map[string]Amount{
	"action=append": Repeated, "multiple=True": Repeated, "action=count": Counted, "count=True": Counted, "action=extend": Many,
}

// joined has the declarations of options whose values are in one word, and what stands between the values.
var joined = map[string]string{"DEFINE_list": ",", "DEFINE_spaceseplist": " "}

// namesIn returns the names of an option among the arguments of its declaration, the long ones first, and the names that stand for false, as
// in "--gpu/--cpu". Any other text is the name of the variable that the option sets, or of an argument by position.
func namesIn(args []field) (on, off []string, variable string) {
	for _, f := range args {
		for _, name := range texts(f.value) {
			if yes, no, both := strings.Cut(name, "/"); f.name == "" && (both || strings.HasPrefix(name, "-")) {
				on, off = append(on, strings.TrimSpace(yes)), append(off, strings.TrimSpace(no))
			} else if f.name == "" {
				variable = cmp.Or(variable, name)
			}
		}
	}
	longer := func(a, b string) int { return dashes(b) - dashes(a) }
	slices.SortStableFunc(on, longer)
	slices.SortStableFunc(off, longer)
	return on, off, variable
}

// declare adds the option that a call declares. The option is known by its own names, and by that of the variable that it sets.
func (p *Program) declare(o Option, variable, sub, call string, args []field) {
	set := map[string]string{}
	for _, f := range args {
		set[f.name] = strings.Trim(f.value, `"'`)
		o.Values = cmp.Or(amounts[f.name+"="+set[f.name]], o.Values)
		if f.name == "default" {
			o.Default = f.value
		}
	}
	on, off, named := namesIn(args)
	variable = cmp.Or(set["dest"], variable, named)
	if kind, is := strings.CutPrefix(call, "DEFINE_"); is && len(args) > 1 {
		on = []string{"--" + variable}
		off = []string{""}
		variable = ""
		o.Type = kind
		o.Default = args[1].value
		o.joined = joined[call]
		if strings.HasPrefix(kind, "multi") {
			o.Values = Repeated
		}
	}
	o.Type = cmp.Or(set["type"], o.Type)
	o.Choices = set["choices"]
	o.Required = set["required"] == "True"
	nargs := set["nargs"] + set["n_args"]
	takesSeveral := nargs != "" && nargs != "?"
	if takesSeveral || strings.HasPrefix(o.Type, "(") {
		o.Values = Many
	}
	if len(on) == 0 {
		if o.Name == "" {
			o.Name = variable
			o.Place = true
			o.Required = o.Default == "" && !strings.ContainsAny(nargs, "?*") && set["required"] != "False"
			p.rest = p.rest || strings.HasSuffix(nargs, "REMAINDER")
		}
		p.add(variable, o, sub)
		return
	}
	o.Name, o.strict = on[0], o.Type == "bool" && call == "add_argument"
	// These parsers would take = for a part of the value.
	if call == "add_argument" {
		o.separate = !p.python()
	} else {
		o.separate = len(o.Name) == 2
	}
	action, constant := set["action"], set["flag_value"]
	if action == "store_const" { // with nargs="?", the constant is only for an option without a value
		constant = set["const"]
	}
	if strings.HasSuffix(action, "BooleanOptionalAction") {
		off = []string{negated(o.Name)}
	}
	if off[0] != "" || o.Switch != nil || constant != "" || strings.HasPrefix(action, "store_") || set["is_flag"] == "True" {
		o.Switch = onOff(o.Name, off[0])
	}
	if call != "Option" { // typer has the default in several places
		o.null = nullFormOf(o, set)
	}
	own, unset := o, o
	unset.Switch = onOff(off[0], o.Name)
	switch {
	case action == "store_false":
		if variable == "" && !strings.HasPrefix(strings.TrimLeft(o.Name, "-"), "no") { // it is named for what is true without it
			own = unset
		}
		p.add(variable, unset, sub)
	case constant != "":
		constants := o
		constants.Switch = map[string]string{constant: o.Name}
		p.add(variable, constants, sub)
	}
	for _, name := range append(on, variable) {
		p.add(name, own, sub)
	}
	for _, name := range off {
		p.add(name, unset, sub)
	}
	if (o.Values == Many || o.Values == Repeated) && setting().MatchString(o.Name) {
		p.sets = &o
	}
}

func dashes(s string) int { return len(s) - len(strings.TrimLeft(s, "-")) }

// negated returns --no-name for --name, and --group.no-name for --group.name.
func negated(option string) string {
	last := max(strings.LastIndexByte(option, '.')+1, dashes(option))
	return option[:last] + "no-" + option[last:]
}

// add adds an option by the name of a parameter. The first one by this name counts.
func (p *Program) add(name string, o Option, sub string) {
	name = underscored(strings.TrimLeft(name, "-"))
	if name == "" || strings.HasSuffix(o.Name, "-") { // or it is the beginning of a computed name
		return
	}
	if known := p.options[name]; known == nil {
		p.options[name] = &o
		if o.Place && !p.rest {
			p.places = append(p.places, name)
		}
	} else if known.Switch != nil { // each value may have an option
		for value, option := range o.Switch {
			// A value that was expressed by leaving an option out gets an explicit one, because the default may be the other value.
			was, has := known.Switch[value]
			becomesExplicit := was == "" && !slices.Contains(slices.Collect(maps.Values(known.Switch)), option)
			if !has || becomesExplicit {
				known.Switch[value] = option
			}
		}
	}
	p.options[name].null = min(p.options[name].null, o.null) // subcommands may declare it differently
	if of := &p.options[name].commands; sub != "" && !slices.Contains(*of, sub) {
		*of, p.subcommands = append(*of, sub), append(p.subcommands, sub)
	}
}
