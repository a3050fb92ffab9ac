package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"time"

	"swath/internal/plural"
	"swath/internal/sharedstore"
	"swath/internal/shell"
	"swath/sweeps"
)

// The coordinator may not see the directory that workers share. So workers report what they see there, the coordinator says which files
// are garbage, and whoever has the directory deletes them. Each report has the whole listing, so leftovers of crashes need no records.
// A store is such a directory once swath has marked it with an ID. Until then, the directory is unmarked.

// RequestSharedReport is the entry of a session's outbox that asks the worker to call [SharedStorage.HandleReport].
type RequestSharedReport struct{}

// collectInterval is how often the deletion of garbage is requested until a listing shows none.
const collectInterval = 2 * time.Second

// SharedStorage is the part of [Files] that tracks the workers' shared directories, reads from them, and has their garbage deleted.
type SharedStorage struct {
	cfg       *Config
	blobs     *blobIndex
	sessions  Sessions
	watchers  Watchers
	isRunning func() bool
	onMounted func() // see [Hooks]
	names     namespaceState

	mu           sync.Mutex
	workers      map[Session]sharedstore.Report // of open sessions, without the listings
	hasSeenStore bool                           // a worker has reported a store
	creator      Session                        // the worker that may create the first store
	chunks       map[uint64]pendingChunk        // see relay.go
}

// sharedDirWorker is a connected worker with a shared directory.
type sharedDirWorker struct {
	Session
	sharedstore.Report
}

// connectedWorkers returns the connected workers that have a shared directory, by name.
func (sh *SharedStorage) connectedWorkers() (list []sharedDirWorker) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for s, r := range sh.workers {
		if s.IsOpen() {
			list = append(list, sharedDirWorker{s, r})
		} else {
			delete(sh.workers, s)
		}
	}
	slices.SortFunc(list, func(a, b sharedDirWorker) int {
		return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(a.Worker(), b.Worker()))
	})
	return list
}

// workersWithStore returns the connected workers that see a store, in random order.
func (sh *SharedStorage) workersWithStore(store string) []sharedDirWorker {
	list := slices.DeleteFunc(sh.connectedWorkers(), func(w sharedDirWorker) bool { return w.Store != store })
	rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// HandleReport records a worker's view of its shared directory, and returns what it should do there.
func (sh *SharedStorage) HandleReport(worker sweeps.WorkerID, r sharedstore.Report) (sharedstore.Orders, error) {
	orders := sharedstore.Orders{Dir: sh.cfg.SharedDir}
	if !sh.isRunning() || sh.blobs.store == nil || sh.blobs.references == nil {
		return orders, ErrNotRunning
	}
	if r.Store != "" {
		orders.Garbage = sh.names.markGarbage(r.Store, r.ListedNamespace, r.Files)
	}
	orders.Namespace = sh.names.namespace()
	if orders.Namespace != r.ListedNamespace {
		orders.Garbage = nil // the worker would look for it in the new namespace
	}
	s := sh.sessions.Current(worker)
	if s == nil || r.Dir == "" {
		return orders, nil
	}
	r.Files = nil
	var changed bool
	orders.MayCreate, changed = sh.recordReport(s, r, r.Unmarked && sh.expectsExistingStore())
	if changed {
		sh.watchers.NotifyAll()
	}
	if changed && r.Store != "" {
		sh.onMounted()
	}
	return orders, nil
}

// expectsExistingStore reports whether a store should already exist: the coordinator sees one, or this home has used one in the same directory.
func (sh *SharedStorage) expectsExistingStore() bool {
	_, err := sharedstore.Open(sh.cfg.SharedMount)
	if err == nil || errors.Is(err, sharedstore.ErrHung) {
		return true
	}
	return !sh.cfg.SharedChanged && sh.blobs.references.WasUsed()
}

// recordReport records a report. Only the first store is created unasked, and by only one worker: any other directory without a store is
// probably not mounted or not shared, and checkpoints there would be lost with their machine.
func (sh *SharedStorage) recordReport(s Session, r sharedstore.Report, knowsStore bool) (mayCreate, changed bool) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if sh.workers == nil {
		sh.workers = map[Session]sharedstore.Report{}
	}
	creatorIsDone := sh.creator == s && !r.Unmarked
	creatorHasLeft := sh.creator != nil && !sh.creator.IsOpen()
	if creatorIsDone || creatorHasLeft {
		sh.creator = nil
		for other, view := range sh.workers {
			if view.Unmarked && other != s {
				other.Send(RequestSharedReport{})
			}
		}
	}
	sh.hasSeenStore = sh.hasSeenStore || r.Store != ""
	if r.Unmarked && !sh.hasSeenStore && !knowsStore {
		sh.creator = cmp.Or(sh.creator, s)
		r.Problem = "" // no fault yet
		mayCreate = sh.creator == s
	}
	old := sh.workers[s]
	sh.workers[s] = r
	return mayCreate, old.Problem != r.Problem || old.Store != r.Store
}

