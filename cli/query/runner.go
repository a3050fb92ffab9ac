package query

import "swath/cli/app"

// Runner runs queries and prints their results.
type Runner struct {
	*app.App
}

// NewRunner returns the Runner of an invocation.
func NewRunner(a *app.App) *Runner {
	return &Runner{App: a}
}
