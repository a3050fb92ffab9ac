package sweepfile

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/suggest"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// deliver says how a worker would give parameters to the program.
func (f *File) deliver(params sweeps.Params) (*code.Delivery, error) {
	task := f.Spec.Task()
	return code.Deliver(f.WorkDir, task, sweeps.ConfigNamed, code.Values(f.WorkDir, task), params, params)
}

// wrongDefault returns the config file with which released versions train in place of the one that the command names; empty for none.
func (f *File) wrongDefault() string {
	if f.Spec.Command == nil {
		return ""
	}
	first, err := f.first()
	if err != nil {
		return ""
	}
	return code.WrongDefault(f.WorkDir, f.Spec.Task(), first.Params)
}

// strayParameters reports those of the parameters outside the files of settings that are no options either.
func (f *File) strayParameters(program *command.Program, params sweeps.Params, names []string) (all []mistake) {
	task := f.Spec.Task()
	if len(task.Settings) == 0 || program.TakesAnyKey() {
		return nil
	}
	var keys []string
	for _, file := range task.Settings {
		for _, key := range command.ConfigKeys(file, code.Reader(f.WorkDir)) {
			keys = append(keys, key.Parameter)
		}
	}
	for _, name := range names {
		if program.HasOption(name) || name == sweeps.SeedParam || !slices.Contains(command.Rest(task.Command, params), name) {
			continue
		}
		hint := "use a key's name, as in lr or optimizer.lr, or add the key to the file"
		if similar := suggest.Closest(name[strings.LastIndexByte(name, '.')+1:], keys); similar != "" {
			hint = "did you mean " + similar + "?"
		}
		all = append(all, mistake{
			FileError: f.Spec.ErrorAt(name, "%s is neither a key of %s nor an option of the script", name, strings.Join(task.Settings, ", ")),
			grave:     true, hint: cmp.Or(code.SettingsHint(f.WorkDir, task, params, []string{name}), hint),
		})
	}
	return all
}

// escapedSettings warns if the script may read the user's config file instead of the one in its view.
func (f *File) escapedSettings() (all []mistake) {
	if len(f.Spec.Settings) == 0 {
		return nil
	}
	installed := code.Elsewhere(f.WorkDir, code.Script(f.Spec.Task()))
	for _, file := range f.Spec.Settings {
		for i, source := range f.Program().Sources() {
			has := func(text string) bool { return strings.Contains(string(source.Text), text) }
			var way, hint string
			switch {
			case !has(path.Base(file)):
				continue
			case has(filepath.Join(f.WorkDir, file)), has(f.WorkDir + `"`), has(f.WorkDir + "'"):
				way, hint = "by an absolute path", "use a relative path in the script"
			case i > 0 && installed != "" && f.Spec.Env["PYTHONPATH"] == "" && (has("__file__") || has("resources")):
				way, hint = "through an installed package", fmt.Sprintf("add to the sweep file: env: {PYTHONPATH: %s}", installed)
			default:
				continue
			}
			all = append(all, mistake{FileError: f.Spec.ErrorAt("settings", "%s may read your %s %s, and so miss the parameters", source.Name, file, way), hint: hint})
			break
		}
	}
	return all
}

// overriddenSettings warns if the script also reads an unlisted config file with a swept key, which may take precedence.
func (f *File) overriddenSettings() (all []mistake) {
	if len(f.Spec.Settings) == 0 {
		return nil
	}
	task, source := f.Spec.Task(), f.Program().Text()
	program := code.Values(f.WorkDir, task).Program
	names := slices.DeleteFunc(results.Varying(f.Spec), program.HasOption)
	for _, file := range code.ConfigCandidates(f.WorkDir, task, nil, false) {
		isDefault := slices.ContainsFunc(program.Declared(), func(o command.Declared) bool { return strings.Contains(o.Default, file) })
		isLiteral := strings.Contains(source, `"`+file+`"`) || strings.Contains(source, "'"+file+"'")
		isArgument := slices.ContainsFunc(command.Words(task.Command), func(word string) bool { return word == file || strings.HasSuffix(word, "="+file) })
		if isRead := isArgument || isLiteral && !isDefault; !isRead || slices.Contains(task.Settings, file) {
			continue
		}
		text, _ := code.Reader(f.WorkDir)(file) // an unreadable file has no keys
		if keys := slices.Sorted(maps.Keys(command.SettingsFile{Path: file, Keys: names}.Find(text))); len(keys) > 0 {
			problem := f.Spec.ErrorAt("settings", "the script may take %s from %s, which is not listed", strings.Join(keys, ", "), file)
			all = append(all, mistake{FileError: problem, hint: code.SettingsLine(task, file)})
		}
	}
	return all
}

// CommandNote shows the command of the first trial, and the parameters that it finds in config files.
func (f *File) CommandNote() string {
	first, err := f.first()
	if err != nil || f.Spec.Trainer != "" || f.function() != "" || len(f.Spec.Refused) > 0 {
		return ""
	}
	d, _ := f.deliver(first.Params) // Read has warned
	argv, err := f.Argv(first)
	if err != nil || strings.Contains(strings.Join(f.Spec.Command, " "), "${envvar:") { // a variable may be a secret
		return ""
	}
	note := fmt.Sprintf("trial %d runs: %s", first.Index, strings.TrimPrefix(command.Quoted(argv...), "/usr/bin/env "))
	for _, file := range d.Files {
		note += fmt.Sprintf("\nits copy of %s sets %s", file.Path, strings.Join(file.Keys, ", "))
	}
	return note
}

// InFull returns an assignment with the full name of its parameter, if it has a short name for the same config key, as the summary does.
func (f *File) InFull(assignment string) string {
	var names []string
	for _, p := range f.Spec.Space.Parameters() {
		names = append(names, p.Name)
	}
	short, value, _ := strings.Cut(assignment, "=")
	full := sweeps.FullName(short, names)
	if full == short || code.Values(f.WorkDir, f.Spec.Task()).Program.HasOption(short) {
		return assignment
	}
	isInFile := func(params sweeps.Params) bool {
		d, _ := f.deliver(params) // after an error, the name remains
		return !slices.Contains(d.Rest, short)
	}
	if isInFile(sweeps.Params{short: int64(0)}) && !isInFile(sweeps.Params{short: int64(0), full: int64(0)}) {
		return full + "=" + value
	}
	return assignment
}

// withValues applies the assignments of --set to a sweep file.
func withValues(source []byte, file string, assignments []string) (_ []byte, err error) {
	for _, assignment := range assignments {
		if s, invalid := spec.Parse(source, file); invalid == nil { // Read reports the error
			f := &File{Path: file, Spec: s}
			f.WorkDir, _ = os.Getwd() // likewise
			f.chooseWorkDir()
			assignment = f.InFull(assignment)
		}
		if source, err = spec.WithValue(source, assignment); err != nil {
			return nil, err
		}
	}
	return source, nil
}
