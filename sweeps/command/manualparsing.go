package command

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads the arguments that a program takes apart itself.

var (
	getopts = lazyregexp.New(`\bgetopts\s+["']?:?([A-Za-z:]+)`)
	cases   = lazyregexp.New(`(?m)^\s*(?:-\w\s*\|\s*)?(--?[A-Za-z][\w-]*)(=\*)?\s*(?:\|\s*-\w\s*)?\)((?:[^;]|;[^;])*)`)
	// compared matches a program that compares its arguments with the name of an option; the value is the next argument.
	compared = lazyregexp.New(`(?:===?|\beq) *["'](--?[A-Za-z][\w-]*)["']`)
	position = lazyregexp.New(`(?m)^\s*([A-Za-z_]\w*)\s*(?:=|<-)[^\n=]*?(?:\bsys\.argv\[(\d)\]|\$\{?(\d)\b|(?:\bargs|\bargv|commandArgs\([^()]*\))\[\[?(\d)\])`)
	// passedOn matches an argument of a shell's script that becomes an option of another program: --lr $1 or lr=$1.
	passedOn = lazyregexp.New(`(?:--?([A-Za-z][\w.-]*)[= \t]+|\b([A-Za-z][\w.]*)=)["']?\$\{?(\d)\b`)
	// numbered matches an argument of a shell's script, and function what has arguments of its own.
	numbered = lazyregexp.New(`\$\{?[1-9]`)
	columns  = lazyregexp.New(`'[^'\n]*\{[^'\n]*'`) // of awk, as in '{print $1}'
	function = lazyregexp.New(`\(\)\s*\{|\bfunction\b|\bshift\b|\$[@*]|\$\{[@*]`)
	// numberDefault matches an argument of a shell's script that has a default: ${1:-0.1}.
	numberDefault = lazyregexp.New(`\$\{(\d):?[-=]["']?([^{}$"']+)["']?\}`)
	// unpacks matches code that takes the name off an argument, as in arg.split("=") and ${1#*=}.
	unpacks = lazyregexp.New(`["']=["']|["']--|\$\{\w+#`)
	literal = lazyregexp.New(`^--?[A-Za-z][\w-]*=?$`)
	// keyValue matches an option whose help says that it takes NAME=VALUE.
	keyValue = lazyregexp.New(`(--?[A-Za-z][\w-]*)[= ]?[^\w\n-]{0,3}(?:NAME|KEY|PARAM)=VAL`)
)

// compares reads the options with whose names a script compares its arguments itself.
func (p *Program) compares(text string) (reads bool) {
	for _, m := range compared().FindAllStringSubmatch(text, -1) {
		reads = true
		p.add(m[1], Option{Name: m[1], Switch: onOff(m[1], ""), separate: true}, "")
	}
	if p.python() {
		return reads
	}
	for _, m := range getopts().FindAllStringSubmatch(text, -1) {
		reads = true
		p.letters(m[1])
	}
	for _, m := range cases().FindAllStringSubmatch(text, -1) {
		reads = true
		o := option(m[1], m[2] != "" || strings.Contains(m[3], "$2"))
		o.separate = m[2] == ""
		p.add(m[1], o, "")
	}
	return reads
}

// letters adds options as getopt has them: l:v are -l with a value and -v without one.
func (p *Program) letters(all string) {
	for i, c := range all {
		if o := option("-"+string(c), strings.HasPrefix(all[i+1:], ":")); c != ':' {
			o.separate = true
			p.add(o.Name, o, "")
		}
	}
}

// contains reads the options of a compiled program that compares its arguments with texts such as -lr or --lr, which its file then has.
// Such a program mostly ignores what it does not know. Parsers of options, which keep their names without dashes, take the usual forms.
func (p *Program) contains(binary []byte) {
	if m := keyValue().FindSubmatch(binary); m != nil {
		p.sets = &Option{Name: string(m[1]), Values: Repeated}
		for _, m := range described().FindAllSubmatch(binary, -1) {
			p.known = append(p.known, underscored(strings.TrimLeft(string(m[1]), "-")))
		}
	}
	for len(binary) > 0 {
		text, rest, _ := bytes.Cut(binary, []byte{0})
		binary = rest
		if len(text) < 2 || text[0] != '-' || !literal().Match(text) {
			continue
		}
		name, equals := strings.CutSuffix(string(text), "=")
		p.add(name, Option{Name: name, Switch: onOff(name, ""), separate: !equals}, "")
	}
}

// byPosition reads the names of variables that are set from the arguments by their position. A program that expects
// --name=value takes it apart itself.
func (p *Program) byPosition(text string) (reads bool) {
	if unpacks().MatchString(text) {
		return false
	}
	var names [10]string
	for _, m := range position().FindAllStringSubmatch(text, -1) {
		i := (m[2] + m[3] + m[4])[0] - '0'
		if m[4] != "" && strings.Contains(text, "sys.argv[1:]") { // without the program's name
			i++
		}
		if i > 0 && int(i) < len(names) && names[i] == "" {
			names[i] = m[1]
		}
	}
	isShellScript := slices.ContainsFunc(p.runner, isShell)
	if text := columns().ReplaceAllString(text, ""); isShellScript && numbered().MatchString(text) && !function().MatchString(text) {
		for _, m := range passedOn().FindAllStringSubmatch(text, -1) {
			if i := m[3][0] - '0'; names[i] == "" {
				names[i] = m[1] + m[2]
			}
		}
		p.ordered = names[1] == ""
	}
	defaults := map[string]string{}
	for _, m := range numberDefault().FindAllStringSubmatch(text, -1) {
		defaults[m[1]] = m[2]
	}
	for i, name := range names[1:] {
		if name == "" {
			break
		}
		p.add(name, Option{Name: name, Place: true, Default: defaults[strconv.Itoa(i+1)]}, "")
	}
	return len(p.places) > 0
}
