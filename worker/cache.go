package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"swath/internal/fileio"
	"swath/internal/memo"
	"swath/worker/mirror"
)

// dirCache holds the fetched copies of program directories and data, and the environments that were set up
// for programs. The agents of a home share the cache:
//
//	<home>/code/<digest>/tree     a copy, in which all trials of its sweeps run
//	<home>/code/setup-<key>/venv  the environment that a setup made
//	                        done  the setup has succeeded
//	                        setup/ what it printed
//	<home>/code/program-<digest>   the archive that a copy is made of
//	`<home>/code/folder-<digest>`  a copy of data; see data.go
//	<home>/code/clone-<copy>-<key> a sweep's clone of that copy; see dataclone.go
//
// Each directory is created once, however many attempts need it. cacheexpiry.go removes it.
type dirCache struct {
	dir string

	mu      sync.Mutex
	entries map[string]*cacheEntry // by directory

	// variables has a setup.Result for each key of setupVariablesKey. They may name this job, so no later agent gets them.
	variables sync.Map
	// reportedCopies has the names of the copies that were reported to the coordinator.
	reportedCopies sync.Map

	// mirrors keeps the layout of a project's snapshots the same, although it depends on the size of a directory.
	mirrors memo.Cache[[2]string, mirror.Mirror]
	// completedSnapshots has the result of completing a snapshot, for each sweep that runs in it.
	completedSnapshots memo.Cache[runKey, func() ([]string, error)]
	// servedData says whether a path of data leads to the files that the coordinator serves.
	servedData memo.Cache[servedDataKey, bool]
	// extraFileNotes has the result of describeExtraFiles for each sweep and linked directory.
	extraFileNotes memo.Cache[runKey, string]

	stateMu      sync.Mutex // guards what follows
	fingerprints memo.Cache[string, cachedFingerprint]
	progress     map[string]*copyProgress
}

// cacheEntry is a directory that is made ready once.
type cacheEntry struct {
	inProgress atomic.Bool   // the directory was not ready, and is being made
	done       chan struct{} // closed when err and endTime are set
	err        error
	isRetry    bool // the previous try failed
	startTime  time.Time
	endTime    time.Time
	lastUsed   time.Time // when its use was last noted on disk
}

// retryDelay is how long a failure is returned without another try. The first failure may be transient, and a quick one is cheap to
// repeat, so that a repair takes effect at once.
func (e *cacheEntry) retryDelay() time.Duration {
	if !e.isRetry {
		return 0
	}
	return min(30*time.Second, 5*e.endTime.Sub(e.startTime))
}

// contains reports whether a directory is inside the cache.
func (dc *dirCache) contains(dir string) bool {
	return strings.HasPrefix(dir, dc.dir+string(os.PathSeparator))
}

// ensure makes the directory name ready, unless it is ready already. While the attempt waits, onWait is called
// regularly, and waited is set. If the attempt is stopped, it does not wait any longer, but the work continues for
// other attempts.
func (dc *dirCache) ensure(at *attempt, name string, ready func(dir string) bool, onWait func(), create func(ctx context.Context, dir string) error) (dir string, waited bool, err error) {
	dir = filepath.Join(dc.dir, name)
	entry := dc.entryFor(at.agent, dir, ready, create)
	tick := time.NewTicker(at.agent.timeouts.poll)
	defer tick.Stop()
	for {
		select {
		case <-entry.done:
			dc.markUsed(dir, entry)
			return dir, waited, entry.err
		default:
		}
		select {
		case <-entry.done:
		case <-at.haltCtx.Done():
			return dir, waited, errors.New("the attempt was stopped while this worker was preparing its code")
		case <-tick.C:
		}
		if entry.inProgress.Load() {
			waited = true
			at.agent.slots.Hold(at.request)
			if time.Since(at.slotSince) >= at.agent.timeouts.lend { // the borrower keeps the slot for a whole trial, which a short copy is not worth
				at.agent.slots.Yield(at.request)
			}
			onWait()
		}
	}
}

// entryFor returns the state of a directory, and begins to make the directory ready if necessary.
func (dc *dirCache) entryFor(a *Agent, dir string, ready func(dir string) bool, create func(ctx context.Context, dir string) error) *cacheEntry {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	isRetry := false
	if entry := dc.entries[dir]; entry != nil {
		select {
		case <-entry.done:
			isRetry = entry.err != nil && !errors.Is(entry.err, errUnwanted)
			failedRecently := isRetry && time.Since(entry.endTime) < entry.retryDelay()
			isReady := entry.err == nil && ready(dir)
			if isReady || failedRecently {
				return entry
			}
		default:
			return entry
		}
	}
	entry := &cacheEntry{done: make(chan struct{}), isRetry: isRetry, startTime: time.Now()}
	if dc.entries == nil {
		dc.entries = map[string]*cacheEntry{}
	}
	dc.entries[dir] = entry
	a.pool.Go(func() {
		entry.err = dc.lockAndMake(a, dir, entry, ready, create)
		entry.endTime = time.Now()
		close(entry.done)
	})
	return entry
}

// lockAndMake makes a directory ready, unless it is ready already. A lock keeps out the other agents of the home.
func (dc *dirCache) lockAndMake(a *Agent, dir string, entry *cacheEntry, ready func(string) bool, create func(context.Context, string) error) error {
	if err := os.MkdirAll(dc.dir, 0o755); err != nil {
		return err
	}
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // nothing was written
	if err := fileio.Lock(lock); err != nil {
		return fmt.Errorf("locking %s: %w", lock.Name(), err)
	}
	if ready(dir) {
		return nil
	}
	dc.removeUnused()
	entry.inProgress.Store(true)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-a.shutdownDone:
			cancel()
		case <-ctx.Done():
		}
	}()
	return create(ctx, dir)
}

// recreateDir makes an empty directory, in the place of one that an earlier attempt did not complete.
func recreateDir(dir string) error { return errors.Join(fileio.RemoveTree(dir), os.Mkdir(dir, 0o755)) }

// markUsed notes now and then that a directory is in use.
func (dc *dirCache) markUsed(dir string, entry *cacheEntry) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	if now := time.Now(); entry.err == nil && now.Sub(entry.lastUsed) > time.Minute {
		entry.lastUsed = now
		_ = os.Chtimes(dir+".lock", now, now) // on an error the directory may be removed too early, and made again
	}
}
