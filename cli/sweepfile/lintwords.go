package sweepfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// This file finds text that reaches the program as it is written, although the user expects it to be split or expanded.

var (
	// severalOptions matches an item such as "--mode=fit --epochs=3". A value that is quoted or begins with a dash is meant as one argument.
	severalOptions = lazyregexp.New(`^--?[A-Za-z][\w.-]*(?:[= ][^\s"'-][^\s"']*)?\s+--?([A-Za-z][\w.-]*)`)
	// reference matches ${lr}, and the escaped form $${lr}.
	reference = lazyregexp.New(`(\$+)\{([\w.-]+)\}`)
)

// lintJoinedOptions warns about items of the command that have several options.
func (f *File) lintJoinedOptions(task *sweeps.Task, program *command.Program) (all []lintWarning) {
	for i, item := range task.Command {
		m := severalOptions().FindStringSubmatch(item)
		if m == nil || i == 0 || command.IsShellScript(task.Command, i) || f.maySplitArguments(task) {
			continue
		}
		secondOption := m[1]
		// The item may be a value that the program passes on, as in --flags "-O2 -g".
		_, isOwn := program.OptionDefault(secondOption)
		followsOption := strings.HasPrefix(task.Command[i-1], "-") && !strings.Contains(task.Command[i-1], "=")
		if !isOwn && (followsOption || len(program.ParamsWithoutOption([]string{secondOption})) > 0) {
			continue
		}
		all = append(all, lintWarning{
			FileError: f.Spec.ErrorAt("command", "%q is passed as one argument", item),
			hint:      "write each argument as a separate item: " + strings.Join(strings.Fields(item), ", "),
		})
	}
	return all
}

// maySplitArguments reports whether a task's script is a shell wrapper that may split an argument into words, as an unquoted $1 does.
func (f *File) maySplitArguments(task *sweeps.Task) bool {
	name := command.MainScript(code.CommandWords(f.WorkDir, task)).Name
	text, _ := code.FileReaderIn(f.WorkDir)(name) // another check reports the error
	return command.IsShellFile(command.Source{Name: name, Text: text}) && !strings.Contains(string(text), `"$@"`)
}

// lintLiteralReferences warns about ${name} of a parameter in env and in values. Expanding it would change Hydra's own interpolations.
func (f *File) lintLiteralReferences(task *sweeps.Task, program *command.Program, values map[string][]any) (all []lintWarning) {
	referencedParam := func(text string) string {
		for _, m := range reference().FindAllStringSubmatch(text, -1) {
			dollars, name := m[1], m[2]
			group, _, _ := strings.Cut(name, ".")
			isParameter := values[name] != nil || values[group] != nil
			isMacro := name == "resume" || slices.Contains(command.MacroNames(), name)
			if dollars == "$" && isParameter && !isMacro {
				return name
			}
		}
		return ""
	}
	for _, variable := range slices.Sorted(maps.Keys(task.Env)) {
		if name := referencedParam(task.Env[variable]); name != "" {
			all = append(all, lintWarning{
				FileError: f.Spec.ErrorAt("env", "${%s} in env.%s is passed literally", name, variable),
				hint:      fmt.Sprintf("begin the command with [env, %q], or compute a parameter with expr", variable+"="+task.Env[variable]),
			})
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(values)) {
		name := referencedParam(fmt.Sprint(values[owner]))
		if name == "" || program.Interpolates(task.Command) || strings.Contains(f.Program().Text(), "OmegaConf") {
			continue
		}
		all = append(all, lintWarning{
			FileError: f.Spec.ErrorAt(owner, "${%s} in the value of %s is passed literally", name, owner),
			hint:      fmt.Sprintf(`compute the value with expr, as in {expr: '"run-" + string(%s)'}`, name),
		})
	}
	return all
}
