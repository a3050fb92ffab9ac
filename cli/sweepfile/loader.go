package sweepfile

import (
	"swath/cli/app"
	"swath/sweeps/spec"
)

// Loader reads sweep files and uploads what they name, and reports warnings and progress to the user.
type Loader struct {
	*app.App
	// These get the findings about a sweep file.
	reportWarning func(*spec.FileError)
	reportNote    func(string)
}

// NewLoader returns the Loader of an invocation.
func NewLoader(a *app.App) *Loader {
	return &Loader{App: a, reportWarning: a.PrintFileWarning, reportNote: func(note string) { a.Note("%s", note) }}
}
