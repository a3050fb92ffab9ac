// Package library holds the sweeps that ship with swath, inside the binary. Each is a sweep file of this directory,
// and runs by its name from any directory: swath run @quickstart.
//
// The first line of a file's comment is the question that the sweep answers. A line "Takes ..." says how long the
// sweep takes.
package library

import (
	"embed"
	"path"
	"strings"
)

//go:embed *.yaml
var files embed.FS

// Sweep is a sweep of the library.
type Sweep struct {
	Name     string
	Question string // in words
	RunTime  string // how long, on which hardware
	Source   []byte // the sweep file
}

// All returns the sweeps, in the order of their names.
func All() []Sweep {
	var list []Sweep
	entries, _ := files.ReadDir(".") // embedded files can always be read
	for _, e := range entries {
		source, _ := files.ReadFile(e.Name())
		s := Sweep{Name: strings.TrimSuffix(e.Name(), path.Ext(e.Name())), Source: source}
		for line := range strings.Lines(string(source)) {
			text, comment := strings.CutPrefix(strings.TrimSpace(line), "# ")
			if takes, ok := strings.CutPrefix(text, "Takes "); comment && ok {
				s.RunTime = strings.TrimSuffix(takes, ".")
			}
			if s.Question == "" {
				s.Question = text
			}
		}
		list = append(list, s)
	}
	return list
}

// Get returns the sweep of a name; false if there is none.
func Get(name string) (Sweep, bool) {
	for _, s := range All() {
		if s.Name == name {
			return s, true
		}
	}
	return Sweep{}, false
}
