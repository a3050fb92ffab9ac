package code

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
)

//go:embed sitecustomize.py
var overlayHook []byte

// Overlay makes Python read copies in place of some files. The files keep their paths, and the script its working directory, so it finds and
// writes all other files as before. A copy of the whole project would not behave like that, because searches do not follow its links.
type Overlay struct {
	Dir string // belongs at the beginning of PYTHONPATH
}

// OverlaidFile is a file of an [Overlay]. A trial may write it before it reads it, so the copy counts only while the file stays as it is now.
// Without a copy, only its writes are recorded.
type OverlaidFile struct{ Path, Copy string }

// Create creates the overlay's directory.
func (o Overlay) Create(files []OverlaidFile) error {
	var list []byte
	for _, f := range files {
		modified := ""
		if info, err := os.Stat(f.Path); err == nil {
			modified = fmt.Sprint(info.ModTime().UnixNano())
		}
		list = fmt.Appendf(list, "%s\x00%s\x00%s\x00", fileio.ResolveLinks(f.Path), f.Copy, modified)
	}
	return errors.Join(
		os.MkdirAll(o.Dir, 0o755),
		os.WriteFile(filepath.Join(o.Dir, "files"), list, 0o644),
		os.WriteFile(filepath.Join(o.Dir, "sitecustomize.py"), overlayHook, 0o644),
	)
}

// WasUsed reports whether a process has read the copy of a file, or of any file if the path is empty. None does if a wrapper replaces PYTHONPATH.
func (o Overlay) WasUsed(path string) bool {
	return o.hasRecord("used", path)
}

// WasBypassed reports whether a process has read the file itself, because it was written after the overlay was created.
func (o Overlay) WasBypassed(path string) bool { return o.hasRecord("bypassed", path) }

// WrittenFiles returns the real paths of the files that a process has opened for writing, or replaced.
func (o Overlay) WrittenFiles() []string { return o.records("written") }

func (o Overlay) hasRecord(list, path string) bool {
	files := o.records(list)
	if path == "" {
		return len(files) > 0
	}
	return slices.Contains(files, fileio.ResolveLinks(path))
}

func (o Overlay) records(list string) []string {
	paths, _ := os.ReadFile(filepath.Join(o.Dir, list)) // the first entry creates it
	return strings.FieldsFunc(string(paths), func(r rune) bool { return r == 0 })
}
