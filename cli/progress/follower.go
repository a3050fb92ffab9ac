package progress

import (
	"swath/cli/app"
	"swath/cli/query"
	"swath/cli/sweepfile"
)

// Follower shows the progress of sweeps.
type Follower struct {
	*app.App
	files *sweepfile.Loader
	query *query.Runner
}

// NewFollower returns the Follower of an invocation.
func NewFollower(a *app.App) *Follower {
	return &Follower{App: a, files: sweepfile.NewLoader(a), query: query.NewRunner(a)}
}
