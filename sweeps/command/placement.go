package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file decides where a line gets the parameters that it does not have yet. ${args} passes its parameters in one place, and all releases
// must expand it alike. So a parameter that belongs elsewhere gets a macro of its own, such as lr=${lr}.

// nowhere is the position of a parameter that only the user can place.
const nowhere = -1

var dottedKey = lazyregexp.New(`^[A-Za-z_][\w.]*$`)

// PlaceParameters returns a line with macros for the parameters that need their own, and the index of the macro for all others.
// seed is the name under which ${args} would pass seeds that are added later; empty if it would not. With an error, the line is the best guess.
func (p *Program) PlaceParameters(line []string, parameters []Replacement, seed string) (_ []string, macroIndex int, err error) {
	c := p.Target().parseWords(slices.Clone(line))
	parameters = slices.DeleteFunc(slices.Clone(parameters), func(r Replacement) bool { return !r.IsArgument || p.RejectsSeed(r.Parameter) })
	list := c.overrides
	if list != nil && list.isJoined() && slices.ContainsFunc(parameters, c.isKey) { // --opts=KEY=VALUE takes no more words
		return p.PlaceParameters(slices.Concat(c.head, c.words[:list.from], []string{list.flag}, list.values, c.words[list.to:]), parameters, seed)
	}

	// The macro goes where a later seed belongs, unless a parameter needs it elsewhere.
	macroPosition := c.defaultPosition()
	isSeedKey := seed != "" && !p.HasOption(seed) && c.macroWritesOverrides()
	if isSeedKey && list.flag == "" {
		macroPosition = list.to
	}
	alwaysHasKey, hasKeyInMacro := false, isSeedKey
	for _, r := range parameters {
		if position := c.positionOf(r); !c.canName(r) && position != nowhere {
			macroPosition = position
		}
		alwaysHasKey = alwaysHasKey || (c.isKey(r) && !r.IsConditional)
		hasKeyInMacro = hasKeyInMacro || (c.isKey(r) && !c.canName(r))
	}
	// Directly after the option for overrides, the macro puts options before that word, and keys after it. That needs a key in every trial.
	joinsList := hasKeyInMacro && alwaysHasKey && c.macroWritesOverrides() && list.flag != ""
	hasOnlyKeys := !slices.ContainsFunc(parameters, func(r Replacement) bool { return !c.isKey(r) })
	if joinsList {
		macroPosition = list.from + 1
		c.words[list.from] = list.option.Name
	}

	named := map[int][]Replacement{} // by position
	for _, r := range parameters {
		position := c.positionOf(r)
		fitsMacro := position == macroPosition
		switch {
		case joinsList && (c.isKey(r) || position == c.optionsEnd) && !c.isPositional(r):
		case position == nowhere, c.wouldMergeValues(r, position), !fitsMacro && !c.canName(r):
			err = cmp.Or(err, c.placementError(r, position))
		case !fitsMacro, c.canName(r) && c.prefersOwnMacro(r, hasOnlyKeys):
			named[position] = append(named[position], r)
		}
	}

	line = slices.Clone(c.head)
	for position := range len(c.words) + 1 {
		values, options := c.wordsWithMacros(named[position])
		line = append(line, values...)
		if position == macroPosition {
			macroIndex = len(line)
		}
		line = append(append(line, options...), c.words[position:min(position+1, len(c.words))]...)
	}
	return line, macroIndex, err
}

// placementError says what the user can do about a parameter that swath cannot add at a position.
func (c *Invocation) placementError(r Replacement, position int) error {
	hint := "write its macro where it belongs in the command, as in " + strings.Join(c.wordsWithMacro(r), " ")
	switch {
	case c.followsOpenOption(position) && (c.isKey(r) || c.isPositional(r)):
		hint = "the line's last option would take it for one more value, so move that option before another one"
	case r.LacksMacro, r.IsInGroup:
		hint = "list it under `parameters` by its full name, and without `when`"
	case c.isKey(r) && hasExample[[]any](r):
		hint = `write its lists as strings, as in "[1, 2]"`
	}
	return fmt.Errorf("swath cannot add the parameter %s so that %s gets it\nhint: %s", r.Parameter, c.Script.Name, hint)
}

