package view

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"swath/internal/fileio"
)

// maxCopied is the size up to which the project gets a copy instead of a hard link. The view's file may be the trial's result, which is
// read later, and by then another trial may have overwritten the project's file.
const maxCopied = 1 << 20

// publish gives the project the new files below a directory of the view that are no outputs.
func (v *View) publish(dir, fallbackDir string) error {
	entries, err := os.ReadDir(v.inView(dir))
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		info, statErr := e.Info()
		if statErr != nil {
			err = errors.Join(err, statErr)
		} else if !v.Outputs.Covers(name) && e.Name() != "__pycache__" && (e.IsDir() || v.isWrittenByScript(name, info)) {
			err = errors.Join(err, v.publishOrKeep(name, e.IsDir(), fallbackDir))
		}
	}
	return err
}

// publishOrKeep gives the project a file or directory, or else puts it into fallbackDir.
func (v *View) publishOrKeep(name string, isDirectory bool, fallbackDir string) error {
	mustMerge := func() bool { return isDirectory && fileio.IsDir(v.inProject(name)) }
	if !mustMerge() && v.publishEntry(name, v.inProject(name)) == nil {
		return nil
	}
	if mustMerge() { // another trial may have published it just now
		return v.publish(name, fallbackDir)
	}
	to := filepath.Join(fallbackDir, filepath.FromSlash(name))
	return errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), v.publishEntry(name, to))
}

// publishEntry puts a file or a new directory at a path in one step, so that no trial sees half of a dataset. It overwrites nothing: if
// the path has another file, both are kept.
func (v *View) publishEntry(name, to string) error {
	if sameContent(v.inView(name), to) {
		return nil
	}
	staged := filepath.Join(filepath.Dir(to), ".swath-"+rand.Text())
	defer func() { _ = fileio.RemoveTree(staged) }() // it has only duplicates
	isEmpty := true
	err := v.walkWrittenFiles(name, func(dir string) bool { return !v.Outputs.Covers(dir) }, func(file string, info fs.FileInfo) error {
		if v.Outputs.Covers(file) {
			return nil
		}
		isEmpty = false
		target := filepath.Join(staged, filepath.FromSlash(file[len(name):]))
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		return v.linkOrCopy(v.inView(file), target, info, info.Size() > maxCopied)
	})
	if err != nil || isEmpty {
		return err
	}
	err = renameWithoutReplacing(staged, to)
	switch {
	case !errors.Is(err, fs.ErrExist), fileio.IsDir(staged) && fileio.IsDir(to):
		return err
	case sameContent(staged, to):
		return nil
	}
	return renameWithoutReplacing(staged, unusedPath(to+"."+v.Label))
}
