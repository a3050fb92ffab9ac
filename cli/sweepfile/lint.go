package sweepfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/trainer/builtin"
	"swath/worker/code"
)

// This file finds mistakes that show only if the sweep file is compared with the program that it runs. Most are warnings, because the source of a
// program does not tell all; mistakes.go has the exceptions.

// lintWarning is a warning about a sweep file. It is severe if trials would fail, or be identical.
type lintWarning struct {
	*spec.FileError
	isSevere  bool
	isMistake bool   // the source proves it
	hint      string // the fix, if the message does not have it
}

// withHint returns the warning with its hint on a line of its own.
func (w lintWarning) withHint() *spec.FileError {
	full := *w.FileError
	if w.hint != "" {
		full.Message += "\nhint: " + w.hint
	}
	return &full
}

// maxLintedTrials is how many trials are compared with the program's options.
const maxLintedTrials = 20

// lintParameters compares the parameters with what the program takes.
// A parameter that does not reach the program usually ends the checks, because later warnings would have the same cause.
// assigned are the names of --set, which must reach the program although they do not vary.
func (f *File) lintParameters(assigned ...string) (warnings []lintWarning) {
	task := f.Spec.Task()
	if task.Trainer != "" {
		return nil
	}
	values := map[string][]any{} // of the parameters in some trials
	params := sweeps.Params{}    // of all of them, because some may lack one
	for _, p := range f.firstPlanned(maxLintedTrials) {
		for name, v := range f.withSeedName(p.Params) {
			params[name] = v
			values[name] = append(values[name], v)
		}
	}
	names := slices.Sorted(maps.Keys(values))
	program := f.script()
	invocation := program.Parse(task.Command)
	programName := cmp.Or(f.Spec.Program, "the program")
	warn := func(severe bool, name, format string, args ...any) {
		warnings = append(warnings, lintWarning{FileError: f.Spec.ErrorAt(name, format, args...), isSevere: severe})
	}

	markAsMistakeIf := func(isProven bool) { warnings[len(warnings)-1].isMistake = isProven }

	warnings = append(f.lintJoinedOptions(task, program), f.lintLiteralReferences(task, program, values)...)
	if program.IsHydraMultirun(task, code.ScriptPath(task), params, code.FileReaderIn(f.WorkDir)) {
		warn(true, "parameters", "%s", sweeps.BreakMessageIntoLines(command.MultirunWarning))
	}

	// Each parameter must reach the program, in a config file or through the command.
	delivery, err := f.planDelivery(params)
	err = cmp.Or(f.deliveryError(), err)
	if err != nil {
		warn(errors.Is(err, sweeps.ErrInvalid) || len(task.Settings) > 0, "command", "%s", console.ErrorLine(err))
		return warnings
	}
	mustArrive := slices.DeleteFunc(slices.Clone(delivery.NotInFiles), func(name string) bool { return slices.Contains(task.Inputs, name) })
	settingsHint := func(names ...string) string { return code.SettingsHint(f.WorkDir, task, params, names) }
	if unknown := f.lintUnknownParameters(program, params, mustArrive); unknown != nil {
		return append(warnings, unknown...)
	}
	if problem := delivery.DescribeMisplacedParam(f.WorkDir, task); problem != "" {
		warn(true, "command", "%s", sweeps.BreakMessageIntoLines(problem))
	}
	if f.Spec.Settle != nil && f.DescribeMisplacedParam(sweeps.SeedParam) != "" {
		warn(true, "settle", "%s", f.DescribeMisplacedParam(sweeps.SeedParam))
	}
	if unread, advice := invocation.UnreadParams(mustArrive); unread != nil && command.PassesParamsAsArguments(task) {
		warn(f.variesAny(unread), unread[0], "%s seems not to read %s\nhint: %s", programName, strings.Join(unread, ", "), cmp.Or(settingsHint(unread...), advice))
		markAsMistakeIf(slices.ContainsFunc(unread, f.isVariedInVain))
		return warnings
	}
	if unpassed, advice := f.unpassedParameters(task, params, delivery.NotInFiles, assigned); unpassed != nil {
		effect := "--set does not reach the script"
		if f.variesAny(unpassed) {
			effect = "trials differ only by chance"
		}
		warn(true, unpassed[0], "the command passes %s to no program, so %s\nhint: %s", strings.Join(unpassed, ", "), effect, cmp.Or(settingsHint(unpassed...), advice))
		markAsMistakeIf(program.IsFullyKnown() && slices.ContainsFunc(unpassed, f.mustReachScript))
		return warnings
	}
	if file := command.CopiedConfig(task.Command, params); file.Path != "" {
		for _, name := range delivery.UndeliveredParams(task) {
			warn(true, name, "%s has no key %s", file.Path, name)
		}
		return warnings
	}

	// The parameters must match the program's options.
	lacking := parametersWithoutOption(program, task, params, mustArrive)
	for _, name := range lacking {
		warn(true, name, "%s has no option for %s\nhint: %s", programName, name, cmp.Or(settingsHint(name), program.UnknownOptionHint(name)))
		markAsMistakeIf(f.isVariedInVain(name))
	}
	if needed := invocation.MissingRequiredOptions(names); needed != nil && command.PassesAllParams(task) {
		warn(true, "parameters", "%s does not run without %s\nhint: add it to `parameters`", programName, strings.Join(needed, ", "))
	}

	// Each option must accept its values. Only the first bad value is reported.
	for _, name := range names {
		for _, v := range values[name] {
			isNamed := slices.ContainsFunc(task.Command, func(item string) bool { return strings.Contains(item, "${"+name+"}") })
			if v == nil && program.OmitsNull(name) && !isNamed {
				continue
			}
			if takes := program.ExpectedIfInvalid(name, v); takes != "" && !slices.Contains(lacking, name) {
				how := ""
				if _, drawn := v.(float64); drawn && takes == "integers" {
					how = "\nhint: list integers, or use a distribution that draws them, such as int_uniform or q_log_uniform_values"
				}
				warn(true, name, "%s of %s takes %s, not %s%s", name, programName, takes, sweeps.FormatValue(v), how)
				break
			}
			if v == nil && program.MisreadsNull(name) && (isNamed || command.PassesAllParams(task)) {
				warn(false, name, "%s gets null for %s as the string \"None\"\n"+
					"hint: convert the string in the script, or make None the option's default and pass it with ${args}", programName, name)
				break
			}
		}
	}
	return warnings
}

