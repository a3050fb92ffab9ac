package command

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads the options of programs whose own help declares them, as docopt reads it:
//
//	Usage: train.py fit --data=<file> [options]
//
//	  --lr=<x>    learning rate
//	  --fast      skip the test

var (
	usageText = lazyregexp.New(`(?is)\busage:(.*?)(?:"""|'''|["'])`)
	// usageOption matches an option and the name of its value.
	usageOption   = lazyregexp.New(`(--?[A-Za-z][\w-]*)(?:[= ](<[^>]+>|[A-Z][A-Z_]*\b))?`)
	usageArgument = lazyregexp.New(`^(?:<([^>]+)>|([A-Z][A-Z_]+))$`)
)

// readDocoptUsage reads the options from a program's help. It reports whether the program does so itself.
func (p *Program) readDocoptUsage(source string) (usesDocopt bool) {
	if !strings.Contains(source, "docopt(") {
		return false
	}
	m := usageText().FindStringSubmatch(source)
	if m == nil {
		return true
	}
	usages, descriptions, _ := strings.Cut(strings.TrimSpace(m[1]), "\n\n")
	for line := range strings.Lines(descriptions) {
		text, _, _ := strings.Cut(strings.TrimSpace(line), "  ") // what follows describes it
		options := usageOption().FindAllStringSubmatch(text, -1)
		if !strings.HasPrefix(text, "-") || len(options) == 0 {
			continue
		}
		name := slices.MaxFunc(options, func(a, b []string) int { return countLeadingDashes(a[1]) - countLeadingDashes(b[1]) })[1]
		takes := slices.ContainsFunc(options, func(m []string) bool { return m[2] != "" })
		for _, m := range options {
			p.addOption(m[1], newOption(name, takes), "")
		}
	}
	for line := range strings.Lines(usages) {
		sub := ""
		for i, word := range strings.Fields(line) {
			switch m := usageArgument().FindStringSubmatch(word); {
			case i == 0 || strings.HasPrefix(word, "["): // the program's name, or an optional part
			case m != nil && len(p.positionals) < i:
				name := m[1] + m[2] // <file> or FILE
				p.addOption(name, Option{Name: name, IsPositional: true}, "")
			case sub == "" && literalWord().MatchString(word):
				sub = word
			}
		}
		for _, m := range usageOption().FindAllStringSubmatch(line, -1) {
			p.addOption(m[1], newOption(m[1], strings.Contains(m[0], "=")), sub) // a value behind a space is an argument of its own
		}
	}
	return true
}

var literalWord = lazyregexp.New(`^[a-z][\w-]*$`)
