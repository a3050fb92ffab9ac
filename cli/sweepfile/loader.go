package sweepfile

import "swath/cli/app"

// Loader reads sweep files and uploads what they name, and reports warnings and progress to the user.
type Loader struct {
	*app.App
}

// NewLoader returns the Loader of an invocation.
func NewLoader(a *app.App) *Loader {
	return &Loader{App: a}
}