// isKey reports whether a parameter is no option, and so may be a key of the script's config.
func (c *Invocation) isKey(r Replacement) bool { return !c.program.HasOption(r.Parameter) }

func (c *Invocation) isPositional(r Replacement) bool {
	o := c.program.option(r.Parameter)
	return o != nil && o.IsPositional
}

// defaultPosition returns where the options end. Hydra rejects overrides on both sides of its own options, so there it is where those end.
func (c *Invocation) defaultPosition() int {
	for _, a := range slices.Backward(c.arguments) {
		isOverride := a.key != "" || strings.HasPrefix(c.text(a), "~")
		if c.program.hydra.isMain && isOverride {
			return a.to
		}
	}
	return c.optionsEnd
}

// positionOf returns the position at which the script takes a parameter.
func (c *Invocation) positionOf(r Replacement) int {
	o, list := c.program.option(r.Parameter), c.overrides
	switch {
	case c.program.isWrapped && !c.canName(r):
	case c.isPositional(r):
		return c.positionOfPositional(o)
	case o != nil && o.precedesSubcommand && c.Subcommand != "" && !slices.Contains(o.subcommands, c.Subcommand):
		return c.subcommandIndex
	case !c.isKey(r) || list == nil:
	case c.canName(r), !c.isOverrideFormKnown(), list.flag == "" && c.macroWritesOverrides():
		return list.to
	case list.option.action == "": // a custom action may merge a second list
		return nowhere
	}
	return c.defaultPosition()
}

// positionOfPositional returns the position of a positional argument that the line lacks.
func (c *Invocation) positionOfPositional(o *Option) int {
	all := c.program.positionalsOf(c.Subcommand)
	index := slices.Index(all, o)
	if index < 1 || len(c.argumentsOf(all[0])) == 0 { // the macro passes them, from the first one on
		return c.optionsEnd
	}
	if previous := c.argumentsOf(all[index-1]); len(previous) > 0 {
		return previous[0].to
	}
	return nowhere
}

// wouldMergeValues reports whether a parameter's value would become another option's at a position, or the next word one of its own.
func (c *Invocation) wouldMergeValues(r Replacement, position int) bool {
	beginsList := c.isKey(r) && c.overrides == nil && c.program.takesPositionalKeys()
	if c.isPositional(r) || beginsList {
		return c.followsOpenOption(position)
	}
	o := c.program.option(r.Parameter)
	return o != nil && o.Arity == Many && o.valueCount == 0 && hasExample[[]any](r) && countValues(c.words[position:]) > 0
}

// takesPositionalKeys reports whether the script takes overrides without an option before them.
func (p *Program) takesPositionalKeys() bool {
	return p.overrideOption == nil && (p.style == stylePair || p.style == styleHydra || p.moduleTakesPairs)
}

// isOverrideFormKnown reports whether the source or the line shows how the line's list of overrides takes a key.
func (c *Invocation) isOverrideFormKnown() bool {
	list := c.overrides
	isOtherWord := func(word string) bool { return !strings.Contains(word, "=") || flagWord().MatchString(word) }
	hasAssignments := len(list.values) > 0 && !slices.ContainsFunc(list.values, isOtherWord)
	return hasAssignments || c.hasPairs(*list) || c.macroWritesOverrides()
}

// macroWritesOverrides reports whether ${args} writes keys in the form of the line's list of overrides.
func (c *Invocation) macroWritesOverrides() bool {
	p, list := c.program, c.overrides
	switch {
	case list == nil, p.isWrapped, c.hasPairs(*list) != (p.style == stylePair):
		return false
	case p.overrideOption != nil:
		return p.overrideOption.Name == list.option.Name
	}
	return list.flag == "" && (p.style == stylePair || p.style == styleHydra)
}

