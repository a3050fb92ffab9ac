package outputpaths

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// Destination is an existing file or directory to which trials write, according to an output option or a save call.
type Destination struct {
	Path   string
	Option command.PathSetting // empty for a save call
	// IsAbsolute says that the script uses an absolute path, which leads past a view.
	IsAbsolute bool

	inputs []string // below Path
}

// Destinations returns the places where trials may replace models. It leaves out a path with a macro that has no value in macros.
func (p Project) Destinations(macros command.Names) (all []Destination) {
	add := func(written string, option command.PathSetting, isWhole bool) {
		places := []string{p.absolutePath(written)}
		if !fileio.IsFile(places[0]) && (!isWhole || !fileio.IsDir(places[0]) || p.isCommonDir(places[0])) {
			places = p.modelsSavedIn(places[0])
		}
		for _, place := range places {
			all = append(all, Destination{
				Path: place, Option: option, IsAbsolute: isAbsolute(written),
				inputs: p.inputsBelow(place, func(input string) bool { return input != place }),
			})
		}
	}
	for _, s := range p.settings {
		written, isKnown := expandPath(s.Path, macros)
		mayBeOutputDir := command.NamesOutput(s.Name, written+"/") && fileio.IsDir(p.absolutePath(written))
		isWhole := isUsedOutput(s) || p.deletes(p.absolutePath(written))
		if isKnown && (isWhole || mayBeOutputDir || p.savesTo(s)) {
			add(written, s, isWhole)
		}
	}
	for _, target := range slices.Concat(p.uses().targets, p.uses().deleted) {
		isOfOption := slices.ContainsFunc(p.settings, func(s command.PathSetting) bool { return s.Path == target })
		if isOfOption || command.IsDataName(filepath.Base(target)) {
			continue
		}
		fixed := p.absolutePath(fixedPart(target))
		places := []string{fixed}
		if varying := strings.TrimPrefix(target, fixedPart(target)); varying != "" {
			places, _ = fileio.Glob(fixed, wildcardPattern(varying)) // a malformed pattern has none
		}
		for _, place := range places {
			if !p.savesBelow(fixed, place) {
				continue
			}
			if !isAbsolute(target) {
				place = p.name(place)
			}
			add(place, command.PathSetting{}, p.deletes(p.absolutePath(place)))
		}
	}
	return all
}

// deletes reports whether the script deletes a directory with all that it has.
func (p Project) deletes(dir string) bool {
	return slices.ContainsFunc(p.uses().deleted, func(deleted string) bool { return p.absolutePath(deleted) == dir })
}

// savesBelow reports whether the script, or a library's convention, has all the names that lead from a directory to a path in it.
func (p Project) savesBelow(dir, path string) bool {
	for ; path != dir && fileio.Contains(dir, path); path = filepath.Dir(path) {
		isCheckpointDir := strings.HasPrefix(filepath.Base(path), "checkpoint") && fileio.IsDir(path)
		if !isCheckpointDir && !p.savesName(path) {
			return false
		}
	}
	return true
}

// expandPath replaces the macros and variables of a path, and reports whether all have a value.
func expandPath(path string, macros command.Names) (expanded string, isKnown bool) {
	isKnown = true
	expanded = os.Expand(path, func(name string) string {
		value := cmp.Or(macros[name], os.Getenv(name[strings.IndexByte(name, ':')+1:])) // as in ${envvar:SCRATCH}
		isKnown = isKnown && value != ""
		return value
	})
	return expanded, isKnown
}

// isCommonDir reports whether most of a directory has nothing to do with the script: it has the project or the user's home, or is like /tmp.
func (p Project) isCommonDir(dir string) bool {
	home, _ := os.UserHomeDir() // without one, no directory has it
	info, err := os.Stat(dir)
	return fileio.Contains(dir, p.Dir) || (home != "" && fileio.Contains(dir, home)) || (err == nil && info.Mode()&fs.ModeSticky != 0)
}

// modelsSavedIn returns the models that the script would replace by saving in a directory, or in a subdirectory that it names.
func (p Project) modelsSavedIn(dir string) (models []string) {
	entries, _, _ := code.ListDir(dir, maxListed) // it may not exist yet
	for _, e := range entries {
		file := filepath.Join(dir, e.Name())
		if e.IsDir() && p.savesName(file) {
			models = append(models, p.modelsSavedIn(file)...)
		} else if mayBeModel(file) && p.savesName(file) {
			models = append(models, file)
		}
	}
	return models
}

func mayBeModel(file string) bool { return IsModel(file) || HasModelFormat(file) }

