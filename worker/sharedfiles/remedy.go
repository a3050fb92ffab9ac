package sharedfiles

import (
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
)

// Remedy returns the line for the sweep file that gives each trial its own copy of some files, with an introduction. It moves them with
// the script's options if these cover all files, and else lists them as outputs. options has the value of each option, by parameter.
func (w *Watcher) Remedy(files []string, options map[string]string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	families := map[string][]string{}
	for _, family := range w.fileFamilies() {
		for _, file := range family {
			families[file] = family
		}
	}
	r := remedy{w, families}
	var entries, patterns []string
	allMoved := true
	for _, file := range files {
		entry := r.parameterEntryFor(file, options)
		allMoved = allMoved && entry != ""
		if fileio.Contains(w.Root, file) {
			patterns = append(patterns, r.outputsPatternFor(file))
		} else if entry == "" {
			return "make the script save it in `$SWATH_ARTIFACT_DIR`, which is separate for each trial"
		}
		entries = append(entries, entry)
	}
	if allMoved || len(patterns) == 0 {
		slices.Sort(entries)
		return sweeps.EntryHint("to give each trial its own copy, add to `parameters` in the sweep file", slices.Compact(entries)...)
	}
	return "to give each trial its own copy, " + w.addOutputsHint(patterns...)
}

// addOutputsHint tells the user to add patterns to the key outputs.
func (w *Watcher) addOutputsHint(patterns ...string) string {
	slices.Sort(patterns)
	instruction := "add to the sweep file"
	if len(w.Outputs) > 0 {
		instruction = "change the sweep file to"
	}
	var quoted []string
	for _, pattern := range slices.Concat(w.Outputs, slices.Compact(patterns)) {
		quoted = append(quoted, strconv.Quote(pattern))
	}
	return sweeps.EntryHint(instruction, "outputs: ["+strings.Join(quoted, ", ")+"]")
}

// ExistingPathRemedy returns the pattern of a path that must not exist when a trial starts, and the remedy; none for a path outside the project.
func (w *Watcher) ExistingPathRemedy(file string) (pattern, remedy string) {
	name := w.relativePath(w.absolutePath(file))
	if !fileio.Contains(w.Root, w.absolutePath(file)) || fileio.Contains(w.absolutePath(file), w.Dir) {
		return "", ""
	}
	pattern = numberWildcardPattern(name)
	if w.Outputs.Covers(name) {
		if !slices.Contains(w.Outputs, name) {
			return "", ""
		}
		return name, fmt.Sprintf("under `outputs`, write %q instead of %q, so that it is absent when a trial starts", name+"*", name)
	}
	if !strings.Contains(pattern, "*") { // a view creates a directory that is listed by name
		return name, "to give each trial its own, " + w.addOutputsHint(pattern+"*")
	}
	return pattern, "to give each trial its own, " + w.addOutputsHint(pattern)
}

// numberWildcardPattern returns the pattern of a path with any numbers in place of its own: run3/net.h5 gives run[0-9]*/net.h5.
func numberWildcardPattern(name string) string {
	extension := path.Ext(name)
	if !strings.ContainsAny(extension, letters) {
		extension = ""
	}
	return number().ReplaceAllString(sweeps.LiteralPattern(strings.TrimSuffix(name, extension)), "[0-9]*") + sweeps.LiteralPattern(extension)
}