// lintResumeOption warns if a program saves into its checkpoint directory, but does not get the option without which it starts over.
func (f *File) lintResumeOption() []lintWarning {
	task := f.Spec.Task()
	if task.Trainer != "" || task.ResumeDisabled {
		return nil
	}
	first, err := f.firstTrial()
	if err != nil || command.UsesResumeMacro(task, first.Params) {
		return nil
	}
	passed := strings.Join(task.Command, " ") + string(first.Params.JSON())
	if !strings.Contains(passed, "${checkpoints}") {
		return nil
	}
	program := f.script()
	options := append(program.Declarations(), program.FrameworkOptions(code.ScriptPath(task), nil, code.FileReaderIn(f.WorkDir))...)
	i := slices.IndexFunc(options, command.Declaration.IsResumeOption)
	if i < 0 {
		return nil
	}
	name := options[i].Parameter
	if strings.Contains(string(f.Source), "# "+name+":") { // as in a proposed file: only the user knows whether the script resumes exactly
		return nil
	}
	if strings.Contains(strings.ReplaceAll(passed, "-", "_"), name[strings.LastIndexByte(name, '.')+1:]) ||
		strings.Contains(f.Program().Text(), "get_last_checkpoint(") { // older Trainer scripts search their output directory
		return nil
	}
	return []lintWarning{{
		FileError: f.Spec.ErrorAt("parameters", "an interrupted trial may start over, because the option `%s` is not set", name),
		hint:      fmt.Sprintf("add the parameter `%s: {value: \"${resume}\"}`", name),
	}}
}

// lintRunCap warns if ASHA has too few trials to reach the full length.
func (f *File) lintRunCap() []lintWarning {
	least := f.Plan.FullLengthRunCap()
	if f.Spec.RunCap >= least {
		return nil
	}
	return []lintWarning{{
		FileError: f.Spec.ErrorAt("run_cap", "run_cap is too small to train the better of two configurations to the full length, because each promotion is a trial"),
		hint:      fmt.Sprintf("raise run_cap to at least %d", least),
	}}
}

// variesAny reports whether the sweep varies one of the parameters.
func (f *File) variesAny(names []string) bool {
	varied := results.SweptParams(f.Spec)
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(varied, name) })
}

