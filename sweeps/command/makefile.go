package command

import (
	"cmp"
	"strings"

	"swath/internal/lazyregexp"
)

// A Makefile takes its parameters as variables: make LR=0.1.

var (
	// makeVariable matches a variable that is assigned (LR ?= 0.1), used ($(LR)) or tested (ifdef LR). Each form has a group for the name.
	makeVariable = lazyregexp.New(`(?m)^[ \t]*(?:export )?(\w+)[ \t]*[:?+]?=|\$[({](\w+)[)}]|^[ \t]*ifn?def[ \t]+(\w+)`)
	// makeInclude matches an include directive.
	makeInclude = lazyregexp.New(`(?m)^[ \t]*[-s]?include[ \t]`)
)

// readMakefile fills in the program from a Makefile, and returns it.
func (p *Program) readMakefile(text []byte) *Program {
	p.style = styleKeyValue
	// GNU make ignores a variable that no Makefile names. Included files are not read here, so they may name any variable.
	p.readsNoArguments = !makeInclude().Match(text)
	p.variables = map[string]string{}
	for _, match := range makeVariable().FindAllStringSubmatch(string(text), -1) {
		name := cmp.Or(match[1:]...)
		p.variables[strings.ToLower(name)] = name
	}
	p.readVariableDefaults(&source{text: string(text)})
	return p
}

// variableSpelling returns the name of a parameter as the program spells its variable, such as LR for lr.
func (p *Program) variableSpelling(name string) string {
	return cmp.Or(p.variables[strings.ToLower(name)], name)
}
