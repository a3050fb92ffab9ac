package command

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"swath/sweeps"
)

// A trial's record has its command with macros in place of its values, such as train.py --lr ${lr}, so that trials share one string.
// The command line can be rebuilt from it on a machine that does not have the program's source.

// RecordedTemplate returns the command to record for a trial. It is that of [ExpandMachineMacros], but ${args} is replaced by a macro for each parameter
// if only the program's source shows how it expands.
func RecordedTemplate(task *sweeps.Task, p sweeps.Params, v Values) (command []string) {
	program := v.program()
	names := slices.Sorted(maps.Keys(p))
	common := ExpandMachineMacros(task, v)
	standardArgs := (&Program{}).expandArgs(nil, p, names)
	hasOwnSyntax := !slices.Equal(program.expandArgs(common, p, names), standardArgs)
	// Such a value may be the copy of a config file, which has the other parameters.
	namesArtifact := slices.ContainsFunc(names, func(name string) bool { return isArtifactPath(p[name]) })
	if !hasOwnSyntax && !namesArtifact {
		return common
	}
	for _, item := range common {
		switch item {
		case "${args}":
			command = program.appendArgs(command, program.argsWithMacros(common, p, names))
		case "${args_rest}":
			command = program.appendArgs(command, program.argsWithMacros(common, p, UnreferencedParams(common, p)))
		default:
			command = append(command, item)
		}
	}
	return command
}

// ExpandRecorded returns the command line that a recorded command stands for in a trial with these parameters, when it starts from the beginning.
func ExpandRecorded(recorded []string, p sweeps.Params, v Values) ([]string, error) {
	isParameter := func(name string) bool { _, has := p.Get(name); return has }
	v.LookupEnv = KeepEnvVar
	task, given := v.ResolveResume(&sweeps.Task{Command: TaskCommand(recorded, isParameter)}, p, NoCheckpoint)
	return Line(task, v.Names.ExpandParams(given), v)
}

// CorrectTemplate returns a command that [ExpandRecorded] turns into the actual command line. Macros cannot express every form in which a program takes
// a value, so the words that the template gets wrong are recorded literally. The other macros stay, so that most trials share one record.
func CorrectTemplate(template, actual []string, p sweeps.Params, v Values) []string {
	expandsToActual := func(command []string) bool {
		line, err := ExpandRecorded(command, p, v)
		return err == nil && slices.Equal(line, actual)
	}
	if expandsToActual(template) {
		return template
	}
	literal := slices.Clone(actual)
	for i, word := range literal {
		if _, isMacro := MacroName(word); isMacro && word != v.ParamsFile {
			literal[i] = "$" + word // escapes it
		}
	}
	var mixed []string
	for i := 0; i < len(actual); {
		item, length := itemForPrefix(template, actual[i:], p, v)
		if length == 0 {
			item, length = literal[i], 1
		}
		mixed = append(mixed, item)
		i += length
	}
	if expandsToActual(mixed) {
		return mixed
	}
	return literal
}

// itemForPrefix returns the first item of a template that expands to a prefix of words, and the length of that prefix; 0 if none does.
func itemForPrefix(template, words []string, p sweeps.Params, v Values) (item string, length int) {
	for _, item := range template {
		prefix, _ := ExpandRecorded([]string{item}, p, v) // an item that fails gives no words
		if len(prefix) > 0 && hasPrefixWords(words, prefix) {
			return item, len(prefix)
		}
	}
	return "", 0
}

func hasPrefixWords(words, prefix []string) bool {
	return len(prefix) <= len(words) && slices.Equal(words[:len(prefix)], prefix)
}

// ParamEnvMacros is [Values.ParamEnvVars] with macros in place of the values.
func (v Values) ParamEnvMacros(items []string, p sweeps.Params) []string {
	macros := sweeps.Params{}
	for name := range p {
		macros[name] = "${" + name + "}"
	}
	return v.ParamEnvVars(items, macros)
}

// argsWithMacros returns the words of ${args} with a macro for each value. common has the words before them.
func (p *Program) argsWithMacros(common []string, params sweeps.Params, names []string) []string {
	placeholders := sweeps.Params{}
	for name, v := range params {
		placeholders[name] = macroForValue(name, v)
	}
	words := p.expandArgs(common, placeholders, names)
	for i, word := range words {
		words[i] = strings.NewReplacer("'${", "${", "}'", "}").Replace(word) // removes the quotes that were added for Hydra
	}
	sub := cmp.Or(p.Parse(common).Subcommand, p.SubcommandFor(names))
	for _, name := range names {
		if _, isBool := params[name].(bool); isBool {
			words = p.withSwitchMacro(words, name, sub)
		}
	}
	return words
}

// withSwitchMacro corrects the words of a Boolean parameter whose option takes no value. --gpu=${gpu} becomes ${gpu:+--gpu}, or
// ${gpu?--gpu:--cpu} if there is an option for false.
func (p *Program) withSwitchMacro(words []string, name, subcommand string) []string {
	wordsFor := func(value any) []string {
		return p.formatArguments(sweeps.Params{name: value}, []string{name}, subcommand)
	}
	on, off := wordsFor(true), wordsFor(false)
	takesValue := len(on) > 0 && len(off) > 0 && strings.Contains(on[0], p.formatValue(true)) && strings.Contains(off[0], p.formatValue(false))
	if takesValue {
		return words
	}
	macro := switchMacro(name, strings.Join(on, " "), strings.Join(off[:min(len(off), 1)], ""))
	withValue := wordsFor("${" + name + "}")
	for i := range words {
		if hasPrefixWords(words[i:], withValue) {
			return slices.Replace(words, i, i+len(withValue), macro)
		}
	}
	return words
}

// isArtifactPath reports whether a value is a file among the trial's artifacts, or their directory.
func isArtifactPath(v any) bool {
	text, is := v.(string)
	return is && strings.HasPrefix(text+"/", "${artifacts}/")
}

// macroForValue returns the macro for a parameter's value, in the shape of the value.
func macroForValue(name string, v any) any {
	switch v := v.(type) {
	case string:
		if isArtifactPath(v) { // says more than the name
			return v
		}
	case []any:
		return []any{"${" + name + "}"}
	case map[string]any:
		group := map[string]any{}
		for key, inner := range v {
			group[key] = macroForValue(name+"."+key, inner)
		}
		return group
	}
	return "${" + name + "}"
}