// HasAdvice reports whether SavedModelAdvice has something to return.
func (t *Trial) HasAdvice() bool {
	if t == nil {
		return false
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	return t.watcher.model != "" && !t.watcher.advised
}

// SavedModelAdvice returns the advice about the first model that the trials have written into the project, once.
func (t *Trial) SavedModelAdvice() string {
	if !t.HasAdvice() {
		return ""
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	w.advised = true
	highest := w.model
	for dir := filepath.Dir(highest); w.dirs[dir] != nil && !w.dirs[dir].existed && !command.IsDataName(filepath.Base(dir)); dir = filepath.Dir(dir) {
		highest = dir
	}
	return fmt.Sprintf("a trial has saved %s in the project, from where swath cannot fetch it; hint: to keep each trial's own model, %s",
		w.relativePath(w.model), w.addOutputsHint(numberWildcardPattern(w.relativePath(highest))))
}

type remedy struct {
	*Watcher
	familyByFile map[string][]string // the family of each written file
}

// parameterEntryFor returns the entry of parameters that moves a file into the trial's own directory; empty if no option does.
// Of the options whose path has the file, the one with the longest path wins. An entry looks like out_dir: {value: "${artifacts}"}.
func (r remedy) parameterEntryFor(file string, options map[string]string) (entry string) {
	longest := 0
	for _, name := range slices.Sorted(maps.Keys(options)) {
		optionPath := r.absolutePath(options[name])
		newValue := "${artifacts}"
		switch {
		case len(optionPath) <= longest, fileio.Contains(optionPath, r.Dir), !fileio.Contains(optionPath, file):
			continue
		case optionPath == file:
			newValue += "/" + filepath.Base(file)
		case fileio.Contains(r.Root, optionPath) && !r.hasOnlyOutputs(optionPath):
			continue
		case strings.HasSuffix(options[name], "/"): // the script may append a name to it
			newValue += "/"
		}
		longest = len(optionPath)
		entry = fmt.Sprintf("%s: {value: %q}", name, newValue)
	}
	return entry
}

// outputsPatternFor returns the entry of outputs for a file: the highest directory that has no input, or else the file itself.
func (r remedy) outputsPatternFor(file string) string {
	highest := file
	for dir := filepath.Dir(file); !fileio.Contains(dir, r.Dir) && r.hasOnlyOutputs(dir) && !r.hadSubdirectory(dir); dir = filepath.Dir(dir) {
		highest = dir
	}
	parts := strings.Split(r.relativePath(highest), "/")
	for i, part := range parts {
		parts[i] = sweeps.LiteralPattern(part)
		if r.variesInFamily(file, i) || longNumber().MatchString(part) {
			parts[i] = number().ReplaceAllString(parts[i], "[0-9]*")
		}
	}
	return path.Join(parts...)
}

var (
	number = lazyregexp.New(`\d(?:[\d._:e-]*\d)?`)
	// longNumber matches a date or a time, which the next trials do not have.
	longNumber = lazyregexp.New(`\d{6}|\d\d[:_-]\d\d[:_-]\d\d`)
)

// variesInFamily reports whether an element of a file's relative path is different in another file of its family.
func (r remedy) variesInFamily(file string, element int) bool {
	part := func(file string) string { return strings.Split(r.relativePath(file), "/")[element] }
	return slices.ContainsFunc(r.familyByFile[file], func(other string) bool { return part(other) != part(file) })
}

// hasOnlyOutputs reports whether the trials wrote all files below a directory. A file that was written once may be a cache or a download,
// unless other trials have their own.
func (r remedy) hasOnlyOutputs(dir string) bool {
	for name, d := range r.dirs {
		if fileio.Contains(dir, name) && !d.complete {
			return false
		}
	}
	for name, f := range r.files {
		if fileio.Contains(dir, name) && f.writes < 2 && len(r.familyByFile[name]) < 2 && !slices.Contains(r.collidingFiles(), name) {
			return false
		}
	}
	return r.dirs[dir] != nil
}

func (r remedy) collidingFiles() []string {
	if r.collision == nil {
		return nil
	}
	return r.collision.Files
}

// hadSubdirectory reports whether a directory had another one before the first trial. The script may rely on it, and a view would hide it.
func (r remedy) hadSubdirectory(dir string) bool {
	for name, d := range r.dirs {
		if name != dir && fileio.Contains(dir, name) && d.existed {
			return true
		}
	}
	return false
}