// parametersWithoutOption returns the parameters for which the program has no option.
func parametersWithoutOption(program *command.Program, task *sweeps.Task, params sweeps.Params, names []string) []string {
	lacking := program.ParamsWithoutOption(names)
	if !command.PassesAllParams(task) || len(lacking) == 0 || slices.Contains(task.Command, "${args_no_hyphens}") { // lr=0.1 is no option
		return nil
	}
	return slices.DeleteFunc(lacking, func(name string) bool {
		return !slices.Contains(command.UnreferencedParams(task.Command, params), name)
	})
}

// unpassedParameters returns the parameters that the sweep varies or --set assigns, but that the command neither names nor passes together with all others, and says
// what to do. Programs that ask swath or W&B for the parameters get them anyway.
func (f *File) unpassedParameters(task *sweeps.Task, params sweeps.Params, outsideFiles, assigned []string) (names []string, advice string) {
	if command.PassesAllParams(task) || command.CopiedConfig(task.Command, params).Path != "" {
		return nil, ""
	}
	read := code.MacroValues(f.WorkDir, task).ParamEnvVars(task.Command, params)
	isPassed := func(name string) bool {
		group, _, _ := strings.Cut(name, ".")
		isRead := func(v string) bool { return strings.HasPrefix(strings.ToLower(v), strings.ToLower(name)+"=") }
		isInFile := len(task.Settings) > 0 && !slices.Contains(outsideFiles, name) && !slices.Contains(outsideFiles, group)
		isLeftToSeedCheck := name == sweeps.SeedParam && (!slices.Contains(assigned, name) || f.SeedName() != "")
		return isInFile || isLeftToSeedCheck || command.PassesParam(task.Command, name) || command.PassesParam(task.Command, group) || slices.ContainsFunc(read, isRead)
	}
	isInput := func(name string) bool {
		group, _, _ := strings.Cut(name, ".")
		return slices.Contains(task.Inputs, name) || slices.Contains(task.Inputs, group)
	}
	forScript := slices.DeleteFunc(slices.Clone(assigned), f.Spec.Space.IsConstrained) // the others may only bound the search
	names = slices.DeleteFunc(append(results.SweptParams(f.Spec), forScript...), isPassed)
	if slices.ContainsFunc(names, isInput) { // then what is computed from them must be passed
		for _, p := range f.Spec.Space.Parameters() {
			if p.Distribution == spec.Derived && !isPassed(p.Name) {
				names = append(names, p.Name)
			}
		}
		names = slices.DeleteFunc(names, isInput)
	}
	if len(names) == 0 {
		return nil, ""
	}

	// A shell script in the command needs other advice, and may start programs that ask for the parameters.
	advice = "add ${args} to the command, or ${" + names[0] + "} where the value belongs"
	text := f.Program().Text()
	if command.IsBinary([]byte(text)) { // it may ask for them
		return nil, ""
	}
	for i, item := range task.Command {
		if !command.IsShellScript(task.Command, i) {
			continue
		}
		advice = "write $" + names[0] + " in the script where the value belongs"
		words := strings.Fields(item)
		text += item + code.Open(f.WorkDir, words).Text()
		for _, word := range words {
			if filepath.Ext(word) != ".py" {
				continue
			}
			if _, how := code.MacroValues(f.WorkDir, &sweeps.Task{Program: word}).Program.Parse(nil).UnreadParams(names); how != "" {
				advice = "in " + word + ", " + how
				break
			}
		}
	}
	if text == "" || command.MayAskForParameters(text) {
		return nil, ""
	}
	return names, advice
}

// AcceptsParameter reports whether the program has an option or a key in its config files by this name, whether or not the sweep file has it.
func (f *File) AcceptsParameter(name string) bool {
	if _, has := f.ParameterDefault(name); has || f.Spec.Trainer != "" {
		return has
	}
	task := f.Spec.Task()
	delivery, _ := f.planDelivery(sweeps.Params{name: int64(0)}) // after an error, the name remains
	options := f.script().FrameworkOptions(code.ScriptPath(task), nil, code.FileReaderIn(f.WorkDir))
	return len(delivery.NotInFiles) == 0 || slices.ContainsFunc(options, func(d command.Declaration) bool { return d.Parameter == name })
}

// ParameterDefault returns the default value of a parameter, and whether the program takes it, whether or not the file has it.
func (f *File) ParameterDefault(name string) (value string, has bool) {
	if trainer, builtIn := builtin.Lookup(f.Spec.Trainer); builtIn {
		i := slices.IndexFunc(trainer.Params, func(p builtin.Param) bool { return p.Name == name })
		if i < 0 {
			return "", false
		}
		return fmt.Sprint(trainer.Params[i].Default), true
	}
	return f.script().OptionDefault(name)
}
