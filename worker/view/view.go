// Package view gives an attempt its own view of the project, in which the paths of the sweep file's key outputs are private.
//
// A view is a directory tree that mirrors the project and the directories around it, so it needs no privileges:
//
//   - Source files are copies, because scripts resolve their own location and write beside it.
//   - Outputs start absent. The script creates them as real files, because it may rename, remove or recreate them. A directory that is
//     listed by name and exists in the project starts with only its source files. An output that the key data also lists starts as a copy.
//   - The config files of the key settings have the trial's parameters (settings.go).
//   - Everything else is a symbolic link, so datasets stay shared. Package mirror decides which directories are real.
//
// Outputs reach the trial's checkpoint directory as hard links (store.go), so package upload treats them like any checkpoint. Other new
// files go to the project when the attempt ends (publish.go). A view's state is on disk, and the next agent can finish both steps.
// [Remove] saves a view's new files before it deletes the view.
//
// Some libraries key their caches by absolute paths. So unless the sweep resumes from checkpoints, the trials that run one after the other
// in a slot all have their view at the same path (slotpath.go).
package view

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/mirror"
)

// Project is what a view shows.
type Project struct {
	Dir         string   // the working directory
	Root        string   // the repository or snapshot that has Dir
	Files       []string // the program's own files, which are copied even if a walk of the project does not reach them
	Outputs     sweeps.Outputs
	EditedFiles []code.EditedFile // by their paths relative to Dir
	// PinnedFiles are copied from PinnedDir instead of Dir. Their paths are relative to both.
	PinnedDir   string
	PinnedFiles []string
	// StartingModels are the files or directories among Outputs of which the view has a copy, by their paths relative to Dir.
	StartingModels []string
	Paths          *PathFinder // finds the paths that are redirected in EditedFiles; nil for none
	Slot           string      // the slot whose path the view should have, or [AnySlot]; empty for its own path
	// AwaitSlot waits a moment while another view has that slot, and reports whether to try again.
	AwaitSlot func(path string) bool
}

// View is an attempt's view of its project. Its methods may be called by any goroutine.
type View struct {
	dir string // has the tree and stateFile

	mu sync.Mutex
	state
	// PartialDirs are the directories in which a recursive search misses files; see package mirror.
	PartialDirs    []string
	lacksHardLinks bool // a hard link has failed, so stored outputs may be copies
	removing       bool // its state is no longer saved, which would fail on a full disk
}

// stateFile exists from the moment that a script may run in the view.
const stateFile = "view.json"

// state is the content of stateFile. Names are paths with slashes, relative to Top.
type state struct {
	Top     string           `json:"top"`  // the directory that the tree mirrors
	Root    string           `json:"root"` // the name of the repository
	Work    string           `json:"work"` // the name of the working directory
	Outputs sweeps.Outputs   `json:"outputs"`
	Copies  map[string]stamp `json:"copies"` // the source files, by name
	Hidden  uint64           `json:"hidden"` // the signature of the project's own files at the output paths
	Store   string           `json:"store"`  // the checkpoint directory
	// Stored has the path in Store of each output, by name.
	Stored map[string]string `json:"stored"`
	// Edited has the parameters that arrive only in each config file, by name.
	Edited map[string][]string `json:"edited,omitempty"`
	// Label distinguishes the attempt's files from those of other trials in the project.
	Label  string `json:"label"`
	Closed bool   `json:"closed"`
	// Name is that of the view's own directory. Slot is the slot at whose path the script runs; empty for none.
	Name string `json:"name,omitempty"`
	Slot string `json:"slot,omitempty"`
}

// stamp tells whether a file has been written to.
type stamp struct {
	Size     int64 `json:"size"`
	Modified int64 `json:"modified"`
}

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

// Create builds a view in dir, which must not exist. The outputs that the checkpoint directory store already has are restored.
func Create(dir string, p Project, store, label string) (*View, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return nil, err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	v := &View{state: state{Copies: map[string]stamp{}, Stored: map[string]string{}, Store: store, Label: label, Name: filepath.Base(dir)}}
	if err := v.create(dir, p); err != nil {
		return nil, errors.Join(err, fileio.RemoveTree(cmp.Or(v.dir, dir))) // no script has run there
	}
	return v, nil
}

func (v *View) create(dir string, p Project) (err error) {
	if v.dir, err = resolve(dir); err != nil {
		return err
	}
	if err := v.chooseLayout(p); err != nil {
		return err
	}
	if err := v.build(p); err != nil {
		return err
	}
	v.Hidden = v.hiddenSignature()
	if err := v.restoreOutputs(); err != nil {
		return err
	}
	if p.Slot != "" {
		if err := v.enterSlot(p); err != nil {
			return err
		}
	}
	if err := v.writeConfigFiles(p); err != nil { // last, because a checkpoint may have the config of a parent
		return err
	}
	return v.save()
}

// chooseLayout chooses the directory that the tree mirrors, which has all outputs and config files.
func (s *state) chooseLayout(p Project) error {
	work, err := resolve(p.Dir)
	if err != nil {
		return err
	}
	root, err := resolve(p.Root)
	if err != nil || !fileio.Contains(root, work) {
		root = work
	}
	s.Top = mirror.TopDir(root)
	inside := slices.Clone(p.Outputs)
	for _, f := range p.EditedFiles {
		inside = append(inside, f.Path)
	}
	for _, pattern := range inside {
		for !fileio.Contains(s.Top, filepath.Join(work, filepath.FromSlash(pattern))) {
			s.Top = filepath.Dir(s.Top)
		}
	}
	s.Root, s.Work = relativeName(s.Top, root), relativeName(s.Top, work)
	for _, pattern := range p.Outputs {
		inTop := path.Join(sweeps.LiteralPattern(s.Work), pattern)
		if !filepath.IsLocal(filepath.FromSlash(inTop)) || (sweeps.Outputs{inTop}).Covers(s.Work) {
			return fmt.Errorf("%w: the output %s is not a path beside or below the working directory %s", sweeps.ErrInvalid, pattern, work)
		}
		s.Outputs = append(s.Outputs, inTop)
	}
	return nil
}