// MayReplace reports whether trials may replace a model at a destination. They leave inputs alone, and the directories of other runs.
func (p Project) MayReplace(d Destination, model string) bool {
	if !fileio.Contains(d.Path, model) {
		return false
	}
	isHidden := !d.IsAbsolute && p.Outputs.Covers(p.name(model))
	if isHidden || !mayBeModel(model) {
		return false
	}
	if p.deletes(d.Path) {
		return true
	}
	if !p.savesBelow(d.Path, filepath.Dir(model)) {
		return false
	}
	if d.Option == (command.PathSetting{}) {
		return !p.mayBeCache(model)
	}
	isSure := isUsedOutput(d.Option) && d.Option.IsSureOutput()
	if p.absolutePath(d.Option.Path) == model {
		return isSure || (p.savesTo(d.Option) && !p.mayBeCache(model))
	}
	if p.savesName(model) {
		return !p.mayBeCache(model)
	}
	// A library or a program in another language may choose any name.
	isInput := slices.Contains(p.uses().read, filepath.Base(model)) ||
		slices.ContainsFunc(d.inputs, func(input string) bool { return fileio.Contains(input, model) })
	return isSure && !isInput && (IsModel(model) || model == d.Path)
}

// savesTo reports whether an option begins a path to which the source saves. Unlike IsSaved, it follows variables and functions.
func (p Project) savesTo(s command.PathSetting) bool {
	return slices.Contains(p.uses().targets, s.Path)
}

// AbsoluteOutputOptions returns the absolute paths that the sweep file gives to output options, and to no other option.
// It leaves out a directory with an input, which the script would no longer find.
func (p Project) AbsoluteOutputOptions() (paths []string) {
	var others []string
	for _, s := range p.settings {
		if s.Source == "" || !isAbsolute(s.Path) {
			continue
		}
		path := p.absolutePath(s.Path)
		isInput := func(file string) bool {
			return slices.Contains(p.uses().read, filepath.Base(file)) && !p.savesName(file)
		}
		if s.IsSureOutput() && len(filesIn(path, isInput)) == 0 {
			paths = append(paths, path)
		} else {
			others = append(others, path)
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return slices.Contains(others, path) })
}

func isAbsolute(path string) bool { return filepath.IsAbs(path) || strings.HasPrefix(path, "~/") }

// isUsedOutput reports whether a script writes to the path of an option. Many scripts use a default only on request.
func isUsedOutput(s command.PathSetting) bool { return s.IsSaved || (s.IsOutput && s.Source != "") }

// existenceTest matches the rest of a line that looks whether a file exists, or whether it does not.
var existenceTest = lazyregexp.New(`(\bnot\s+)?\S*\b(?:exists|isfile|is_file)\(.*`)

// mayBeCache reports whether the script seems to save a file only if it is missing. Scripts also look for a model in order to resume from it.
func (p Project) mayBeCache(file string) bool {
	namesFile := func(test string) bool {
		return strings.Contains(test, filepath.Base(file)) || slices.ContainsFunc(stringLiteral().FindAllStringSubmatch(p.source, -1), func(m []string) bool {
			return filepath.Base(m[2]+m[3]) == filepath.Base(file) && m[1] != "" && strings.Contains(test, m[1]) // its variable
		})
	}
	return slices.ContainsFunc(existenceTest().FindAllStringSubmatch(p.source, -1), func(m []string) bool {
		return !IsModel(file) || (m[1] != "" && namesFile(m[0]))
	})
}

// RemedyForDestination returns the fix that keeps the trials away from some models. A path of its own keeps them on the disk that the user chose.
func (p Project) RemedyForDestination(d Destination, models []string) string {
	s := d.Option
	if p.task.SavedFunctionDir() != "" {
		return "save files under swath.path(NAME), which is separate for each trial"
	}
	if s.Path == "" && d.IsAbsolute {
		return checkpointDirRemedy
	}
	if s.Path == "" || (!d.IsAbsolute && fileio.Contains(p.Root, d.Path) && !p.lacksView()) {
		return p.Remedy(models...)
	}
	const label = "${sweep}-${index}"
	own := strings.TrimSuffix(s.Path, "/") + "/" + label
	if strings.HasSuffix(s.Path, "/") {
		own += "/"
	} else if dir, name := filepath.Split(s.Path); name == filepath.Base(d.Path) && fileio.IsFile(d.Path) {
		own = dir + label + "-" + name
	}
	if s.Source == "command" || s.Source == "env" {
		return fmt.Sprintf("to give each trial its own path, replace %s in `%s` with %s", s.Path, s.Source, own)
	}
	return sweeps.EntryHint("to give each trial its own path, set in `parameters`", fmt.Sprintf("%s: {value: %q}", s.Name, own))
}
