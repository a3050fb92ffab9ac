package coordinator

import (
	"context"
	"slices"
	"sync"

	"swath/coordinator/dispatch"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Files owns the stored files: checkpoints, code and data, artifacts, their quotas, and shared storage. The event loop calls only load, run
// and committed. Its methods are safe for concurrent use.
//
// Locks are taken in the order Files.ranking, fileRecords.mu, blobs.mu; naming.mu also precedes blobs.mu. The event loop takes blobs.mu after each
// commit, so no holder of that lock may wait for the loop.
type Files struct {
	Artifacts *Artifacts
	Shared    *SharedStorage

	cfg        *Config
	store      Store
	sweepFiles *fileRecords
	specs      *specCache
	fence      *fence
	sessions   *sessions
	watch      *watchers
	hooks      fileHooks

	blobs   blobs
	refused refusals
	located locations
	ranking sync.Mutex // held by rankModels

	dropMu   sync.Mutex
	dropped  []string      // digests that no owner names any more; guarded by dropMu
	dropping chan struct{} // wakes collect
}

// fileHooks is what Files needs of the event loop and of the ranking.
type fileHooks struct {
	running func() bool
	// recordCheckpoint and recordLate commit a checkpoint of a running and of an ended attempt to its trial's record.
	recordCheckpoint, recordLate func(context.Context, sweeps.WorkerID, sweeps.AttemptRef, sweeps.Checkpoint) error
	// sharedMounted tells the dispatcher that a worker can now read a shared directory.
	sharedMounted func()
	rank          func(sw *sweeps.Sweep, file *spec.Spec, include ...int64) (analysis.Ranking, error)
	winningTrials func(*sweeps.Sweep) ([]int64, error)
	isAmbiguous   func(*sweeps.Sweep, *spec.Spec) bool
	hasValue      func(t *sweeps.Trial, objective float64) bool
}

func newFiles(s services, hooks fileHooks) *Files {
	fs := &Files{
		cfg: s.cfg, store: s.store, sweepFiles: s.sweepFiles, specs: s.specs, fence: s.fence, sessions: s.sessions, watch: s.watch,
		hooks: hooks, dropping: make(chan struct{}, 1),
	}
	fs.blobs = blobs{store: s.cfg.Blobs, quota: s.cfg.Quota, references: s.cfg.References, keeps: fs.keeps, collecting: make(chan struct{}, 1)}
	fs.Artifacts = &Artifacts{
		cfg: s.cfg, store: s.store, contents: s.cfg.Artifacts, fence: s.fence,
		running: hooks.running, winningTrials: hooks.winningTrials,
	}
	fs.Shared = &SharedStorage{
		cfg: s.cfg, blobs: &fs.blobs, sessions: s.sessions, watch: s.watch,
		running: hooks.running, mounted: hooks.sharedMounted,
		names: naming{cfg: s.cfg, blobs: &fs.blobs},
	}
	return fs
}

// load reads which files the records refer to, and deletes the others.
func (fs *Files) load() error { return fs.blobs.load(fs.store) }

// run deletes unwanted files until ctx is done. It calls first before it deletes any from the home directory.
func (fs *Files) run(ctx context.Context, first func(context.Context)) {
	var wg sync.WaitGroup
	wg.Go(func() { fs.Shared.collect(ctx) })
	first(ctx)
	fs.collect(ctx)
	fs.Shared.collectOnce(false) // the last round may have left garbage
	wg.Wait()
}

// committed takes account of the changes that the event loop has committed.
func (fs *Files) committed(changes dispatch.Changes) {
	fs.refused.update(changes)
	fs.updateAccount(changes)
}

// updateAccount applies committed changes to the account of the blobs, and wakes collect if they give it work.
func (fs *Files) updateAccount(changes dispatch.Changes) {
	fs.drop(fs.blobs.update(changes))
	hasEnded := func(t *sweeps.Trial) bool { return t.State.Terminal() }
	mayTrim := fs.Artifacts.overQuota.Load() && slices.ContainsFunc(changes.Trials, hasEnded)
	if mayTrim || fs.blobs.needsRanking() {
		fs.wakeCollector()
	}
}

// collect removes the files of dropped digests and of beaten models. It runs beside the loop, which must never wait for the disk to
// remove a file. Its last round follows the end of ctx, so that a run leaves only what it keeps.
func (fs *Files) collect(ctx context.Context) {
	for last := false; !last; {
		fs.rankDueModels()
		select {
		case <-ctx.Done():
			last = true
			fs.rankModels()
		case <-fs.dropping:
		}
		if fs.Artifacts.overQuota.Load() {
			fs.Artifacts.Trim()
		}
		fs.dropMu.Lock()
		dropped := fs.dropped
		fs.dropped = nil
		fs.dropMu.Unlock()
		if err := fs.blobs.discard(dropped); err != nil {
			fs.cfg.Log.Warn("cannot remove checkpoints; retrying at the next start", "err", err)
		}
	}
}

// drop hands digests to collect.
func (fs *Files) drop(digests []string) {
	if len(digests) == 0 {
		return
	}
	fs.dropMu.Lock()
	fs.dropped = append(fs.dropped, digests...)
	fs.dropMu.Unlock()
	fs.wakeCollector()
}

func (fs *Files) wakeCollector() { signal(fs.dropping) }

// Sizes returns how many bytes the artifacts and checkpoints of each sweep take.
func (fs *Files) Sizes() (map[sweeps.SweepID]int64, error) {
	list, err := fs.store.Sweeps()
	if err != nil {
		return nil, err
	}
	var stored map[string]int64 // records also refer to checkpoints that were deleted
	if fs.blobs.store != nil {
		if stored, _, err = fs.blobs.list(); err != nil {
			return nil, err
		}
	}
	type file struct {
		of     sweeps.SweepID
		digest string
	}
	size, seen := map[sweeps.SweepID]int64{}, map[file]bool{}
	add := func(of sweeps.SweepID, k sweeps.Checkpoint) {
		if !seen[file{of, k.Digest}] {
			seen[file{of, k.Digest}] = true
			size[of] += stored[k.Digest]
		}
	}
	for _, sw := range list {
		best, err := fs.bestCheckpoints(sw)
		if err != nil {
			return nil, err
		}
		for _, k := range best {
			add(sw.ID, k.Checkpoint)
		}
		if fs.Artifacts.contents == nil {
			continue
		}
		files, err := fs.Artifacts.contents.List(sw.ID)
		if err != nil {
			return nil, err
		}
		for _, a := range files {
			if a.Kept {
				size[sw.ID] += a.Size
			}
		}
	}
	return size, fs.store.Checkpointed(func(t *sweeps.Trial) bool {
		for _, k := range t.Checkpoints {
			add(t.Sweep, k)
		}
		return true
	})
}
