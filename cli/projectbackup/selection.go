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
}

// priority orders the files of a backup.
type priority int

const (
	visibleModel priority = iota
	hiddenModel           // only an absolute path leads to it
	possibleModel
	otherFile
)

type candidate struct {
	file
	priority priority
}

// findCandidates returns the files that a run may have left, in the order of their priority. It also returns the visible models that it
// leaves out, because they belong to a series.
func (p Project) findCandidates(root, home string) (list []candidate, olderModels []string) {
	isRestorable := code.UneditedFiles(root)
	resolvedRoot, _ := filepath.EvalSymlinks(root) // without a root, there are no files
	inspect := func(dir string, e fs.DirEntry) (c candidate, isWanted bool) {
		path := filepath.Join(dir, e.Name())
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
		name, _ := filepath.Rel(root, path) // the search stays below the root
		return candidate{newFile(name, info), p.priorityOf(path)}, true
	}
	search := code.Search{Roots: []string{p.WorkDir, root}, Since: time.Now(), Links: true, Skip: home}
	search.Run(func(l code.Listing) {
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
			if i == 0 {
				list = append(list, c)
			} else if c.priority == visibleModel && outputpaths.HasModelName(c.Path) { // otherwise, the series may be a dataset of tensors
				olderModels = append(olderModels, c.Path)
			}
		}
	})
	slices.SortFunc(list, compareCandidates)
	return list, olderModels
}

func compareCandidates(a, b candidate) int {
	return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(b.Version.ModTime, a.Version.ModTime), cmp.Compare(a.Path, b.Path))
}

func (p Project) priorityOf(path string) priority {
	if !outputpaths.IsModel(path) {
		if outputpaths.HasModelFormat(path) {
			return possibleModel
		}
		return otherFile
	}
	if name, err := filepath.Rel(p.WorkDir, path); err == nil && p.Outputs.Covers(filepath.ToSlash(name)) {
		return hiddenModel
	}
	return visibleModel
}

func (p Project) isInput(path string) bool {
	return slices.ContainsFunc(p.Inputs, func(input string) bool {
		if !filepath.IsAbs(input) {
			input = filepath.Join(p.WorkDir, input)
		}
		return fileio.Contains(input, path)
	})
}

// isSource reports whether a file is source code. NAME.m does not count, because scripts also save models under that name.
func isSource(path string) bool {
	fileType := command.FileTypeOf(path)
	return fileType.Interpreter != "" || fileType.Compiler != "" || fileType.IsNative
}
