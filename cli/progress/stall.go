package progress

import (
	"context"
	"slices"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

// stallDetector finds out why none of a sweep's trials runs.
type stallDetector struct {
	since         time.Time // when the sweep was first seen idle; zero while trials run
	lastQueryTime time.Time
	workerReady   <-chan struct{} // see Options
}

const (
	stallThreshold = 4 * time.Second // a shorter wait is not worth a message
	stallInterval  = 30 * time.Second
)

// explainWait returns the coordinator's explanation of the wait. It is empty while trials run, and between two requests. If nothing blocks the
// sweep, it has only the preparations of workers.
func (s *stallDetector) explainWait(ctx context.Context, cl *home.Client, p *sweeps.Progress) sweeps.WaitReason {
	at := console.Now()
	switch {
	case p.State != sweeps.SweepRunning || p.Begun > 0 || s.awaitsOwnWorker():
		s.since, s.lastQueryTime = time.Time{}, time.Time{}
		return sweeps.WaitReason{}
	case s.since.IsZero():
		s.since = at
	}
	if at.Sub(s.since) < stallThreshold || at.Sub(s.lastQueryTime) < stallInterval {
		return sweeps.WaitReason{}
	}
	s.lastQueryTime = at
	wait, err := cl.ExplainNext(ctx, string(p.ID))
	if err != nil {
		return sweeps.WaitReason{} // the answer only helps to understand the wait
	}
	var obstacles []string
	if !wait.Starting {
		obstacles = slices.DeleteFunc(wait.Sentences, func(sentence string) bool { return slices.Contains(wait.PreparationSentences, sentence) })
	}
	wait.Sentences = append(groupPreparations(wait.PreparationSentences), obstacles...)
	return wait
}

// awaitsOwnWorker reports whether the worker of this process is still starting, which the coordinator cannot know.
func (s *stallDetector) awaitsOwnWorker() bool {
	select {
	case <-s.workerReady:
		return false
	default:
		return s.workerReady != nil
	}
}
