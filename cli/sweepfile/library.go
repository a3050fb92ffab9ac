package sweepfile

import (
	"fmt"
	"strings"

	"swath/internal/fileio"
	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/library"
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
