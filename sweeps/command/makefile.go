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
	// including matches an include directive.
	including = lazyregexp.New(`(?m)^[ \t]*[-s]?include[ \t]`)
)

// make fills in the program from a Makefile, and returns it.
func (p *Program) make(text []byte) *Program {
	p.style = key
	// GNU make ignores a variable that no Makefile names. Included files are not read here, so they may name any variable.
	p.deaf = !including().Match(text)
	p.variables = map[string]string{}
	for _, match := range makeVariable().FindAllStringSubmatch(string(text), -1) {
		name := cmp.Or(match[1:]...)
		p.variables[strings.ToLower(name)] = name
	}
	p.defaults(&source{text: string(text)})
	return p
}

// spelt returns the name of a parameter as the program spells its variable, such as LR for lr.
func (p *Program) spelt(name string) string {
	return cmp.Or(p.variables[strings.ToLower(name)], name)
}
