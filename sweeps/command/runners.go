package command

import (
	"strings"

	"swath/internal/lazyregexp"
)

// This file knows Makefiles, whose parameters set variables.

var makeVariable = lazyregexp.New(`(?m)^[ \t]*(?:export )?(\w+)[ \t]*[:?+]?=|\$[({](\w+)[)}]|^[ \t]*ifn?def[ \t]+(\w+)`)

// including matches the line by which a Makefile has another one read, whose name may depend on variables.
var including = lazyregexp.New(`(?m)^[ \t]*[-s]?include[ \t]`)

// make reads the variables of a Makefile. make ignores any other that it is given.
func (p *Program) make(text []byte) *Program {
	p.style, p.deaf, p.variables = key, !including().Match(text), map[string]string{}
	for _, m := range makeVariable().FindAllSubmatch(text, -1) {
		name := string(m[1]) + string(m[2]) + string(m[3])
		p.variables[strings.ToLower(name)] = name
	}
	p.defaults(&source{text: string(text)})
	return p
}

// spelt returns the name of a program's variable as the program writes it.
func (p *Program) spelt(name string) string {
	if variable := p.variables[strings.ToLower(name)]; variable != "" {
		return variable
	}
	return name
}
