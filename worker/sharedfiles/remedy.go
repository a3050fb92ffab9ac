package sharedfiles

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/worker/outputpaths"
)

// Remedy returns the fix that gives each trial its own copy of some files, and of [Watcher.SavedFiles].
func (w *Watcher) Remedy(project outputpaths.Project, files ...string) string {
	w.mu.Lock()
	var written, unwritten []string
	hasWrites := map[string]bool{} // by directory
	families, values := w.fileFamilies(), w.varyingValueMasker()
	for _, path := range slices.Sorted(maps.Keys(w.files)) {
		if w.files[path].writes == 0 {
			unwritten = append(unwritten, path)
			continue
		}
		written, hasWrites[filepath.Dir(path)] = append(written, w.withoutCopyLabel(path)), true
	}
	for family, paths := range families {
		isFixed := family == w.relativePath(paths[0])
		if isFixed && !userFormat().MatchString(family) && !slices.Contains(files, paths[0]) && w.isCache(paths) {
			project.Inputs = append(project.Inputs, paths[0])
		}
	}
	hasCompletedTrial := slices.ContainsFunc(slices.Collect(maps.Values(w.trials)), func(t *Trial) bool { return t.completed })
	w.mu.Unlock()

	project.IsNewDir = w.IsNewDir
	for _, path := range unwritten {
		mayBeInput := outputpaths.IsModel(path) || (hasWrites[filepath.Dir(path)] && !userFormat().MatchString(path) && !strings.Contains(path, "tfevents"))
		if !hasCompletedTrial || !mayBeInput { // only a whole run shows that the script leaves it alone
			continue
		}
		isOfEarlierRun := len(families[pathFamily(w.relativePath(path), values)]) > 1
		if !isOfEarlierRun && fileio.Exists(path) && !project.HasCounterpart(path, written, nil) {
			project.Inputs = append(project.Inputs, path)
		}
	}
	saved, _ := w.SavedFiles()
	return project.Remedy(slices.Concat(saved, files)...)
}

// IsNewDir reports whether a directory has appeared in the project since the first trial began.
func (w *Watcher) IsNewDir(dir string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dirs[dir] != nil && !w.dirs[dir].existed
}

// ExistingPathRemedy returns the pattern of a path that must not exist when a trial starts, and the remedy; none for a path outside the project.
func (w *Watcher) ExistingPathRemedy(file string) (pattern, remedy string) {
	name := w.relativePath(w.absolutePath(file))
	if !fileio.Contains(w.Root, w.absolutePath(file)) || fileio.Contains(w.absolutePath(file), w.Dir) {
		return "", ""
	}
	pattern = outputpaths.NumberWildcardPattern(name)
	if w.Outputs.Covers(name) {
		if !slices.Contains(w.Outputs, name) {
			return "", ""
		}
		return name, fmt.Sprintf("under `outputs`, write %q instead of %q, so that it is absent when a trial starts", name+"*", name)
	}
	entry := pattern
	if !strings.Contains(pattern, "*") { // a view creates a directory that is listed by name
		entry += "*"
	}
	return pattern, "to give each trial its own, " + outputpaths.Project{Outputs: w.Outputs}.OutputsHint(append(slices.Clip(w.Outputs), entry))
}

// ReplacedModelWarning warns about the models from before the sweep that have been replaced or deleted, about each of them once.
func (t *Trial) ReplacedModelWarning() sweeps.Warnings {
	if t == nil {
		return nil
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	var names, changes []string
	for _, path := range slices.Sorted(maps.Keys(w.oldModels)) {
		switch info, err := os.Stat(path); {
		case os.IsNotExist(err):
			changes = append(changes, w.relativePath(path)+" was deleted")
		case err == nil && !info.ModTime().Equal(w.oldModels[path]):
			changes = append(changes, w.relativePath(path)+" was replaced")
		default:
			continue
		}
		names = append(names, w.relativePath(path))
		delete(w.oldModels, path)
	}
	if changes == nil {
		return nil
	}
	const maxListed = 3
	lost := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Problem: "a model from before the sweep is lost: " + plural.JoinAtMost(changes, maxListed), Paths: names}
	if len(names) > maxListed {
		lost.Paths, lost.HasMorePaths = names[:maxListed-1], true // as in the text
	}
	return sweeps.Warnings{lost}
}
