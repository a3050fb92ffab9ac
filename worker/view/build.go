package view

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/mirror"
)

// build creates the tree of a view.
func (v *View) build(p Project) (err error) {
	sources, needed := map[string]bool{}, map[string]bool{}
	// A needed directory is a real one in the view, instead of a link.
	needWithParents := func(dir string) {
		for ; dir != "." && !needed[dir]; dir = path.Dir(dir) {
			needed[dir] = true
		}
	}
	for i, file := range p.Files {
		name, inRepository := v.nameOf(file)
		if !inRepository || isData(file) {
			continue
		}
		sources[name] = true
		// A loader may lie in a dataset that is too large to mirror. Its data matters more than its own path.
		if i == 0 || !command.IsDataName(path.Base(path.Dir(name))) || v.Outputs.Covers(name) {
			needWithParents(path.Dir(name))
		}
	}
	for _, f := range p.EditedFiles {
		needWithParents(path.Dir(path.Join(v.Work, f.Path)))
	}
	if err := os.MkdirAll(v.Dir(), 0o755); err != nil {
		return err
	}
	for _, file := range p.PinnedFiles { // the mirror keeps what the tree has
		if err := v.copyIntoView(filepath.Join(p.PinnedDir, file), path.Join(v.Work, file)); err != nil {
			return err
		}
	}
	v.PartialDirs, err = mirror.Mirror{
		From: v.Top, To: v.treeDir(), Root: v.Root, Work: v.Work,
		Needs: func(dir string) bool {
			isListedByName := slices.Contains(v.Outputs, sweeps.LiteralPattern(dir))
			return needed[dir] || isListedByName || v.Outputs.MayBeInside(dir)
		},
		Hides:  v.Outputs.Covers,
		Copies: func(file string) bool { return sources[file] || code.IsScript(file) },
		Copy:   v.copySource,
	}.Build()
	for _, model := range p.StartingModels {
		err = errors.Join(err, v.copyIntoView(filepath.Join(p.Dir, model), path.Join(v.Work, model)))
	}
	return err
}

// copyIntoView copies a file or a directory to a name, unless the view has that file.
func (v *View) copyIntoView(from, name string) error {
	if fileio.IsDir(from) {
		entries, err := os.ReadDir(from)
		for _, e := range entries {
			err = errors.Join(err, v.copyIntoView(filepath.Join(from, e.Name()), path.Join(name, e.Name())))
		}
		return err
	}
	if v.Copies[name] != (stamp{}) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(v.inView(name)), 0o755); err != nil {
		return err
	}
	info, err := copyAndStat(from, v.inView(name))
	if err == nil {
		v.Copies[name] = stampOf(info)
	}
	return err
}

// isData reports whether a file that the command names is neither a script nor a program, such as a dataset or a model.
func isData(file string) bool {
	info, err := os.Stat(file)
	if err != nil {
		return true
	}
	return !code.IsScript(file) && (info.Mode()&0o111 == 0 || filepath.Ext(file) != "")
}

func (v *View) copySource(name string) error {
	info, err := copyAndStat(v.inProject(name), v.inView(name))
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) { // the script gets these errors, too
		return fileio.Symlink(v.inProject(name), v.inView(name))
	}
	if err == nil {
		v.Copies[name] = stampOf(info)
	}
	return err
}