// prefersOwnMacro reports whether ${args} might spell a parameter wrongly, or order it wrongly among the others.
func (c *Invocation) prefersOwnMacro(r Replacement, hasOnlyKeys bool) bool {
	p := c.program
	if c.isPositional(r) {
		all := p.positionalsOf(c.Subcommand)
		return len(all) > 0 && len(c.argumentsOf(all[0])) > 0
	}
	hasList := c.overrides != nil || p.remainder != ""
	// ${args} puts pairs after the options, but sorts other keys among them.
	endsWithKeys := p.overrideOption == nil && (p.style == stylePair || (p.style == styleHydra && hasOnlyKeys))
	return p.isWrapped || ((hasList || p.moduleTakesPairs) && ((c.isKey(r) && !endsWithKeys) || r.IsNamed))
}

// canName reports whether a macro of its own passes all values of a parameter as the script takes them.
func (c *Invocation) canName(r Replacement) bool {
	p := c.program
	o := p.option(r.Parameter)
	if r.LacksMacro || r.IsInGroup || hasExample[map[string]any](r) {
		return false
	}
	if c.isKey(r) {
		isKnown := p.overrideOption != nil || p.takesPositionalKeys()
		if c.overrides != nil {
			isKnown = c.isOverrideFormKnown()
		}
		needsQuotes := func(v any) bool {
			return (p.style == styleHydra && hydraStyle.Format(v) != p.formatValue(v)) || (p.overrideOption != nil && p.formatOverride(v) != p.formatValue(v))
		}
		wouldSplitList := len(c.wordsWithMacro(r)) > 1 && hasExample[[]any](r)
		return isKnown && !wouldSplitList && !slices.ContainsFunc(r.Examples, needsQuotes)
	}
	if o == nil || o.IsPositional {
		return o != nil || slices.Contains(p.mentionedOptions, withUnderscores(r.Parameter))
	}
	task := &sweeps.Task{Command: append([]string{"script"}, c.wordsWithMacro(r)...)}
	return !slices.ContainsFunc(r.Examples, func(v any) bool {
		words, err := Line(task, sweeps.Params{r.Parameter: v}, Values{Program: p})
		return err != nil || !slices.Equal(words[1:], o.formatArguments(p, v))
	})
}

// wordsWithMacros returns the words for the parameters of one position: values that continue the previous word's list, and the others.
func (c *Invocation) wordsWithMacros(parameters []Replacement) (values, options []string) {
	var keys []any
	for _, r := range parameters {
		switch words := c.wordsWithMacro(r); {
		case c.isPositional(r), c.isKey(r) && c.overrides != nil:
			values = append(values, words...)
		case !c.isKey(r):
			options = append(options, words...)
		default:
			for _, word := range words {
				keys = append(keys, word)
			}
		}
	}
	if o := c.program.overrideOption; o != nil && keys != nil {
		return values, append(options, o.formatArguments(c.program, keys)...)
	}
	return values, append(options, c.program.formatWords(keys)...)
}

// wordsWithMacro returns the argument that passes a parameter by its own macro.
func (c *Invocation) wordsWithMacro(r Replacement) []string {
	p := c.program
	o := cmp.Or(p.option(r.Parameter), p.guessOption(r.Parameter))
	isPair := c.hasPairs(*cmp.Or(c.overrides, &argument{}))
	switch {
	case c.isKey(r) && isPair:
		return []string{r.Parameter, r.macro()}
	case c.isKey(r):
		return []string{r.Parameter + "=" + r.macro()}
	case o.IsPositional:
		return []string{r.macro()}
	case o.Switch != nil && hasExample[bool](r):
		return []string{switchMacro(r.Parameter, o.Switch["True"], o.Switch["False"])}
	case o.Arity == Many && hasExample[[]any](r):
		return []string{o.Name, r.macro()}
	}
	return o.formatArguments(p, r.macro())
}

// switchMacro returns the macro that stands for one word if a parameter is true, and otherwise for another. Each may be empty.
func switchMacro(name, on, off string) string {
	if off == "" {
		return "${" + name + ":+" + on + "}"
	}
	return "${" + name + "?" + on + ":" + off + "}"
}
