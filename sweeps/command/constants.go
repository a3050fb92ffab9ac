package command

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file finds the numbers and texts that have a name in a program's source, and says how a sweep can set them.

// constant is a number or a text with a name: lr = 0.1 or {"lr": 0.1}.
type constant struct {
	name, kind, value string // kind is the Python type
	key               string // the name with what stands between it and the value
	offset            int
	isStatement       bool // it is set by a statement, rather than an entry of a dictionary
	isIndented        bool
}

var constantAssignment = lazyregexp.New(`(?:^|[\n{(,])([ \t\r\n]*)((["']?)(\w+)["']?[ \t]*[:=][ \t]*)(?:([-+]?\d+)|([-+]?[\d.]+(?:e[-+]?\d+)?)|("[^"\n]*"|'[^'\n]*'))[ \t]*(?:[,})#\r\n]|$)`)

// The groups of constantAssignment, for the entry "lr": 0.1. Only one of the last three matches.
const (
	constantIndentGroup = 1 + iota
	constantKeyGroup    // "lr":
	constantQuoteGroup  // "
	constantNameGroup   // lr
	constantIntGroup
	constantFloatGroup // 0.1
	constantStringGroup
)

// constants returns the constants of a file of Python.
func (s *source) constants() (all []constant) {
	depth := 0 // of the brackets that are open at scannedTo
	scannedTo := 0
	for from := 0; ; {
		at := constantAssignment().FindStringSubmatchIndex(s.text[from:])
		if at == nil {
			return all
		}
		group := func(i int) string { return s.text[from+max(at[2*i], 0) : from+max(at[2*i+1], 0)] }
		keyStart, keyEnd := at[2*constantKeyGroup], at[2*constantKeyGroup+1]
		c := constant{key: group(constantKeyGroup), name: group(constantNameGroup), offset: from + keyStart, kind: "str"}
		c.value = group(constantIntGroup) + group(constantFloatGroup) + group(constantStringGroup)
		if group(constantIntGroup) != "" {
			c.kind = "int"
		} else if group(constantFloatGroup) != "" {
			c.kind = "float"
		}
		for ; scannedTo < c.offset; scannedTo++ {
			switch s.code()[scannedTo] {
			case '(', '[', '{':
				depth++
			case ')', ']', '}':
				depth--
			}
		}
		c.isStatement = depth == 0 && group(constantQuoteGroup) == "" && strings.Contains(c.key, "=")
		c.isIndented = strings.HasSuffix(group(constantIndentGroup), " ") || strings.HasSuffix(group(constantIndentGroup), "\t")
		inTuple := depth == 0 && s.text[from+at[0]] == ',' // as in a, b = 1, 2
		// A keyword argument does not count, because nothing shows whether its call is the one that trains.
		isEntry := depth > 0 && strings.Contains(c.key, ":")
		isComment := s.code()[c.offset] != s.text[c.offset]
		if (isEntry || c.isStatement) && !inTuple && !isComment {
			all = append(all, c)
		}
		from += max(at[1]-1, keyEnd) // the comma also begins the next one
	}
}

// envReadExpression returns the expression that reads the value from the environment.
func (c constant) envReadExpression() string {
	read := fmt.Sprintf("os.environ.get(%q, %s)", strings.ToUpper(c.name), c.value)
	if c.kind == "str" {
		return read
	}
	return c.kind + "(" + read + ")"
}

// planEnvVarEdits remembers how to write the constants of a file so that variables of the environment set them. In a module, only statements
// outside of functions count: functions have parameters of their own.
func (p *Program) planEnvVarEdits(s *source, isModule bool) {
	all := s.constants()
	occurrences := map[constant]int{}
	identity := func(c constant) constant { return constant{name: c.name, isStatement: c.isStatement} }
	for _, c := range all {
		occurrences[identity(c)]++
	}
	for _, wantsStatements := range []bool{true, false} { // a statement takes precedence over an entry of the same name
		for _, c := range all {
			name := strings.ToLower(c.name)
			isPlain := c.isStatement && !c.isIndented
			isUnique := occurrences[identity(c)] == 1
			isReplaceable := isPlain || (isUnique && !isModule)
			if c.isStatement != wantsStatements || p.constantChanges[name].advice != "" || !isReplaceable {
				continue
			}
			if isModule {
				p.constantChanges[name] = sourceChange{advice: fmt.Sprintf("replace line %d of %s with `import os; %s = %s`", s.lineAt(c.offset), s.name, c.name, c.envReadExpression())}
				continue
			}
			p.addTunableConstant(s, c)
			advice := fmt.Sprintf("write `%s%s` in line %d, and import os", c.key, c.envReadExpression(), s.lineAt(c.offset))
			if c.isStatement {
				advice = fmt.Sprintf("replace line %d with `import os; %s = %s`", s.lineAt(c.offset), c.name, c.envReadExpression())
			}
			p.constantChanges[name] = sourceChange{advice, s.constantEdit(c, c.envReadExpression(), isUnique)}
		}
	}
}