// Open returns the view in a directory; nil if there is none in which a script may have run.
func Open(dir string) (*View, error) {
	v := &View{}
	dir = currentDir(dir)
	err := fileio.ReadJSON(filepath.Join(dir, stateFile), &v.state)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	v.dir, err = resolve(dir)
	return v, err
}

func (v *View) save() error {
	if v.removing {
		return nil
	}
	return fileio.ReplaceJSON(filepath.Join(v.dir, stateFile), &v.state)
}

func (v *View) treeDir() string { return filepath.Join(v.dir, "tree") }

// inView and inProject return the two paths of a name.
func (v *View) inView(name string) string {
	return filepath.Join(v.treeDir(), filepath.FromSlash(name))
}
func (s *state) inProject(name string) string { return filepath.Join(s.Top, filepath.FromSlash(name)) }

// Dir returns the working directory in the view.
func (v *View) Dir() string { return v.inView(v.Work) }

// SourceCopyOf returns the copy of the source file at an absolute path; any other text is returned as it is.
func (v *View) SourceCopyOf(text string) string {
	if !filepath.IsAbs(text) {
		return text
	}
	if name, in := v.nameOf(text); in && v.Copies[name] != (stamp{}) {
		return v.inView(name)
	}
	return text
}

// SearchPath returns a list such as PYTHONPATH, in which the repository's directories are those of the view.
func (v *View) SearchPath(list string) string {
	dirs := filepath.SplitList(list)
	for i, dir := range dirs {
		if name, in := v.nameOf(dir); filepath.IsAbs(dir) && in && fileio.IsDir(v.inView(name)) {
			dirs[i] = v.inView(name)
		}
	}
	return strings.Join(dirs, string(filepath.ListSeparator))
}

// nameOf returns the name of a path, and whether it is in the repository.
func (s *state) nameOf(file string) (name string, inRepository bool) {
	resolved, err := resolve(file)
	if err != nil || !fileio.Contains(s.inProject(s.Root), resolved) {
		return "", false
	}
	return relativeName(s.Top, resolved), true
}

// NameInWorkDir returns the path of a file of the view relative to its working directory, with slashes.
func (v *View) NameInWorkDir(file string) (name string, isInView bool) {
	return relativeName(v.Dir(), file), fileio.Contains(v.treeDir(), file)
}

// Written returns the paths of the files that the script has created in the view, including restored outputs.
func (v *View) Written() (files []string) {
	_ = v.walkWrittenFiles(".", func(string) bool { return true }, func(name string, _ fs.FileInfo) error { // the script may be removing files
		files = append(files, v.inView(name))
		return nil
	})
	return files
}

// walkWrittenFiles visits the files and links below a name that are the script's own. enter selects the directories.
func (v *View) walkWrittenFiles(root string, enter func(dir string) bool, visit func(name string, info fs.FileInfo) error) error {
	return filepath.WalkDir(v.inView(root), func(file string, d fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}
		name := relativeName(v.treeDir(), file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case d.IsDir() && d.Name() == "__pycache__", d.IsDir() && name != root && !enter(name):
			return fs.SkipDir
		case d.IsDir() || !v.isWrittenByScript(name, info):
			return nil
		}
		return visit(name, info)
	})
}

// isWrittenByScript reports whether the script made an entry that is no directory. Sockets and pipes have no content, and do not count.
func (v *View) isWrittenByScript(name string, info fs.FileInfo) bool {
	if info.Mode()&fs.ModeSymlink != 0 {
		return linkTarget(v.inView(name)) != v.inProject(name)
	}
	original, isCopy := v.Copies[name]
	return info.Mode().IsRegular() && (!isCopy || original != stampOf(info))
}

// Close ends the view's use, after the script has ended: the checkpoint directory gets the final outputs, and the project gets the other
// new files. What the project cannot take goes to fallbackDir. The view keeps its files until Remove. Close may be repeated.
func (v *View) Close(fallbackDir string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.Closed {
		return nil
	}
	if err := errors.Join(v.storeOutputs(), v.publish(".", fallbackDir)); err != nil {
		return err
	}
	v.Closed = true
	return v.save()
}

// Remove frees a directory that may have a view. It closes the view first. If that fails, the files may have no other copy, so they are
// moved aside, and the error says where to.
func Remove(dir, fallbackDir string) error {
	v, err := Open(dir)
	if v != nil && err == nil {
		v.removing = true
		err = v.Close(fallbackDir)
		v.LeaveSlot() // a half-removed view would keep the slot's path forever
		dir = v.dir
		if err == nil {
			err = os.Remove(filepath.Join(dir, stateFile)) // first, or closing a half-removed view would delete stored outputs
		}
	}
	if err == nil {
		return fileio.RemoveTree(dir)
	}
	aside := filepath.Join(filepath.Dir(dir), ".kept", filepath.Base(dir))
	if failed := errors.Join(os.MkdirAll(filepath.Dir(aside), 0o755), os.Rename(dir, unusedPath(aside))); failed != nil {
		return errors.Join(err, failed)
	}
	return fmt.Errorf("the files that the script wrote are kept in %s: %w", filepath.Dir(aside), err)
}
