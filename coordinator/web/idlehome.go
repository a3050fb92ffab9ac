package web

import (
	"context"
	"fmt"
	"hash/fnv"
	"net/http"
	"slices"

	"swath/coordinator"
	"swath/sweeps"
)

// IdleHome lets a dashboard change a home on which no coordinator is running.
type IdleHome interface {
	// OpenToChange returns a coordinator that records changes and starts no trials, and a function that releases it.
	OpenToChange(context.Context) (*coordinator.Coordinator, func(), error)
	// Run starts the waiting trials of one sweep. It returns once the coordinator that runs them serves its dashboard.
	Run(context.Context, sweeps.SweepID)
}

// The routes whose changes need no running coordinator, and the actions that give a sweep trials to run.
const (
	removeRoute = "DELETE /api/sweeps/{sweep}"
	tagRoute    = "POST /api/sweeps/{sweep}/tag"
)

var startingActions = []string{"repeat", "settle", "rerun", "resume"}

// openCoordinator returns the coordinator that answers a request, and a function that releases it.
// If the request gave a sweep of an idle home trials to run, release starts them.
func (s *Server) openCoordinator(r *http.Request) (c *coordinator.Coordinator, release func(succeeded bool), err error) {
	open := s.opt.Open
	startsTrials := false
	if s.opt.IdleHome != nil {
		startsTrials = r.PathValue("sweep") != "" && slices.Contains(startingActions, r.PathValue("action"))
		if startsTrials || r.Pattern == removeRoute || r.Pattern == tagRoute {
			open = s.opt.IdleHome.OpenToChange
		}
	}
	c, free, err := open(r.Context())
	return c, func(succeeded bool) {
		var sw *sweeps.Sweep
		if succeeded && startsTrials {
			sw, _ = c.SweepRecord(sweeps.SweepID(r.PathValue("sweep"))) // without it, the page shows the sweep as interrupted
		}
		free()
		if sw != nil && sw.State == sweeps.SweepRunning {
			s.opt.IdleHome.Run(r.Context(), sw.ID)
		}
	}, err
}

// progressFingerprint identifies the progress of all sweeps. By it, a page notices a run that began and ended between two of its polls.
func progressFingerprint(c *coordinator.Coordinator) (string, error) {
	list, err := c.Sweeps()
	sum := fnv.New64a()
	for _, st := range list {
		fmt.Fprintln(sum, revisionOf(st.Sweep, nil))
	}
	return fmt.Sprintf("%x", sum.Sum64()), err
}
