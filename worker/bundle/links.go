package bundle

import (
	"archive/tar"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// A symbolic link to a file inside the checkpoint directory is packed as that file, and so is a link that the script names as its
// checkpoint. All other links are packed as links: a link to a directory could form a loop, and what a link outside the directory
// points to, such as a dataset, does not belong to the trial.

// resolveWithin follows all links in a path, and reports whether the target exists and is in dir.
func resolveWithin(dir, p string) (target string, inside bool) {
	base, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", false
	}
	if target, err = filepath.EvalSymlinks(p); err != nil {
		return "", false
	}
	rel, err := filepath.Rel(base, target)
	return target, err == nil && filepath.IsLocal(rel) && (rel != "." || filepath.Clean(p) == filepath.Clean(dir))
}

// portableTarget returns the target of the link at path p, whose name in the checkpoint directory dir is given. An absolute target in
// dir becomes relative, so that it survives a move of the directory.
func portableTarget(dir, p, name string) (string, error) {
	to, err := os.Readlink(p)
	if err != nil || !filepath.IsAbs(to) {
		return filepath.ToSlash(to), err
	}
	resolved, _ := filepath.EvalSymlinks(dir) // scripts often resolve their output directory
	for _, base := range []string{dir, resolved} {
		if in, err := filepath.Rel(base, to); err == nil && filepath.IsLocal(in) {
			to, err = filepath.Rel(filepath.Dir(filepath.FromSlash(name)), in)
			return filepath.ToSlash(to), err
		}
	}
	return to, nil
}

// MakeLinksRelative rewrites the absolute links within a directory that is about to be moved. Its bundle stays the same.
func MakeLinksRelative(dir string) error {
	return filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.Type()&fs.ModeSymlink == 0 {
			return err
		}
		name, err := filepath.Rel(dir, p)
		if err != nil {
			return err
		}
		to, err := portableTarget(dir, p, name)
		if before, _ := os.Readlink(p); err != nil || filepath.ToSlash(before) == to {
			return err
		}
		parent, err := os.Stat(filepath.Dir(p))
		if err != nil {
			return err
		}
		fresh := p + ".swath-link"
		if err := os.Symlink(filepath.FromSlash(to), fresh); err != nil {
			return err
		}
		return errors.Join(os.Rename(fresh, p), os.Chtimes(filepath.Dir(p), parent.ModTime(), parent.ModTime()))
	})
}

// createLinks creates the links of an unpacked checkpoint. It refuses a link below another link.
func createLinks(dir string, links []tar.Header) (err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	created := map[string]bool{}
	for _, h := range links {
		name := filepath.Clean(filepath.FromSlash(h.Name))
		for parent := name; parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
			if created[parent] {
				return fmt.Errorf("unpack a checkpoint: %.200q is below a link", h.Name)
			}
		}
		if err := errors.Join(root.MkdirAll(filepath.Dir(name), 0o755), root.Symlink(filepath.FromSlash(h.Linkname), name)); err != nil {
			return fmt.Errorf("unpack a checkpoint: %w", err)
		}
		created[name] = true
	}
	return nil
}
