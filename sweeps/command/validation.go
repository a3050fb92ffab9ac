package command

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/pyformat"
)

// This file finds parameters and values that a program will refuse, as far as its source tells.

// ParamsWithoutOption returns the parameters for which the program has no option, if its source shows all options. Parsers of Python also take the
// beginning of a name.
func (p *Program) ParamsWithoutOption(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		if !p.showsAllOptions() || p.isIncomplete || name == sweeps.SeedParam || slices.Contains(p.mentionedOptions, withUnderscores(name)) {
			return true
		}
		for option := range p.options {
			if strings.HasPrefix(option, withUnderscores(name)) {
				return true
			}
		}
		return false
	})
}

// IsIncomplete reports whether the program may have options that its source does not show.
func (p *Program) IsIncomplete() bool {
	return p.isIncomplete || p.isInstalled || p.trainSubcommand != ""
}

// IsFullyKnown reports whether the source shows all ways in which the program takes parameters.
func (p *Program) IsFullyKnown() bool {
	if p.closedWrapper != nil {
		return p.closedWrapper.isCertain
	}
	return !p.IsIncomplete() && (p.showsAllOptions() || p.readsNoArguments || p.ignoresUnknown)
}

// ReadsNoArguments reports whether the source never looks at the command line.
func (p *Program) ReadsNoArguments() bool { return p.readsNoArguments }

// MayHandOverArguments reports whether an installed package may read the arguments that the source ignores. A wrapper may keep them from it.
func (p *Program) MayHandOverArguments() bool { return p.mayImportParser && p.closedWrapper == nil }

// showsAllOptions reports whether the program takes only the options that its source shows.
func (p *Program) showsAllOptions() bool {
	return p.overrideOption == nil && (p.rejectsUnknown || (p.style == styleDashed && len(p.options) > 0))
}

// withoutRejected returns the parameters without the inputs of expressions for which the program has no option.
func (p *Program) withoutRejected(params sweeps.Params, inputs []string) sweeps.Params {
	if len(inputs) == 0 || !p.showsAllOptions() {
		return params
	}
	passed := maps.Clone(params)
	for _, name := range inputs {
		if p.option(name) == nil && !slices.Contains(p.mentionedOptions, withUnderscores(name)) && !p.isOptionAbbreviation(name, params) {
			delete(passed, name)
		}
	}
	return passed
}

// isOptionAbbreviation reports whether a name is the beginning of exactly one option, which no parameter sets.
func (p *Program) isOptionAbbreviation(name string, params sweeps.Params) bool {
	matches := map[string]bool{}
	for _, o := range p.options {
		if strings.HasPrefix(o.Name, "--"+name) {
			matches[o.Name] = true
		}
	}
	for other := range params {
		if o := p.option(other); o != nil && matches[o.Name] {
			return false
		}
	}
	return len(matches) == 1
}

// MissingRequiredOptions returns the options without which the program does not run, if neither the parameters nor the words of the command give them.
func (c *Invocation) MissingRequiredOptions(names []string) (needed []string) {
	p := c.program
	if p.isIncomplete || p.wrapper != nil || p.isShellFile() { // a wrapper may give them
		return nil
	}
	sub := cmp.Or(c.Subcommand, p.SubcommandFor(names))
	given := map[string]bool{} // by the names of options: an option has several names
	for _, name := range names {
		if o := p.option(name); o != nil {
			given[o.Name] = true
		}
	}
	for _, d := range p.Declarations() {
		isGiven := given[d.Name] || len(c.argumentsOf(d.Option)) > 0
		if p.rejectsUnknown && d.Required && !d.IsPositional && !isGiven && (d.subcommands == nil || slices.Contains(d.subcommands, sub)) {
			needed = append(needed, d.Parameter)
		}
	}
	return needed
}

// NearestOption returns the parameter of the option that a name most likely means; empty if no option is similar.
func (p *Program) NearestOption(name string) (best string) {
	bestScore := 0
	for _, o := range p.Declarations() {
		if score := nameSimilarity(withUnderscores(strings.TrimLeft(name, "-")), o.Parameter); score > bestScore {
			best, bestScore = o.Parameter, score
		}
	}
	return best
}

