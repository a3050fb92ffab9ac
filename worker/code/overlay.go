package code

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
)

var (
	//go:embed sitecustomize.py
	siteCustomize []byte
	//go:embed swath_hooks.py
	pythonHooks []byte
)

// InstallHooks writes the Python modules of all overlays to a directory, which belongs at the beginning of PYTHONPATH.
func InstallHooks(dir string) error {
	return errors.Join(
		os.MkdirAll(dir, 0o755),
		fileio.Replace(filepath.Join(dir, "swath_hooks.py"), pythonHooks),
		fileio.Replace(filepath.Join(dir, "sitecustomize.py"), siteCustomize),
	)
}

// Overlay makes Python record the files that it opens, and read copies in place of some. The files keep their paths, and the script its working
// directory, so it finds and writes all other files as before. A copy of the whole project would not behave like that, because searches do not
// follow its links.
type Overlay struct {
	Dir string // has the list of copies and the record; absolute
	// RecordsFreshReads asks for entries of [OpFreshRead], which cost a call of stat for each file outside the roots too.
	RecordsFreshReads bool
}

// OverlaidFile is a file of an [Overlay]. A trial may write it before it reads it, so the copy counts only while the file stays as it is now.
type OverlaidFile struct{ Path, Copy string }

// Create returns the variable that selects the overlay. Only the files at or below some absolute roots are recorded.
func (o Overlay) Create(files []OverlaidFile, roots []string) (variable string, err error) {
	variable = "SWATH_OVERLAY=" + o.Dir
	for _, root := range roots {
		variable += "\n" + strings.TrimSuffix(root, string(filepath.Separator)) + string(filepath.Separator)
	}
	if o.RecordsFreshReads {
		variable += fmt.Sprint("\n*", time.Now().UnixNano())
	}
	var list []byte
	for _, f := range files {
		modified := ""
		if info, err := os.Stat(f.Path); err == nil {
			modified = fmt.Sprint(info.ModTime().UnixNano())
		}
		list = fmt.Appendf(list, "%s\x00%s\x00%s\x00", fileio.ResolveLinks(f.Path), f.Copy, modified)
	}
	if list != nil {
		err = os.WriteFile(filepath.Join(o.Dir, "copies"), list, 0o644)
	}
	return variable, err
}

// Operation is what Python has done with a file.
type Operation string

// The operations. The last four name no file.
const (
	OpRead          Operation = "read"
	OpWrite         Operation = "write"
	OpCopy          Operation = "copy"           // or adding it to an archive, which is no use of the content
	OpNamed         Operation = "named"          // by a Python function, whose native code may have read it
	OpFreshRead     Operation = "fresh"          // of a file anywhere that is newer than the overlay
	OpGPUs          Operation = "gpus"           // the script has set CUDA_VISIBLE_DEVICES to Path
	OpInheritedGPUs Operation = "inherited-gpus" // an interpreter has started with that variable
	OpStart         Operation = "start"          // an interpreter has installed the hooks
	OpGap           Operation = "gap"            // even modules and models may be missing
)

// FileOpen is an entry of a record.
type FileOpen struct {
	Operation Operation `json:"operation"`
	Path      string    `json:"path"`
	Copy      string    `json:"-"` // what was read instead; mostly empty
	// These describe the file as it was found, with times in nanoseconds. They are 0 if it did not exist.
	Size     int64 `json:"size"`
	Modified int64 `json:"modified"`
	Changed  int64 `json:"-"`
}

// LastChange returns when the version that was found had arisen. The copy of a module in a view is as old as the module.
func (f FileOpen) LastChange() time.Time {
	if filepath.Ext(f.Path) == ".py" {
		return time.Unix(0, f.Modified)
	}
	return time.Unix(0, max(f.Modified, f.Changed))
}

// IsCurrent reports whether the file that was read is still as it was found.
func (f FileOpen) IsCurrent() bool {
	info, err := os.Stat(f.Source())
	return err == nil && info.Size() == f.Size && info.ModTime().UnixNano() == f.Modified
}

// Source returns the file whose content was read.
func (f FileOpen) Source() string {
	if f.Copy != "" {
		return f.Copy
	}
	return f.Path
}

// Opens is the record of an attempt. It is empty if no Python ran, or if a wrapper has replaced PYTHONPATH.
type Opens []FileOpen

// IsComplete reports whether the record has all modules and models that the observed interpreters have opened.
func (l Opens) IsComplete() bool {
	has := func(op Operation) bool {
		return slices.ContainsFunc(l, func(f FileOpen) bool { return f.Operation == op })
	}
	return has(OpStart) && !has(OpGap)
}

// ReadOpens returns the whole entries of the record from an offset on, and the offset of the next one.
func (o Overlay) ReadOpens(offset int) (opens Opens, next int) {
	const fieldsPerEntry = 4
	path := filepath.Join(o.Dir, "opens")
	if info, err := os.Stat(path); err != nil || info.Size() <= int64(offset) { // the first entry creates it
		return nil, offset
	}
	text, _ := os.ReadFile(path) // without it, the attempt counts as unobserved
	fields := strings.Split(string(text[min(offset, len(text)):]), "\x00")
	for ; len(fields) > fieldsPerEntry; fields = fields[fieldsPerEntry:] {
		f := FileOpen{Operation: Operation(fields[0]), Path: fields[1], Copy: fields[2]}
		_, _ = fmt.Sscan(fields[3], &f.Size, &f.Modified, &f.Changed) // a new file has none
		opens = append(opens, f)
		offset += len(fields[0]) + len(fields[1]) + len(fields[2]) + len(fields[3]) + fieldsPerEntry
	}
	return opens, offset
}
