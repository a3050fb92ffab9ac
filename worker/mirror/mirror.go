// Package mirror makes a directory tree show the files of a project, for views and snapshots.
//
// os.walk and Path.rglob search a directory that is a link, but they do not enter links that they find in it. So below the working directory
// and beside it, a directory is either one link, or it is real with all its subdirectories, and only its files are links. Only a large
// directory that must be real has links to subdirectories. Such a directory is called partial.
//
// [Mirror.Build] first plans a list of steps, so that it can drop the plan for a directory that turns out to need too many links.
package mirror

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/worker/code"
)

// Mirror describes a tree. Names are paths with slashes, relative to From and To. What To already has stays. The functions may be nil.
type Mirror struct {
	From, To   string
	Root, Work string // the names of the repository and of the working directory

	Needs func(dir string) bool  // the directory must be real
	Hides func(name string) bool // the entry is absent, unless it is needed or copied
	// Copies selects the repository's files that Copy creates. Their directories are real unless they are large.
	Copies func(file string) bool
	Copy   func(file string) error
	// Replaces reports whether a link can take the place of a directory of To that is too large to complete.
	Replaces func(dir string) bool
}

// How many links a directory may have to be mirrored completely, if it must be real, and if it only has files to copy.
const maxNeeded, maxOptional = 20_000, 2_000

// TopDir returns the directory to mirror for a repository. It is two levels higher, so that a path such as ../../data works. A parent such as
// /home or /tmp may be too large to link for each trial, so only the first level is unconditional.
func TopDir(root string) string {
	const few = 500
	top := filepath.Dir(root)
	if _, small, _ := code.ListDir(filepath.Dir(top), few); small {
		return filepath.Dir(top)
	}
	return top
}

type action int

const (
	makeDir action = iota
	makeLink
	makeCopy
	remove
	notePartial
	fail // the directory could not be listed
)

type step struct {
	action
	name string
}

// Build completes the tree. It may be repeated to follow the project. It returns the directories in which a recursive search misses files.
func (m Mirror) Build() (partial []string, err error) {
	for _, s := range m.planRealDir(".", nil) {
		switch s.action {
		case makeDir:
			err = os.Mkdir(m.targetPath(s.name), 0o755)
		case makeLink:
			err = fileio.Symlink(m.sourcePath(s.name), m.targetPath(s.name))
			if errors.Is(err, fileio.ErrNoSymlinks) && (!contains(m.Root, s.name) || path.Base(s.name) == ".git") {
				err = nil // few scripts need these, and they fail with a clear error
			}
		case makeCopy:
			err = m.Copy(s.name)
		case remove:
			err = fileio.RemoveTree(m.targetPath(s.name))
		case fail:
			err = fmt.Errorf("cannot list the directory %s", m.sourcePath(s.name))
		case notePartial:
			if !slices.Contains(partial, s.name) {
				partial = append(partial, s.name)
			}
		}
		if err != nil && !errors.Is(err, fs.ErrExist) { // another worker of the home may complete the same snapshot
			return nil, err
		}
	}
	return partial, nil
}

func (m Mirror) sourcePath(name string) string {
	return filepath.Join(m.From, filepath.FromSlash(name))
}
func (m Mirror) targetPath(name string) string { return filepath.Join(m.To, filepath.FromSlash(name)) }

func matches(condition func(string) bool, name string) bool {
	return condition != nil && condition(name)
}

func contains(dir, name string) bool { return dir == "." || strings.HasPrefix(name+"/", dir+"/") }

