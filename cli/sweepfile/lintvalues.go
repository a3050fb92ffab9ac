package sweepfile

import (
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/worker/code"
)

// This file finds values with which the script would not train, although the results show them.

// assignedNames returns the parameters that the assignments of --set have fixed.
func (f *File) assignedNames(assignments []string) (names []string) {
	for _, assignment := range assignments {
		name, _, _ := strings.Cut(f.CanonicalAssignment(assignment), "=")
		if len(f.Spec.Space.ListedValues(name)) > 0 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// lintOverriddenValues warns if a condition or the baseline takes precedence over --set.
func (f *File) lintOverriddenValues(assigned []string) (all []lintWarning) {
	for _, name := range assigned {
		value := f.Spec.Space.ListedValues(name)[0]
		if f.Plan.NeverHas(name) {
			all = append(all, lintWarning{
				FileError: f.Spec.ErrorAt("parameters", "--set %s has no effect, because its `when` is false in every trial", name),
				hint:      "also set the parameters that the condition reads",
			})
		}
		if f.Spec.Baseline.Overrides(name, value) {
			all = append(all, lintWarning{
				FileError: f.Spec.ErrorAt("baseline", "--set does not change the value of %s in the baseline", name),
				hint:      "to change it there as well, remove " + name + " from `baseline`",
			})
		}
	}
	return all
}

// lintOverriddenParameters warns if the command fixes a value that a parameter sets. assigned are the parameters of --set.
func (f *File) lintOverriddenParameters(assigned []string) []lintWarning {
	if f.Spec.Trainer != "" || f.Spec.Command == nil {
		return nil
	}
	for _, p := range f.firstPlanned(maxLintedTrials) {
		params := f.withSeedName(p.Params)
		delivery, _ := f.planDelivery(params) // lintParameters reports the error
		switch name, argument := delivery.OverriddenParameter(f.WorkDir, f.Spec.Task(), params); {
		case slices.Contains(assigned, name):
			problem := f.Spec.ErrorAt("command", "`%s` in the command overrides --set %s", argument, name)
			return []lintWarning{{FileError: problem, isSevere: true, hint: "move that value from `command` to `parameters`"}}
		case name != "":
			return []lintWarning{{FileError: f.Spec.ErrorAt("command", "%q in the command overrides the parameter %s", argument, name), hint: code.OverrideHint}}
		}
	}
	return nil
}

// lintQuotedFalse warns about the string "false" where a boolean belongs. Converting it would change the trials of stored sweeps.
func (f *File) lintQuotedFalse() (all []lintWarning) {
	for _, p := range f.Spec.Space.Parameters() {
		for _, value := range f.Spec.Space.ListedValues(p.Name) {
			text, _ := value.(string)
			if !strings.EqualFold(text, "false") || f.Spec.Trainer != "" {
				continue
			}
			if destination := f.booleanDestination(p.Name, text); destination != "" {
				all = append(all, lintWarning{
					FileError: f.Spec.ErrorAt(p.Name, "the value %q of %s is a string, but %s needs a boolean", text, p.Name, destination),
					isSevere:  true, hint: "remove the quotes",
				})
			}
			break
		}
	}
	return all
}

// booleanDestination returns the config key, macro or option that needs a boolean for a parameter instead of this string; empty for none.
func (f *File) booleanDestination(name, text string) string {
	for _, d := range f.parameterDestinations() {
		if d.Parameter != name || d.File == "" {
			continue
		}
		config, _ := code.FileReaderIn(f.WorkDir)(d.File) // an unreadable file has no keys
		if configfile.IsConfigFile(d.File) && configfile.Read(d.File, config).NeedsBoolean(d.Key) {
			return d.Key + " in " + d.File
		}
	}
	task := f.Spec.Task()
	program := f.script()
	keepsQuotes := program.Interpolates(task.Command) && command.PassesAllParams(task) && !slices.Contains(task.Command, "${args_no_hyphens}")
	for _, d := range program.FrameworkOptions(code.ScriptPath(task), nil, code.FileReaderIn(f.WorkDir)) {
		if keepsQuotes && d.Parameter == name && d.Type == "bool" {
			return name + " in " + d.File
		}
	}
	return program.BooleanDestination(task, name, text)
}

// DescribeMisplacedParam says how the script would misread a parameter of this name, with a hint; empty if it would not.
func (f *File) DescribeMisplacedParam(name string) string {
	delivery, _ := f.planDelivery(sweeps.Params{name: int64(0)}) // lintParameters reports the error
	return sweeps.BreakMessageIntoLines(delivery.DescribeMisplacedParam(f.WorkDir, f.Spec.Task()))
}