// addTunableConstant adds a constant to what a first sweep could vary, unless it is a counter.
func (p *Program) addTunableConstant(s *source, c constant) {
	if strings.Trim(c.value, "0.") != "" || !strings.Contains(s.code(), c.name+" +=") {
		p.tunables = append(p.tunables, Declaration{strings.ToLower(c.name), &Option{Name: c.name, Type: c.kind, Default: c.value, File: s.name, Line: s.lineAt(c.offset)}})
	}
}

// envWithDefault matches where Python reads a variable that has a default: float(os.environ.get("LR", 0.1)).
var envWithDefault = lazyregexp.New(`(?:\b(int|float)\()?\s*\bos\.(?:environ\.get|getenv)\(\s*["'](\w+)["']\s*,\s*([^()]*?)\)`)

// shellDefault matches a variable with a default in a shell's script, ${LR:-0.1}, and in a Makefile, LR ?= 0.1.
var shellDefault = lazyregexp.New(`(?m)()\$\{([A-Za-z_]\w*):?[-=]["']?([^{}$"']+)["']?\}|^([A-Za-z_]\w*)[ \t]*\?=[ \t]*(\S+)[ \t]*$`)

// readVariableDefaults adds the variables that a file reads with a default to what a first sweep could vary.
func (p *Program) readVariableDefaults(s *source) {
	pattern := envWithDefault()
	if !p.isPython() {
		pattern = shellDefault()
	}
	for _, at := range pattern.FindAllStringSubmatchIndex(s.text, -1) {
		part := func(i int) string {
			if 2*i >= len(at) || at[2*i] < 0 {
				return ""
			}
			return s.text[at[2*i]:at[2*i+1]]
		}

		// In both patterns, groups 1 to 3 are the type, the variable and its default. A Makefile has the last two in groups 4 and 5.
		variable, value := part(2)+part(4), part(3)+part(5)
		name := strings.ToLower(variable)
		if !slices.ContainsFunc(p.tunables, func(d Declaration) bool { return d.Parameter == name }) {
			p.tunables = append(p.tunables, Declaration{name, &Option{Name: variable, Type: part(1), Default: value, File: s.name, Line: s.lineAt(at[0])}})
		}
	}
}

// parseArgsCall matches where Python reads the arguments: into which variable, and with which parser.
var parseArgsCall = lazyregexp.New(`(?m)^[ \t]*(\w+)[ \t]*=[ \t]*(\w+)\.parse_args\(`)

// planOptionEdits remembers how to make an option of each constant that stands once behind the reading of the arguments.
func (p *Program) planOptionEdits(s *source) {
	parseCall := parseArgsCall().FindStringSubmatchIndex(s.code())
	if parseCall == nil {
		return
	}
	args, parser := s.code()[parseCall[2]:parseCall[3]], s.code()[parseCall[4]:parseCall[5]]
	p.constantChanges = map[string]sourceChange{}
	for _, c := range s.constants() {
		name := strings.ToLower(c.name)
		if _, twice := p.constantChanges[name]; twice || c.offset < parseCall[0] {
			p.constantChanges[name] = sourceChange{}
			continue
		}
		p.addTunableConstant(s, c)
		option := fmt.Sprintf("%s.add_argument(\"--%s\", type=%s, default=%s)", parser, name, c.kind, c.value)
		edit := s.constantEdit(c, args+"."+name, s.enclosingDefinition(parseCall[0]) < 0 || s.enclosingDefinition(parseCall[0]) == s.enclosingDefinition(c.offset)) // another function does not know the variable
		edit.option, edit.optionLine = option, s.lineAt(parseCall[2])
		p.constantChanges[name] = sourceChange{fmt.Sprintf("put `%s` before line %d, and write `%s` in place of %s in line %d", option, edit.optionLine, edit.new[len(c.key):], c.value, s.lineAt(c.offset)), edit}
	}
}

// HintToAddOptions says how to add options that a program lacks.
func (p *Program) HintToAddOptions(names []string) string {
	var all []string
	for _, name := range names {
		if p.constantChanges[strings.ToLower(name)].advice == "" {
			return "add it to the script"
		}
		all = append(all, p.constantChanges[strings.ToLower(name)].advice)
	}
	return strings.Join(all, ". Also ")
}
