package sweepfile

import (
	"fmt"
	"maps"
	"strings"

	"swath/internal/fileio"
	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

// ReadSource reads a sweep file, or the sweep of the library that @NAME means. If a file has that name, the file is
// read.
func (a *Loader) ReadSource(file string) ([]byte, error) {
	name, ok := strings.CutPrefix(file, "@")
	if !ok || fileio.IsFile(file) {
		source, err := a.ReadFile(file)
		if _, known := library.Get(file); known && err != nil {
			return nil, fmt.Errorf("%w\nhint: for the built-in sweep, write @%s", err, file)
		}
		return source, err
	}
	s, err := FromLibrary(name)
	return s.Source, err
}

// AsLibraryFileOf returns the file of an unfinished sweep that was started with the same @NAME and the same flags, and otherwise f. The
// library changes with swath and not by the user's edit, so the same command resumes the sweep as it began.
func (f *File) AsLibraryFileOf(sw *sweeps.Sweep) *File {
	isFromLibrary := strings.HasPrefix(f.Path, "@") && !fileio.IsFile(f.Path)
	if !isFromLibrary || sw.File != f.Path || sw.State.Terminal() || !maps.Equal(overrides(f.Written, f.Source), overrides(sw.Written, sw.Source)) {
		return f
	}
	stored := *f
	stored.Written = sw.Written
	return stored.withSource(sw.Source)
}

// overrides returns the digests of the values in a resolved source that differ from those written.
func overrides(written sweeps.KeyDigests, source []byte) sweeps.KeyDigests {
	digests := spec.DigestKeys(source)
	maps.DeleteFunc(digests, func(key, digest string) bool { return written[key] == digest })
	return digests
}

// FromLibrary returns the library sweep with the given name.
func FromLibrary(name string) (library.Sweep, error) {
	s, ok := library.Get(name)
	if ok {
		return s, nil
	}
	hint := ""
	if near := suggest.Nearest(name, LibraryNames("")); near != "" {
		hint = fmt.Sprintf(" (did you mean %s?)", near)
	}
	return s, fmt.Errorf("%w: there is no built-in sweep %q%s\nhint: list them with `swath library`", sweeps.ErrNotFound, name, hint)
}

// LibraryNames returns the names of the library sweeps, each prefixed with before.
func LibraryNames(before string) (names []string) {
	for _, s := range library.All() {
		names = append(names, before+s.Name)
	}
	return names
}