// collectGarbage has garbage deleted from shared storage until ctx is done. It has its own goroutine, because a mount may be slow.
func (sh *SharedStorage) collectGarbage(ctx context.Context) {
	var again <-chan time.Time
	for all := true; ; all = false {
		again = nil
		if sh.collectGarbageOnce(all) {
			again = time.After(collectInterval)
		}
		select {
		case <-ctx.Done():
			return
		case <-again:
		case <-sh.blobs.collectorWake:
		}
	}
}

// collectGarbageOnce deletes the garbage that the coordinator can reach, and asks one worker of each other store to do so. With all, it also
// looks for what an earlier coordinator has left. It reports whether garbage may remain.
func (sh *SharedStorage) collectGarbageOnce(all bool) (remains bool) {
	blobs := sh.blobs
	if blobs.store == nil || blobs.references == nil {
		return false
	}
	stores := blobs.listStoresWithGarbage()
	if len(stores) == 0 && !all {
		return false
	}
	if own, err := sharedstore.Open(sh.cfg.SharedMount); err == nil {
		n := sh.names.namespace()
		own.RemoveLeftovers(n, "")
		if files, err := own.List(n); err == nil {
			garbage := sh.names.markGarbage(own.ID, n, files)
			if err := own.Remove(n, garbage); err == nil { // otherwise, workers may have the permission
				gone := fileSet(garbage)
				sh.names.recordDeleted(own.ID, n, func(f sharedstore.File) bool { return gone[f] })
				delete(stores, own.ID)
			}
		}
	}
	for store := range stores {
		if list := sh.workersWithStore(store); len(list) > 0 {
			list[0].Send(RequestSharedReport{})
		}
	}
	return len(blobs.listStoresWithGarbage()) > 0
}

// Warnings describes the connected workers whose checkpoints do not stay on the shared storage.
func (sh *SharedStorage) Warnings() (list sweeps.Warnings) {
	add := func(problem, fix string) {
		list.Add(sweeps.Warning{Kind: sweeps.WarnSharedStorage, Trial: sweeps.WholeSweep, Problem: problem, Fix: fix})
	}
	var faulty []sharedDirWorker
	first := map[string]sharedDirWorker{} // by path
	for _, w := range sh.connectedWorkers() {
		switch other, seen := first[w.Dir]; {
		case w.Problem != "":
			faulty = append(faulty, w)
		case w.Store == "": // its store is not created yet
		case !seen:
			first[w.Dir] = w
		case other.Store != w.Store && len(list) == 0:
			add(fmt.Sprintf("workers %s and %s see different directories at %s, so they exchange checkpoints through the coordinator", other.Name(), w.Name(), w.Dir),
				"mount the same file system on both, or correct their --shared-checkpoints")
		}
	}
	if len(faulty) == 0 {
		return list
	}
	w, fix := faulty[0], "mount the directory, free space in it or make it writable; if the worker has it at another path, pass that to its --shared-checkpoints"
	problem := fmt.Sprintf("worker %s cannot use the shared checkpoint directory %s (%s), so its checkpoints pass through the coordinator", w.Name(), w.Dir, w.Problem)
	if len(faulty) > 1 {
		problem += fmt.Sprintf(" (and similarly %s)", plural.Count(len(faulty)-1, "other worker"))
	}
	if w.Unmarked {
		fix = fmt.Sprintf("mount the directory; if it is mounted and new, confirm that by creating the directory %s", shell.Quote(path.Join(w.Dir, sharedstore.RootName)))
	}
	add(problem, fix)
	return list
}

// MountProblem says why the coordinator cannot read its shared directory; empty if it can, or if no worker has used it yet.
func (sh *SharedStorage) MountProblem() string {
	if sh.cfg.SharedMount == "" {
		return ""
	}
	_, err := sharedstore.Open(sh.cfg.SharedMount)
	isUnused := errors.Is(err, sharedstore.ErrUnmarked) && (sh.blobs.references == nil || !sh.expectsExistingStore())
	if err == nil || isUnused {
		return ""
	}
	return fmt.Sprintf("cannot read its shared checkpoint directory %s (%v)", sh.cfg.SharedMount, err)
}

// MarkMissingCopies sets Missing and Unseen. It lists each namespace once, because a network file system is slow with single files.
func (sh *SharedStorage) MarkMissingCopies(list []ListedCheckpoint) {
	open := sync.OnceValues(func() (*sharedstore.Store, error) { return sharedstore.Open(sh.cfg.SharedMount) })
	listings := map[sharedstore.Namespace]map[sharedstore.File]bool{}
	for i, k := range list {
		if k.Copy == nil {
			continue
		}
		store, err := open()
		if err == nil && store.ID == k.Copy.Store && listings[k.Copy.Namespace] == nil {
			var files []sharedstore.File
			if files, err = store.List(k.Copy.Namespace); err == nil {
				listings[k.Copy.Namespace] = fileSet(files)
			}
		}
		if err != nil || store.ID != k.Copy.Store {
			list[i].Unseen = true
		} else if !listings[k.Copy.Namespace][k.Copy.File] {
			now := sh.CopyOf(k.Digest) // retention may have deleted it meanwhile
			list[i].Missing = now != nil && *now == *k.Copy
		}
	}
}

func fileSet(files []sharedstore.File) map[sharedstore.File]bool {
	set := make(map[sharedstore.File]bool, len(files))
	for _, f := range files {
		set[f] = true
	}
	return set
}
