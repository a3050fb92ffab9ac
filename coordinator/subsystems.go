package coordinator

import (
	"context"

	"swath/coordinator/dispatch"
	"swath/sweeps/spec"
)

// services are what the coordinator shares with its subsystems. Each is safe for concurrent use.
type services struct {
	cfg        *Config
	store      Store
	sweepFiles *fileRecords
	specs      *specCache
	fence      *fence
	sessions   *sessions
	watch      *watchers
}

// createSubsystems connects the subsystems to the event loop. They reach it only through the functions that they get here.
func (c *Coordinator) createSubsystems() {
	s := services{cfg: &c.cfg, store: c.store, sweepFiles: &c.sweepFiles, specs: &c.specs, fence: &c.fence, sessions: &c.sessions, watch: &c.watch}
	c.Files = newFiles(s, fileHooks{
		running:          c.Running,
		recordCheckpoint: c.recordCheckpoint,
		recordLate:       c.recordLate,
		rank:             c.rank,
		winningTrials:    c.winningTrials,
		hasValue:         c.hasValue,
		isAmbiguous:      c.checks.IsAmbiguous,
		sharedMounted: func() {
			_ = c.request(context.Background(), request{event: dispatch.SharedMounted{}, reply: make(chan error, 1)}) // otherwise, the backoffs expire
		},
	})
	c.ingest = newIngester(s, c.metrics, ingestHooks{
		enqueue:     c.enqueue,
		awaitCommit: func(ctx context.Context) { _ = c.inLoop(ctx, func(*dispatch.State) {}) },
		cannotWrite: c.cannotWrite,
		settled:     func(file *spec.Spec) settledMetrics { return metricView{c: c, file: file, settled: true} },
	})
	c.targets = &targetChecker{
		log: c.cfg.Log, store: c.store, specs: &c.specs,
		targetReached: c.targetReached, enqueue: c.enqueue, wake: make(chan struct{}, 1),
	}
}
