package progress

import (
	"context"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

// stall finds out why none of a sweep's trials runs.
type stall struct {
	since time.Time // when the sweep was first seen idle; zero while trials run
	asked time.Time
}

const (
	stallPatience = 4 * time.Second // the first trials may still be on their way
	stallInterval = 30 * time.Second
)

// why returns what the next trial waits for, one sentence per string. It returns nil while trials run, and between two
// requests to the coordinator.
func (s *stall) why(ctx context.Context, cl *home.Client, p *sweeps.Progress) []string {
	at := console.Now()
	switch {
	case p.State != sweeps.SweepRunning || p.Begun > 0:
		*s = stall{}
		return nil
	case s.since.IsZero():
		s.since = at
	}
	if at.Sub(s.since) < stallPatience || at.Sub(s.asked) < stallInterval {
		return nil
	}
	s.asked = at
	why, err := cl.Explain(ctx, string(p.ID)+"/next")
	if err != nil {
		return nil // the answer only helps to understand the wait
	}
	return why
}
