package view

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// linkOrCopy creates a file or link like another one. share allows a hard link, which takes no time and no space.
func (v *View) linkOrCopy(from, to string, info fs.FileInfo, share bool) error {
	if info.Mode()&fs.ModeSymlink != 0 {
		return fileio.Symlink(v.portableTarget(from), to)
	}
	if share && os.Link(from, to) == nil {
		return nil
	}
	_, err := copyAndStat(from, to)
	v.lacksHardLinks = v.lacksHardLinks || (share && err == nil)
	return err
}

// portableTarget returns the target of a link. An absolute target in the view becomes relative, so that it outlives the view.
func (v *View) portableTarget(link string) string {
	target := linkTarget(link)
	if filepath.IsAbs(target) && fileio.Contains(v.treeDir(), target) {
		return filepath.FromSlash(relativeName(filepath.Dir(link), target))
	}
	return target
}

// linkTarget returns the target of a link; empty for anything else.
func linkTarget(link string) string {
	target, _ := os.Readlink(link)
	return target
}

// copyAndStat copies a file with its permissions and its time to a new path, and describes the copy.
func copyAndStat(from, to string) (fs.FileInfo, error) {
	if err := fileio.CopyFile(from, to, false); err != nil {
		return nil, err
	}
	return os.Lstat(to)
}

// renameWithoutReplacing gives a file or directory a path that must be unused. from may remain as a hard link.
func renameWithoutReplacing(from, to string) error {
	if info, err := os.Lstat(from); err == nil && info.Mode().IsRegular() {
		if err := os.Link(from, to); err == nil || errors.Is(err, fs.ErrExist) { // unlike a rename, this never replaces a file
			return err
		}
	}
	if _, err := os.Lstat(to); err == nil {
		return fs.ErrExist
	}
	return os.Rename(from, to)
}

// unusedPath returns a path, with a number appended if it is in use.
func unusedPath(path string) string {
	unused := path
	for n := 2; ; n++ {
		if _, err := os.Lstat(unused); err != nil {
			return unused
		}
		unused = fmt.Sprintf("%s.%d", path, n)
	}
}

// sameContent reports whether two paths are files with the same bytes, or links with the same target.
func sameContent(a, b string) bool {
	if target := linkTarget(a); target != "" {
		return target == linkTarget(b)
	}
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	if errA != nil || errB != nil || !first.Mode().IsRegular() || !second.Mode().IsRegular() || first.Size() != second.Size() {
		return false
	}
	if os.SameFile(first, second) {
		return true
	}
	sum := digest(a)
	return sum != nil && bytes.Equal(sum, digest(b))
}

// digest returns the SHA-256 of a file; nil if it cannot be read.
func digest(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // opened for reading
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return nil
	}
	return hash.Sum(nil)
}

// resolve returns the absolute path of an existing file, without links.
func resolve(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}

// relativeName returns a path relative to a directory, with slashes.
func relativeName(dir, path string) string {
	name, _ := filepath.Rel(dir, path) // it fails only for another volume, where no name matches anything
	return filepath.ToSlash(name)
}
