package command

import (
	"slices"
	"strings"
)

// optionValues returns the words that a command gives to the program's options, by [Option.Name].
func (p *Program) optionValues(items []string) map[string][]string {
	values := map[string][]string{}
	remainingPositionals := p.positionals
	var current *Option // that takes the next word
	for _, word := range scriptArguments(items) {
		flag, value, isJoined := strings.Cut(word, "=")
		switch {
		case isArgsMacro(word):
			current = nil
		case strings.HasPrefix(word, "-"):
			current = p.optionForFlag(flag)
			if isJoined {
				values[current.Name] = append(values[current.Name], value)
			}
			if isJoined || current.Switch != nil || current.Arity == Counted {
				current = nil
			}
		case current != nil:
			values[current.Name] = append(values[current.Name], word)
			if current.Arity != Many {
				current = nil
			}
		case len(remainingPositionals) > 0 && !slices.Contains(p.subcommands, word):
			o := p.options[remainingPositionals[0]]
			values[o.Name] = append(values[o.Name], word)
			if o.Arity != Many {
				remainingPositionals = remainingPositionals[1:]
			}
		}
	}
	return values
}

// scriptArguments returns the words after the script. A launcher before it has options of its own, such as its --config_file.
func scriptArguments(items []string) []string {
	words := Words(items)
	for i, word := range slices.Backward(words) {
		isValue := i > 1 && strings.HasPrefix(words[i-1], "--") && slices.ContainsFunc(words[:i], isProgram)
		if isProgram(word) && !isValue {
			return words[i+1:]
		}
	}
	if i := slices.Index(words, "-m"); i >= 0 && i+1 < len(words) {
		return words[i+2:]
	}
	return nil
}

func isProgram(word string) bool {
	return word == "${program}" || (IsSourceFile(word, nil) && !strings.HasPrefix(word, "-"))
}

// optionForFlag returns the option that a flag names or, as argparse allows, abbreviates. An unknown one has no name.
func (p *Program) optionForFlag(word string) *Option {
	if o := p.option(strings.TrimLeft(word, "-")); o != nil {
		return o
	}
	for _, d := range p.Declarations() {
		if len(word) > 2 && strings.HasPrefix(d.Name, word) {
			return d.Option
		}
	}
	return &Option{}
}
