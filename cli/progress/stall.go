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

// isStalled reports whether a sweep waits, and its state does not say why.
func isStalled(p *sweeps.Progress) bool { return p.State == sweeps.SweepRunning && p.IsWaiting() }

// explainWait returns the coordinator's explanation of the wait. It is empty while trials run, and between two requests.
func (s *stallDetector) explainWait(ctx context.Context, cl *home.Client, p *sweeps.Progress) sweeps.WaitReason {
	at := console.Now()
	switch {
	case !isStalled(p) || s.awaitsOwnWorker():
		s.since, s.lastQueryTime = time.Time{}, time.Time{}
		return sweeps.WaitReason{}
	case s.since.IsZero():
		s.since = at
	}
	if at.Sub(s.since) < stallThreshold || at.Sub(s.lastQueryTime) < stallInterval {
		return sweeps.WaitReason{}
	}
	s.lastQueryTime = at
	wait, err := p.ExplainWait(ctx, cl.ExplainNext)
	if err != nil {
		return sweeps.WaitReason{} // the answer only helps to understand the wait
	}
	obstacles := slices.DeleteFunc(slices.Clone(wait.Sentences), func(sentence string) bool { return slices.Contains(wait.PreparationSentences, sentence) })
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
