package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
)

// This file replaces the values in the line that the user runs by hand with the sweep's parameters.

// Replacement describes a parameter that a command line must pass, in place of its own value if it has one.
type Replacement struct {
	Parameter     string
	ConfigKeys    []string // the full keys that it sets in config files, which the line would override
	Examples      []any    // some of its values
	IsNamed       bool     // the command has a macro of it, so ${args_rest} leaves it out
	IsConditional bool     // some trials lack it
	LacksMacro    bool     // it is conditional, the baseline omits it, or it is a seed that swath adds
	IsInGroup     bool     // ${args_rest} passes its group, even if the command has its macro
	IsArgument    bool     // ${args} would pass it
}

func (r Replacement) macro() string { return "${" + r.Parameter + "}" }

func hasExample[T any](r Replacement) bool {
	return slices.ContainsFunc(r.Examples, func(v any) bool { _, is := v.(T); return is })
}

// Target returns the program whose declarations describe the arguments of a line: that behind a wrapper, or else p itself.
func (p *Program) Target() *Program { return cmp.Or(p.wrappedProgram, p) }

// ReplaceArguments returns a line without the values that parameters replace. Most arguments are removed, so that ${args}
// passes the parameter. One that ${args} might spell or place differently stays, with the parameter's macro as its value.
// With an error, the line is the best guess.
func (p *Program) ReplaceArguments(line []string, replacements []Replacement) (_ []string, err error) {
	c := p.Target().parseWords(line)
	replaced := slices.Collect(slices.Chunk(c.words, 1)) // what each word becomes
	for _, r := range replacements {
		for _, a := range c.argumentsFor(append(r.ConfigKeys, r.Parameter)...) {
			if NamesParam(a.values, r.Parameter) {
				continue // the user has placed the parameter
			}
			isForwardedSeed := r.Parameter == sweeps.SeedParam && a.flag != "" && a.from > c.optionsEnd && c.overrides != nil && p.HasOption(r.Parameter)
			prefersItsPlace := r.IsNamed || (isForwardedSeed && a.option == nil) || (c.needsItsPlace(a, r) && !r.LacksMacro)
			needsMoreWords := a.isJoined() && a.option != nil && a.option.Arity == Many && hasExample[[]any](r) && !r.IsNamed
			switch {
			case c.hasUnknownExtent(a, r):
				err = cmp.Or(err, c.replacementError(a, r))
			case prefersItsPlace && len(a.values) == 1 && c.program.sets(a, r.Parameter) && !needsMoreWords:
				replaced[a.to-1] = []string{strings.TrimSuffix(c.words[a.to-1], a.values[0]) + r.macro()}
			case prefersItsPlace && a.option != nil && a.option.IsPositional:
				clear(replaced[a.from:a.to])
				replaced[a.from] = []string{r.macro()}
			case strings.HasPrefix(a.key, "+"): // it adds the key to Hydra's config, and ${args} then overrides it
			default:
				clear(replaced[a.from:a.to])
				if a.isFireValue() && r.IsConditional {
					err = cmp.Or(err, c.replacementError(a, r))
				}
			}
		}
	}
	for _, r := range replacements {
		for _, a := range c.argumentsFor(r.Parameter) {
			if replaced[a.from] == nil && c.endsOtherValues(a, replaced) {
				err = cmp.Or(err, c.replacementError(a, r))
			}
		}
	}
	return slices.Concat(c.head, slices.Concat(replaced...)), err
}

// hasUnknownExtent reports whether it is unknown which words belong to an option, or whether it has no single value to replace
// although ${args_rest} would not pass it.
func (c *Invocation) hasUnknownExtent(a argument, r Replacement) bool {
	p := c.program
	hasOneValue := len(a.values) == 1 && (!hasExample[bool](r) || booleanWord().MatchString(a.values[0]))
	isKnownSwitch := len(a.values) == 0 && (p.guessOption(r.Parameter).Switch != nil || p.option(r.Parameter).hasKnownValues())
	isRemovable := (a.option.hasKnownValues() || isKnownSwitch) && !r.IsNamed
	return p.isBundle(a) || !(a.flag == "" || a.isJoined() || hasOneValue || isRemovable)
}

// replacementError shows how the user must write an argument with a parameter's macro.
func (c *Invocation) replacementError(a argument, r Replacement) error {
	form := strings.TrimSpace(a.flag + " " + r.macro())
	switch {
	case !hasExample[bool](r) && !c.program.isBundle(a):
	case c.program.option(r.Parameter).hasKnownValues():
		form = strings.Join(c.wordsWithMacro(r), " ")
	case withUnderscores(strings.TrimLeft(a.flag, "-")) == withUnderscores(r.Parameter):
		form = switchMacro(r.Parameter, a.flag, "")
	default:
		form = switchMacro(r.Parameter, "", a.flag)
	}
	return fmt.Errorf("swath cannot tell how the parameter %s replaces %s\nhint: write its macro in the command, as in %s", r.Parameter, c.text(a), form)
}

// needsItsPlace reports whether ${args} might not pass an argument in a form that the program takes.
func (c *Invocation) needsItsPlace(a argument, r Replacement) bool {
	p := c.program
	if a.key != "" {
		takesOverrides := p.style == styleHydra || p.style == styleKeyValue
		isLeftToMacro := c.macroWritesOverrides() && !c.canName(r)
		return !(takesOverrides || isLeftToMacro) || strings.HasPrefix(a.key, "+")
	}
	if a.isFireValue() {
		return false
	}
	isSpellingUnknown := !a.option.hasKnownValues() || p.isWrapped
	orderMatters := a.from < c.subcommandIndex || p.takesRemainder || c.endsOtherValues(a, nil)
	return isSpellingUnknown || a.option.IsPositional || (orderMatters && c.canName(r)) || (a.from < c.subcommandIndex && !a.option.precedesSubcommand)
}

// endsOtherValues reports whether only an argument keeps the previous option from taking the next word. replaced, which may be nil, has no
// words for the arguments that are already removed.
func (c *Invocation) endsOtherValues(a argument, replaced [][]string) bool {
	for replaced != nil && a.from > 0 && replaced[a.from-1] == nil {
		a.from--
	}
	for a.to < len(replaced) && replaced[a.to] == nil {
		a.to++
	}
	return a.flag != "" && c.followsOpenOption(a.from) && countValues(c.words[a.to:]) > 0
}

// followsOpenOption reports whether the previous option would take a word at this position for its value.
func (c *Invocation) followsOpenOption(position int) bool {
	return slices.ContainsFunc(c.arguments, func(a argument) bool { return a.to == position && a.takesNextWord() })
}
