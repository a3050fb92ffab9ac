package outputpaths

import (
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
)

// Destination is an existing file or directory to which all trials write, according to an output option or a save call.
type Destination struct {
	Path   string
	Option command.PathSetting // empty for a save call
	// IsAbsolute says that the script gets an absolute path, which leads past a view.
	IsAbsolute bool
}

// Destinations returns the places where the trials of a sweep may replace the user's models.
func (p Project) Destinations(sweepName string) (all []Destination) {
	for _, s := range p.settings {
		written, isFixed := expandConstants(s.Path, sweepName)
		isUsed := s.IsSaved || (s.IsOutput && s.Source != "") // many scripts use a default only on request
		place := p.absolutePath(written)
		if !isUsed || !isFixed || !fileio.Exists(place) {
			continue
		}
		places := []string{place}
		if p.isCommonDir(place) {
			places = p.modelsSavedIn(place)
		}
		for _, place := range places {
			all = append(all, Destination{Path: place, Option: s, IsAbsolute: filepath.IsAbs(written) || strings.HasPrefix(written, "~/")})
		}
	}
	for _, saved := range command.SavedPaths(p.source) {
		if saved.Switch != "" && !p.isSet(saved.Switch) {
			continue
		}
		for _, literal := range saved.Literals {
			places := p.modelsSavedIn(p.absolutePath(literal))
			if fileio.IsFile(p.absolutePath(literal)) {
				places = []string{p.absolutePath(literal)}
			}
			for _, place := range places {
				all = append(all, Destination{Path: place})
			}
		}
	}
	return all
}

// expandConstants replaces the variables and macros of a path, and reports whether they are the same in all trials.
func expandConstants(path, sweepName string) (expanded string, isFixed bool) {
	isFixed = true
	expanded = os.Expand(path, func(name string) string {
		if name == "sweep" {
			return sweepName
		}
		value := os.Getenv(name[strings.IndexByte(name, ':')+1:]) // as in ${envvar:SCRATCH}
		isFixed = isFixed && value != ""
		return value
	})
	return expanded, isFixed
}

// isCommonDir reports whether most of a directory has nothing to do with the script: it has the project or the user's home, or is like /tmp.
func (p Project) isCommonDir(dir string) bool {
	home, _ := os.UserHomeDir() // without one, no directory has it
	info, err := os.Stat(dir)
	return fileio.Contains(dir, p.Dir) || (home != "" && fileio.Contains(dir, home)) || (err == nil && info.Mode()&fs.ModeSticky != 0)
}

// libraryModelName matches the names that a library chooses when a script saves to a directory.
var libraryModelName = lazyregexp.New(`^(?:pytorch_|adapter_)?model[-.]`)

// modelsSavedIn returns the models directly in a directory that the script would replace by saving there.
func (p Project) modelsSavedIn(dir string) []string {
	return filesIn(dir, func(file string) bool {
		name := filepath.Base(file)
		return IsModel(file) && (libraryModelName().MatchString(name) || command.SavesFile(p.source, name))
	})
}

// MayReplace reports whether a model is at a destination, and is not merely an input there.
func (p Project) MayReplace(d Destination, model string) bool {
	if !fileio.Contains(d.Path, model) {
		return false
	}
	if d.Option == (command.PathSetting{}) || command.SavesFile(p.source, filepath.Base(model)) {
		return true
	}
	isInput := slices.ContainsFunc(p.inputsBelow(d.Path, func(string) bool { return true }), func(input string) bool {
		return input != d.Path && fileio.Contains(input, model)
	})
	return d.Option.IsSureOutput() && !isInput
}

// RemedyForDestination returns the fix that keeps the trials away from some models. A path of its own keeps them on the disk that the user chose.
func (p Project) RemedyForDestination(d Destination, models []string) string {
	s := d.Option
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
