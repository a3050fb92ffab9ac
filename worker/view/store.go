package view

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"

	"swath/sweeps"
)

// parentName stands for .. in the checkpoint directory, so that ../out/model.pt is stored as _up/out/model.pt.
const parentName = "_up"

// PathInStore returns where a checkpoint directory has an output, whose name is relative to the working directory.
func PathInStore(store, name string) string {
	return filepath.Join(store, filepath.FromSlash(strings.ReplaceAll("/"+name, "/..", "/"+parentName)))
}

// Sync updates the checkpoint directory with the outputs of a running script.
func (v *View) Sync() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.Closed {
		return nil
	}
	return v.storeOutputs()
}

// HasOutput reports whether the checkpoint directory has a file that one of some entries of outputs covers.
func (v *View) HasOutput(entries sweeps.Outputs) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name := range v.Stored {
		if entries.Covers(relativeName(v.Dir(), v.inView(name))) {
			return true
		}
	}
	return false
}

// IsStored reports whether a path is that of an output in the checkpoint directory.
func (v *View) IsStored(file string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	inStore := relativeName(v.Store, file)
	return v.Stored[v.nameOfStored(inStore)] == inStore
}

// storeOutputs makes the checkpoint directory have exactly the current outputs. The script's other files there stay as they are.
func (v *View) storeOutputs() error {
	listed, err := v.listOutputs()
	if err != nil {
		return err
	}
	return v.storeUntilStable(listed)
}

// storeUntilStable starts over if the script has added or removed an output since the listing. Otherwise, a link such as last.pt could be
// stored without the file that it has just been pointed to.
func (v *View) storeUntilStable(listed map[string]fs.FileInfo) error {
	const maxRounds = 4 // a script may add files all the time
	for range maxRounds {
		if err := v.storeListed(listed); err != nil {
			return err
		}
		again, err := v.listOutputs()
		if sameNames := maps.EqualFunc(listed, again, func(_, _ fs.FileInfo) bool { return true }); sameNames || err != nil {
			return err
		}
		listed = again
	}
	return v.storeListed(listed)
}

func (v *View) listOutputs() (map[string]fs.FileInfo, error) {
	outputs := map[string]fs.FileInfo{}
	leadsToOutput := func(dir string) bool { return v.Outputs.Covers(dir) || v.Outputs.MayBeInside(dir) }
	err := v.walkWrittenFiles(".", leadsToOutput, func(name string, info fs.FileInfo) error {
		if v.Outputs.Covers(name) {
			outputs[name] = info
		}
		return nil
	})
	return outputs, err
}

func (v *View) storeListed(outputs map[string]fs.FileInfo) (err error) {
	changed := false
	for name, inStore := range v.Stored {
		if outputs[name] == nil {
			err = errors.Join(err, v.removeStoredOutput(inStore))
			delete(v.Stored, name)
			changed = true
		}
	}
	for name, info := range outputs {
		if v.Stored[name] == "" {
			v.Stored[name] = relativeName(v.Store, unusedPath(PathInStore(v.Store, relativeName(v.Dir(), v.inView(name)))))
			changed = true
		}
		err = errors.Join(err, v.storeFile(name, info))
	}
	if changed {
		err = errors.Join(err, v.save())
	}
	return err
}

// storeFile makes the stored file of an output equal to the output.
func (v *View) storeFile(name string, info fs.FileInfo) error {
	from, to := v.inView(name), filepath.Join(v.Store, filepath.FromSlash(v.Stored[name]))
	stored, err := os.Lstat(to)
	switch {
	case err != nil:
		err = os.MkdirAll(filepath.Dir(to), 0o755)
	case info.Mode().IsRegular() && v.isStoredFileCurrent(info, stored):
		return nil
	case !info.Mode().IsRegular() && linkTarget(to) == v.portableTarget(from):
		return nil
	default:
		err = os.Remove(to)
	}
	if err == nil {
		err = v.linkOrCopy(from, to, info, true)
	}
	if errors.Is(err, fs.ErrNotExist) { // the script has just removed it
		return nil
	}
	return err
}

// isStoredFileCurrent reports whether a stored file is the output itself or, on a file system without hard links, a current copy.
func (v *View) isStoredFileCurrent(output, stored fs.FileInfo) bool {
	isCurrentCopy := v.lacksHardLinks && stampOf(output) == stampOf(stored)
	return os.SameFile(output, stored) || isCurrentCopy
}

// removeStoredOutput removes a stored output, and the directories that this leaves empty.
func (v *View) removeStoredOutput(inStore string) error {
	if err := os.Remove(filepath.Join(v.Store, filepath.FromSlash(inStore))); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	dir := path.Dir(inStore)
	for dir != "." && os.Remove(filepath.Join(v.Store, filepath.FromSlash(dir))) == nil {
		dir = path.Dir(dir)
	}
	return nil
}

// nameOfStored returns the name in the view of a path in the checkpoint directory.
func (v *View) nameOfStored(inStore string) string {
	dir := v.Work
	for strings.HasPrefix(inStore, parentName+"/") {
		dir = path.Dir(dir)
		inStore = strings.TrimPrefix(inStore, parentName+"/")
	}
	return path.Join(dir, inStore)
}

// restoreOutputs puts the outputs of a restored checkpoint into the view.
func (v *View) restoreOutputs() error {
	return filepath.WalkDir(v.Store, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		inStore := relativeName(v.Store, file)
		name := v.nameOfStored(inStore)
		if !v.Outputs.Covers(name) {
			return nil
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		_ = os.Remove(v.inView(name)) // the script may have replaced a source file
		if err := os.MkdirAll(filepath.Dir(v.inView(name)), 0o755); err != nil {
			return err
		}
		v.Stored[name] = inStore
		return v.linkOrCopy(file, v.inView(name), info, true)
	})
}
