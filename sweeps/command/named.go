package command

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"swath/sweeps"
)

// Named returns the command that all trials on a machine share, as [Common] does, for whoever shows the command lines
// of trials without the program. If the program takes its parameters in forms of its own, ${args} is replaced by the
// parameters' macros in these forms.
func Named(task *sweeps.Task, p sweeps.Params, v Values) (command []string) {
	names := slices.Sorted(maps.Keys(p))
	common := Common(task, v)
	own := !slices.Equal(v.program().args(common, p, names), (&Program{}).args(nil, p, names)) ||
		slices.ContainsFunc(names, func(name string) bool { return artifact(p[name]) }) // perhaps a file with other parameters
	for _, item := range common {
		switch {
		case own && item == "${args}":
			command = v.program().follow(command, v.program().forms(common, p, names))
		case own && item == "${args_rest}":
			command = v.program().follow(command, v.program().forms(common, p, Rest(common, p)))
		default:
			command = append(command, item)
		}
	}
	return command
}

// Expand returns the command line that a recorded command stands for in a trial with these parameters, when it starts from the beginning.
func Expand(recorded []string, p sweeps.Params, v Values) ([]string, error) {
	isParameter := func(name string) bool { _, has := p.Get(name); return has }
	v.LookupEnv = KeepEnvVar
	task, given := v.Resume(&sweeps.Task{Command: Items(recorded, isParameter)}, p, NoCheckpoint)
	return Line(task, v.Names.Params(given), v)
}

// Exact returns a command that [Expand] turns into ran. Macros cannot express every form in which a program takes a value, so the
// words that named gets wrong are recorded as they ran. The other macros stay, so that most trials share one record.
func Exact(named, ran []string, p sweeps.Params, v Values) []string {
	gives := func(command []string) bool {
		line, err := Expand(command, p, v)
		return err == nil && slices.Equal(line, ran)
	}
	if gives(named) {
		return named
	}
	literal := slices.Clone(ran)
	for i, word := range literal {
		if _, is := Macro(word); is && word != v.ParamsFile {
			literal[i] = "$" + word
		}
	}
	var mixed []string
	for i := 0; i < len(ran); {
		item, n := literal[i], 1
		for _, candidate := range named {
			words, _ := Expand([]string{candidate}, p, v) // an item that fails gives no words
			if len(words) > 0 && len(words) <= len(ran)-i && slices.Equal(words, ran[i:i+len(words)]) {
				item, n = candidate, len(words)
				break
			}
		}
		mixed, i = append(mixed, item), i+n
	}
	if gives(mixed) {
		return mixed
	}
	return literal
}

// VariableMacros is [Values.Variables] with macros in place of the values.
func (v Values) VariableMacros(items []string, p sweeps.Params) []string {
	macros := sweeps.Params{}
	for name := range p {
		macros[name] = "${" + name + "}"
	}
	return v.Variables(items, macros)
}

// forms returns the words of args with macros for the values. common has the words before them.
func (p *Program) forms(common []string, params sweeps.Params, names []string) []string {
	symbols := sweeps.Params{}
	for name, v := range params {
		symbols[name] = symbol(name, v)
	}
	words := p.args(common, symbols, names)
	for i, word := range words {
		words[i] = strings.NewReplacer("'${", "${", "}'", "}").Replace(word) // Hydra's quotes
	}
	sub := cmp.Or(p.Names(common), p.Subcommand(names))
	for _, name := range names { // the form of a flag shows only if it is given
		if _, isBool := params[name].(bool); !isBool {
			continue
		}
		pass := func(v any) []string { return p.pass(sweeps.Params{name: v}, []string{name}, sub) }
		shape := pass(symbols[name])
		on := pass(true)
		off := pass(false)
		isFlag := len(on) == 0 || len(off) == 0 || !strings.Contains(on[0], p.print(true)) || !strings.Contains(off[0], p.print(false))
		for i := range words {
			if isFlag && i+len(shape) <= len(words) && slices.Equal(words[i:i+len(shape)], shape) {
				flag := "${" + name + ":+" + strings.Join(on, " ") + "}"
				if len(off) > 0 {
					flag = "${" + name + "?" + strings.Join(on, " ") + ":" + off[0] + "}"
				}
				words = slices.Replace(words, i, i+len(shape), flag)
				break
			}
		}
	}
	return words
}

// artifact reports whether a value is a file among the trial's artifacts, or their directory.
func artifact(v any) bool {
	text, is := v.(string)
	return is && strings.HasPrefix(text+"/", "${artifacts}/")
}

// symbol returns the macro for a parameter's value, in the shape of the value.
func symbol(name string, v any) any {
	switch v := v.(type) {
	case string:
		if artifact(v) { // says more than the name
			return v
		}
	case []any:
		return []any{"${" + name + "}"}
	case map[string]any:
		group := map[string]any{}
		for key, inner := range v {
			group[key] = symbol(name+"."+key, inner)
		}
		return group
	}
	return "${" + name + "}"
}