// planRealDir returns the steps that make a directory real. With a budget of links, its subdirectories are real too, and the steps are incomplete
// if it becomes negative. Without one, each subdirectory is decided separately.
func (m Mirror) planRealDir(dir string, budget *int) []step {
	inTarget := map[string]fs.FileMode{}
	maxEntries := math.MaxInt32 - 1
	present, err := os.ReadDir(m.targetPath(dir))
	for _, e := range present {
		inTarget[e.Name()] = e.Type()
	}
	isNeeded := err == nil || matches(m.Needs, dir)
	if budget != nil && !matches(m.Hides, dir) {
		maxEntries = *budget + len(inTarget) + maxOptional
	}
	entries, complete, err := code.ListDir(m.sourcePath(dir), maxEntries)
	isCopied := func(e fs.DirEntry) bool { return m.shouldCopy(path.Join(dir, e.Name()), e) }
	switch {
	case err != nil:
		return []step{{fail, dir}}
	case !complete: // it exceeds the budget
		*budget = -1
		return nil
	case budget == nil || isNeeded: // it becomes real, whatever it has
	case matches(m.Hides, dir) && !slices.ContainsFunc(entries, isCopied):
		return nil
	case slices.Contains([]string{".git", "node_modules"}, path.Base(dir)) || code.IsToolDir(m.sourcePath(dir), entries):
		return m.planLink(dir)
	}

	steps := []step{{makeDir, dir}}
	for _, e := range entries {
		mode, exists := inTarget[e.Name()]
		delete(inTarget, e.Name())
		steps = append(steps, m.planEntry(path.Join(dir, e.Name()), e, mode, exists, budget)...)
		if budget != nil && *budget < 0 {
			return nil
		}
	}

	for name, mode := range inTarget { // the project no longer has these
		name = path.Join(dir, name)
		if mode&fs.ModeSymlink != 0 {
			if target, _ := os.Readlink(m.targetPath(name)); target == m.sourcePath(name) {
				steps = append(steps, step{remove, name})
			}
		} else if contains(name, m.Work) { // a parent may allow no listing
			steps = append(steps, m.planRealDir(name, nil)...)
		}
	}
	return steps
}

func (m Mirror) shouldCopy(name string, e fs.DirEntry) bool {
	return e.Type().IsRegular() && contains(m.Root, name) && matches(m.Copies, name)
}

// planEntry returns the steps for an entry of the project. exists says that To has one of that name, with a mode.
func (m Mirror) planEntry(name string, e fs.DirEntry, mode fs.FileMode, exists bool, budget *int) []step {
	isNeeded := func() bool { return mode.IsDir() || matches(m.Needs, name) }
	isNeededLinkToDir := e.Type()&fs.ModeSymlink != 0 && isNeeded() && fileio.IsDir(m.sourcePath(name))
	isDirectory := e.IsDir() || isNeededLinkToDir
	switch {
	case e.Name() == "__pycache__": // left out
	case exists && !mode.IsDir():
		if e.IsDir() {
			return m.planPartialNote(name)
		}
	case isDirectory && budget != nil:
		return m.planRealDir(name, budget)
	case isDirectory:
		return m.planLinkOrDir(name, isNeeded())
	case exists: // a directory of To stays in place of the file
	case m.shouldCopy(name, e):
		return []step{{makeCopy, name}}
	default:
		steps := m.planLink(name)
		if budget != nil {
			*budget -= len(steps)
		}
		return steps
	}
	return nil
}

// planLinkOrDir decides between a link and a real directory.
func (m Mirror) planLinkOrDir(dir string, isNeeded bool) []step {
	if contains(dir, m.Work) {
		return m.planRealDir(dir, nil)
	}
	if isNeeded {
		budget := maxNeeded
		if steps := m.planRealDir(dir, &budget); budget >= 0 {
			return steps
		}
		if matches(m.Replaces, dir) {
			return slices.Concat([]step{{remove, dir}}, m.planLink(dir), m.planPartialNote(dir))
		}
		return m.planRealDir(dir, nil)
	}
	if m.Copies != nil && contains(m.Root, dir) && !code.IsGenerated(m.sourcePath(dir)) {
		budget := maxOptional
		if steps := m.planRealDir(dir, &budget); slices.ContainsFunc(steps, func(s step) bool { return s.action == makeCopy }) {
			return steps
		}
	}
	return append(m.planLink(dir), m.planPartialNote(dir)...)
}

func (m Mirror) planLink(name string) []step {
	if matches(m.Hides, name) {
		return nil
	}
	return []step{{makeLink, name}}
}

// planPartialNote notes that a recursive search of its parent does not enter a directory that is a link.
func (m Mirror) planPartialNote(dir string) []step {
	if contains(path.Dir(dir), m.Work) || matches(m.Hides, dir) || code.IsGenerated(m.sourcePath(dir)) {
		return nil
	}
	return []step{{notePartial, path.Dir(dir)}}
}
