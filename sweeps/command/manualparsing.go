package command

import (
	"bytes"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads the arguments that a program parses without a library.

var (
	getopts = lazyregexp.New(`\bgetopts\s+["']?:?([A-Za-z:]+)`)
	// shellCaseOption matches a branch of a case statement: --lr) lr=$2 or --lr=*) …
	shellCaseOption = lazyregexp.New(`(?m)^\s*(?:-\w\s*\|\s*)?(--?[A-Za-z][\w-]*)(=\*)?\s*(?:\|\s*-\w\s*)?\)((?:[^;]|;[^;])*)`)
	// shellCaseAssignment matches a case statement that recognizes an argument by its name: case $1 in lr=0.1) …
	shellCaseAssignment = lazyregexp.New(`\bcase\s+"?\$\{?\d\S*\s+in\s+[("'*]*[\w.-]+=`)
	// comparedOption matches a program that compares its arguments with the name of an option; the value is the next argument.
	comparedOption = lazyregexp.New(`(?:===?|\beq) *["'](--?[A-Za-z][\w-]*)["']`)
	// positionalAssignment matches lr = sys.argv[1], lr=$1 and lr <- args[1]. Its groups are the variable, and the position in each form.
	positionalAssignment = lazyregexp.New(`(?m)^\s*([A-Za-z_]\w*)\s*(?:=|<-)[^\n=]*?(?:\bsys\.argv\[(\d)\]|\$\{?(\d)\b|(?:\bargs|\bargv|commandArgs\([^()]*\))\[\[?(\d)\])`)
	// forwardedArgument matches an argument of a shell's script that becomes an option of another program: --lr $1 or lr=$1.
	forwardedArgument = lazyregexp.New(`(?:--?([A-Za-z][\w.-]*)[= \t]+|\b([A-Za-z][\w.]*)=)["']?\$\{?(\d)\b`)
	// shellPositional matches an argument of a shell's script, and shellArgumentScope code that changes what $1 means.
	shellPositional    = lazyregexp.New(`\$\{?[1-9]`)
	awkProgram         = lazyregexp.New(`'[^'\n]*\{[^'\n]*'`) // of awk, as in '{print $1}'
	shellArgumentScope = lazyregexp.New(`\(\)\s*\{|\bfunction\b|\bshift\b|\$[@*]|\$\{[@*]`)
	// positionalDefault matches an argument of a shell's script that has a default: ${1:-0.1}.
	positionalDefault = lazyregexp.New(`\$\{(\d):?[-=]["']?([^{}$"']+)["']?\}`)
	// argumentSplitting matches code that takes the name off an argument, as in arg.split("=") and ${1#*=}.
	argumentSplitting = lazyregexp.New(`["']=["']|["']--|\$\{\w+#`)
	optionLiteral     = lazyregexp.New(`^--?[A-Za-z][\w-]*=?$`)
	// keyValue matches an option whose help says that it takes NAME=VALUE.
	keyValue = lazyregexp.New(`(--?[A-Za-z][\w-]*)[= ]?[^\w\n-]{0,3}(?:NAME|KEY|PARAM)=VAL`)
)

// readComparedOptions reads the options with whose names a script compares its arguments itself.
func (p *Program) readComparedOptions(text string) (found bool) {
	for _, m := range comparedOption().FindAllStringSubmatch(text, -1) {
		found = true
		p.addOption(m[1], Option{Name: m[1], Switch: booleanSwitch(m[1], ""), valueIsSeparate: true}, "")
	}
	if p.isPython() {
		return found
	}
	for _, m := range getopts().FindAllStringSubmatch(text, -1) {
		found = true
		p.addShortOptions(m[1])
	}
	for _, m := range shellCaseOption().FindAllStringSubmatch(text, -1) {
		found = true
		flag := m[1]
		isJoined := m[2] != ""
		body := m[3]
		o := newOption(flag, isJoined || strings.Contains(body, "$2"))
		o.valueIsSeparate = !isJoined
		p.addOption(flag, o, "")
	}
	return found
}

// addShortOptions adds options as getopt has them: l:v are -l with a value and -v without one.
func (p *Program) addShortOptions(all string) {
	for i, c := range all {
		if o := newOption("-"+string(c), strings.HasPrefix(all[i+1:], ":")); c != ':' {
			o.valueIsSeparate = true
			p.addOption(o.Name, o, "")
		}
	}
}

// readBinaryOptions reads the options of a compiled program that compares its arguments with texts such as -lr or --lr, which its file then has.
// Such a program mostly ignores what it does not know. Parsers of options, which keep their names without dashes, take the usual forms.
func (p *Program) readBinaryOptions(binary []byte) {
	if m := keyValue().FindSubmatch(binary); m != nil {
		p.overrideOption = &Option{Name: string(m[1]), Arity: Repeated}
		for _, m := range usageOption().FindAllSubmatch(binary, -1) {
			p.mentionedOptions = append(p.mentionedOptions, withUnderscores(strings.TrimLeft(string(m[1]), "-")))
		}
	}
	for len(binary) > 0 {
		text, rest, _ := bytes.Cut(binary, []byte{0})
		binary = rest
		if len(text) < 2 || text[0] != '-' || !optionLiteral().Match(text) {
			continue
		}
		name, equals := strings.CutSuffix(string(text), "=")
		p.addOption(name, Option{Name: name, Switch: booleanSwitch(name, ""), valueIsSeparate: !equals}, "")
	}
}

// readPositionals reads the names of variables that are set from the arguments by their position. A program that expects
// --name=value takes it apart itself.
func (p *Program) readPositionals(text string) (found bool) {
	if argumentSplitting().MatchString(text) {
		return false
	}
	var names [10]string // by position; 0 is the program
	for _, m := range positionalAssignment().FindAllStringSubmatch(text, -1) {
		i := (m[2] + m[3] + m[4])[0] - '0'
		if m[4] != "" && strings.Contains(text, "sys.argv[1:]") { // without the program's name
			i++
		}
		if i > 0 && int(i) < len(names) && names[i] == "" {
			names[i] = m[1]
		}
	}
	if text := awkProgram().ReplaceAllString(text, ""); p.isShellFile() && shellPositional().MatchString(text) && !shellArgumentScope().MatchString(text) {
		for _, m := range forwardedArgument().FindAllStringSubmatch(text, -1) {
			name, position := m[1]+m[2], m[3]
			if i := position[0] - '0'; names[i] == "" {
				names[i] = name
			}
		}
		p.hasUnnamedPositionals = names[1] == "" && !shellCaseAssignment().MatchString(text)
	}
	defaults := map[string]string{}
	for _, m := range positionalDefault().FindAllStringSubmatch(text, -1) {
		position, value := m[1], m[2]
		defaults[position] = value
	}
	for i, name := range names[1:] {
		if name == "" {
			break
		}
		p.addOption(name, Option{Name: name, IsPositional: true, Default: defaults[strconv.Itoa(i+1)]}, "")
	}
	return len(p.positionals) > 0
}
