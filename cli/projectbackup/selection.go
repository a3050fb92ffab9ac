package projectbackup

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// Project describes the files that the trials of a sweep may reach.
type Project struct {
	WorkDir string
	Inputs  []string // the declared files and directories, absolute or relative to WorkDir
	Outputs sweeps.Outputs
	Command []string
	// Destinations are the places that the command writes, inside or outside the project.
	Destinations []string
	// MayReplace reports whether trials are known to save in the place of a model. It may be nil, and is not stored.
	MayReplace func(path string) bool
	// RunsInSnapshot says that all trials run in a copy of the project.
	RunsInSnapshot bool
	// IsFinalModel says that the sweep trains a final model, so that the files which it writes are results and not leftovers.
	IsFinalModel bool
}

// root returns the directory to back up. A repository of dotfiles is not the project.
func (p Project) root() string {
	if repository := code.RepositoryOf(p.WorkDir); !containsUserHome(repository) {
		return repository
	}
	return p.WorkDir
}

// containsUserHome reports whether a directory is the user's home directory, or is above it.
func containsUserHome(dir string) bool {
	userHome, err := os.UserHomeDir()
	return err == nil && fileio.Contains(fileio.ResolveLinks(dir), fileio.ResolveLinks(userHome))
}

// Gaps describes what a backup lacks. Its paths are relative to the project, unless they lie outside.
type Gaps struct {
	// AtDestinations are the absolute paths of the models without a copy that trials may replace, and that no earlier sweep has written.
	AtDestinations []string
	Models         []string // those that are neither backed up nor hidden from the trials
	Dirs           []string // those that were not searched completely
	IsUserHome     bool     // the project is the user's home directory, so only models were taken from its subdirectories
}

// priority orders the files of a backup.
type priority int

const (
	modelAtDestination priority = iota
	visibleModel
	otherAtDestination // outside the project, or only possibly a model; it must not take the room of those above
	hiddenModel        // only an absolute path leads to it
	possibleModel
	otherFile
	outsideFile
)

type candidate struct {
	file
	priority priority
}

// findCandidates returns the files that a run may have left, in the order of their priority. The models of the gaps belong to a series.
func (p Project) findCandidates(root, home string) (list []candidate, gaps Gaps) {
	gaps.IsUserHome = containsUserHome(root)
	isRestorable := code.RestorableFiles(root)
	resolvedRoot, _ := filepath.EvalSymlinks(root) // without a root, there are no files
	inspect := func(dir string, e fs.DirEntry) (c candidate, isWanted bool) {
		path := filepath.Join(dir, e.Name())
		if gaps.IsUserHome && dir != root && !outputpaths.IsModel(path) {
			return c, false
		}
		if strings.HasPrefix(e.Name(), ".") || isRestorable[path] || isSource(path) || p.isInput(path) {
			return c, false
		}
		if e.Type()&fs.ModeSymlink != 0 {
			if target, err := filepath.EvalSymlinks(path); err != nil || fileio.Contains(resolvedRoot, target) {
				return c, false // its target is a candidate itself
			}
		}
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
			return c, false
		}
		return candidate{newFile(nameIn(root, path), info), p.priorityOf(root, path)}, true
	}
	for _, path := range p.Destinations { // the search ignores those that are files
		if info, err := os.Stat(path); err == nil {
			if c, isWanted := inspect(filepath.Dir(path), fs.FileInfoToDirEntry(info)); isWanted {
				list = append(list, c)
			}
		}
	}
	search := code.Search{Roots: append([]string{p.WorkDir, root}, p.Destinations...), Since: time.Now(), Links: true, Skip: home, OutlastsDatasets: true}
	missed := search.Run(func(l code.Listing) {
		for _, e := range l.Files {
			if c, isWanted := inspect(l.Dir, e); isWanted {
				list = append(list, c)
			}
		}
		var models []candidate
		isModelType := map[string]bool{} // the first file of a series decides, so that the others need not be opened
		for _, e := range l.Series {
			extension := filepath.Ext(e.Name())
			if _, isKnown := isModelType[extension]; !isKnown {
				isModelType[extension] = outputpaths.IsModel(filepath.Join(l.Dir, e.Name()))
			}
			if !isModelType[extension] {
				continue
			}
			if c, isWanted := inspect(l.Dir, e); isWanted {
				models = append(models, c)
			}
		}
		slices.SortFunc(models, compareCandidates)
		for i, c := range models {
			isModel := outputpaths.HasModelName(c.Path) // otherwise, the series may be a dataset of tensors
			if i == 0 || (isModel && c.isAtDestination()) {
				list = append(list, c)
			} else if isModel && c.priority == visibleModel {
				gaps.Models = append(gaps.Models, c.Path)
			}
		}
	})
	for _, dir := range missed {
		gaps.Dirs = append(gaps.Dirs, nameIn(root, dir))
	}
	slices.SortFunc(list, compareCandidates)
	return slices.CompactFunc(list, func(a, b candidate) bool { return a.Path == b.Path }), gaps // the search may also find a destination
}

func compareCandidates(a, b candidate) int {
	return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(b.Version.ModTime, a.Version.ModTime), cmp.Compare(a.Path, b.Path))
}

func (c candidate) isAtDestination() bool {
	return c.priority == modelAtDestination || c.priority == otherAtDestination
}

func (p Project) priorityOf(root, path string) priority {
	isOutside, mayBeReplaced := filepath.IsAbs(nameIn(root, path)), p.MayReplace != nil && p.MayReplace(path)
	switch {
	case mayBeReplaced && (isOutside || !outputpaths.IsModel(path)):
		return otherAtDestination
	case mayBeReplaced:
		return modelAtDestination
	case isOutside:
		return outsideFile
	case outputpaths.IsModel(path):
		if name, err := filepath.Rel(p.WorkDir, path); err == nil && p.Outputs.Covers(filepath.ToSlash(name)) {
			return hiddenModel
		}
		return visibleModel
	case outputpaths.HasModelFormat(path):
		return possibleModel
	}
	return otherFile
}

func (p Project) isInput(path string) bool {
	return slices.ContainsFunc(p.Inputs, func(input string) bool { return fileio.Contains(pathIn(p.WorkDir, input), path) })
}

// isSource reports whether a file is source code. NAME.m does not count, because scripts also save models under that name.
func isSource(path string) bool {
	fileType := command.FileTypeOf(path)
	return fileType.Interpreter != "" || fileType.Compiler != "" || fileType.IsNative
}
