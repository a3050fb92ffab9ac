package command

import (
	"encoding/json"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file knows Makefiles and notebooks, whose parameters set variables.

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

// notebook reads which parameters reach a notebook. papermill sets them behind the cell with the tag parameters. Without
// such a cell they are set first, and the notebook may set them again.
func (p *Program) notebook(text []byte) *Program {
	p.style, p.deaf, p.variables, p.replace = cell, true, map[string]string{}, map[string]change{}
	var book struct {
		Cells []struct {
			Kind     string                  `json:"cell_type"`
			Metadata struct{ Tags []string } `json:"metadata"`
			Source   any                     `json:"source"` // a text, or its lines
		} `json:"cells"`
	}
	if json.Unmarshal(text, &book) != nil {
		p.deaf = false // papermill says what is wrong with it
		return p
	}
	tagged := false
	var source strings.Builder
	for _, c := range book.Cells {
		tagged = tagged || slices.Contains(c.Metadata.Tags, "parameters")
		if c.Kind != "code" {
			continue
		}
		if lines, is := c.Source.([]any); is {
			for _, line := range lines {
				source.WriteString(Python(line))
			}
		} else {
			source.WriteString(Python(c.Source))
		}
		source.WriteByte('\n')
	}
	for _, name := range word().FindAllString(source.String(), -1) {
		p.variables[strings.ToLower(name)] = name
	}
	if !tagged {
		for _, m := range assignment().FindAllStringSubmatch(source.String(), -1) {
			delete(p.variables, strings.ToLower(m[1]))
			p.replace[strings.ToLower(m[1])] = change{advice: "give the cell that sets " + m[1] + " the tag `parameters`"}
		}
	}
	return p
}

var assignment = lazyregexp.New(`(?m)^(\w+)[ \t]*=[^=]`)