// UnknownOptionHint says which option a name most likely means, or lists the options. It follows "the program has no option x: ".
func (p *Program) UnknownOptionHint(name string) string {
	var all []string
	for _, o := range p.Declarations() {
		all = append(all, o.Parameter)
	}
	name = strings.TrimLeft(name, "-")
	switch best := p.NearestOption(name); {
	case best != "":
		return "write " + best
	case p.constantChanges[strings.ToLower(name)].advice != "":
		return p.HintToAddOptions([]string{name})
	case p.remainder != "":
		return fmt.Sprintf("if it belongs in %s, write its macro there, as in %[2]s=${%[2]s}", p.remainder, name)
	case len(all) > 10:
		all = append(all[:10], "…")
	}
	return "it has " + strings.Join(all, ", ")
}

// nameSimilarity says how likely two names mean the same: they are equal, or one has the first letters of the other's words, as lr and learning_rate, or both
// have a word in common, or they differ in a few letters. It is 0 if they are unlike.
func nameSimilarity(a, b string) int {
	x, y := strings.Split(strings.ToLower(a), "_"), strings.Split(strings.ToLower(b), "_")
	if a == b || isAcronym(x, y) || isAcronym(y, x) {
		return 1000
	}
	common := 0
	for _, word := range x {
		if len(word) > 2 && slices.Contains(y, word) {
			common += len(word)
		}
	}
	if common == 0 && suggest.Closest(a, []string{b}) != "" {
		return 1
	}
	return common
}

// isAcronym reports whether short is one word that consists of the initials of several words.
func isAcronym(short, words []string) bool {
	return len(short) == 1 && len(words) > 1 && initials(words) == short[0]
}

func initials(words []string) string {
	var b strings.Builder
	for _, word := range words {
		first, _ := utf8.DecodeRuneInString(word)
		b.WriteRune(first)
	}
	return b.String()
}

// takesIntegers reports whether the option takes integers only.
func (o *Option) takesIntegers() bool {
	types := identifier().FindAllString(o.Type, -1)
	return (slices.Contains(types, "int") || slices.Contains(types, "integer")) && !slices.Contains(types, "float")
}

// ExpectedIfInvalid says what the program takes instead of a value that it refuses. It is empty if the program takes the value, or nothing tells.
func (p *Program) ExpectedIfInvalid(name string, v any) string {
	o := p.option(name)
	if o == nil || o.Switch != nil || o.isAmbiguous {
		return ""
	}
	if list, is := v.([]any); is && (p.TakesList(name) || o.flags == nil || o.action != "") {
		for _, v := range list {
			if why := p.ExpectedIfInvalid(name, v); why != "" {
				return why
			}
		}
		return ""
	}
	text := p.formatValue(o.coerceValue(v))
	parsed, err := strconv.ParseFloat(text, 64)
	number, isFloat := v.(float64)
	hasFraction := isFloat && number != math.Trunc(number)
	choices := stringLiterals(o.Choices)
	switch {
	case (o.Type == "int" || o.Type == "integer") && (err != nil || hasFraction):
		return "integers"
	case o.Type == "float" && err != nil && !slices.Contains([]string{"inf", "-inf", "nan"}, text):
		return "numbers"
	case numberList().MatchString(o.Choices) && (o.Type == "int" || o.Type == "float"):
		listed := strings.FieldsFunc(o.Choices, func(r rune) bool { return strings.ContainsRune("[](){}, ", r) })
		if !slices.ContainsFunc(listed, func(choice string) bool { return !p.isOtherValue(choice, parsed) }) {
			return strings.Join(listed, ", ")
		}
	case o.Type != "" && o.Type != "str": // the choices apply to the converted value
	case len(choices) > 0 && hasOnlyStrings(o.Choices) && !slices.Contains(choices, text):
		return strings.Join(choices, ", ")
	}
	return ""
}

var numberList = lazyregexp.New(`^[[({][-\d.e, ]+[])}]$`)

// hasOnlyStrings reports whether a list in the source has nothing but texts, so that they are all of its values.
func hasOnlyStrings(list string) bool {
	return strings.Trim(pyformat.StringLiteral().ReplaceAllString(list, ""), "[](){}, \t\r\n") == ""
}
