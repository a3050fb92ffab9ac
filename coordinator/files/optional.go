package files

import (
	"cmp"
	"math"
	"slices"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// Optional files are those that a sweep keeps only by default: the models of beaten trials, and the best epochs of all but its winners.
// Those of the whole home share one allowance, and they are the first to go whenever space is short.

// fate is what becomes of a sweep's beaten models.
type fate int

const (
	kept fate = iota
	optional
	deleted
)

// sweepRules says which files of a sweep are optional, and in which order they go. With the zero value, none are.
type sweepRules struct {
	beatenModels      fate
	hasOptionalEpochs bool
	created           time.Time
	places            map[int64]int // in the ranking, by trial index
}

func newSweepRules(sw *sweeps.Sweep, file *SweepFile, places map[int64]int) sweepRules {
	rules := sweepRules{beatenModels: deleted, hasOptionalEpochs: file.Spec.CheckpointRetention.Best == 0, created: sw.Created, places: places}
	if keepsBeatenModels(sw, file) {
		rules.beatenModels = kept
	} else if file.Spec.KeepsBeatenModelsIfRoom() {
		rules.beatenModels = optional
	}
	return rules
}

// standing orders optional files: the oldest sweep's worst trial goes first, and its best epoch before its model.
type standing struct {
	created time.Time
	place   int
	isModel bool
}

func (s standing) compare(other standing) int {
	order := cmp.Or(s.created.Compare(other.created), cmp.Compare(other.place, s.place))
	switch {
	case order != 0 || s.isModel == other.isModel:
		return order
	case s.isModel:
		return 1
	}
	return -1
}

// allowanceShare limits the allowance to a tenth of the free space.
const allowanceShare = 10

// allowance returns how many bytes the optional files may take now.
func (k *blobIndex) allowance() int64 {
	if k.store == nil {
		return 0
	}
	limit := cmp.Or(k.quota.Allowance, math.MaxInt64)
	if free, disk := k.store.DiskSpace(); disk > 0 {
		return min(limit, free/allowanceShare)
	}
	return limit
}

// optionalBlobs returns the optional files in the order of eviction. The caller holds mu.
func (k *blobIndex) optionalBlobs() []victim {
	return slices.DeleteFunc(k.unpinnedBlobs(), func(v victim) bool { return !v.isOptional() })
}

func (k *blobIndex) optionalSize() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return sizeOf(k.optionalBlobs())
}

// evictOptional evicts optional files until they take at most limit bytes, and returns them.
func (k *blobIndex) evictOptional(limit int64) ([]victim, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	total := int64(0)
	for _, size := range k.sizes {
		total += size
	}
	if total <= limit { // this spares most trials the sorting
		return nil, nil
	}
	list := k.optionalBlobs()
	evicted, _ := chooseVictims(list, sizeOf(list)-limit, 0)
	return evicted, k.evict(evicted)
}

// isEvictedOptional reports whether a best epoch was optional and is gone, so that nothing needs its entry.
func (k *blobIndex) isEvictedOptional(id sweeps.SweepID, epoch sweeps.KeptCheckpoint) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.rules[id].hasOptionalEpochs && k.sizes[epoch.Digest] == 0
}

func (fs *Files) evictOptional(limit int64) {
	evicted, err := fs.blobs.evictOptional(limit)
	if len(evicted) > 0 {
		fs.cfg.Log.Info("deleted checkpoints of trials that did not win, to make room", "files", len(evicted), "bytes", sizeOf(evicted))
	}
	if err != nil {
		fs.cfg.Log.Warn("cannot remove checkpoints of trials that did not win", "err", err)
	}
}

// RequestSpace has all optional files deleted, because the home cannot be written or will soon be full. It does not wait for that.
func (fs *Files) RequestSpace() {
	fs.needsSpace.Store(true)
	fs.wakeCollector()
}

// releaseOptional deletes all optional files.
func (fs *Files) releaseOptional() {
	fs.DeleteBeatenModels() // a changed ranking may have made one of them a winner's
	fs.evictOptional(0)
}

// releaseOptionalAfter makes room for the retry of a write that lacked space, and returns its error. Only such a failure shows that
// a user's disk quota is full.
func (fs *Files) releaseOptionalAfter(err error) error {
	if fileio.IsOutOfSpace(err) {
		fs.releaseOptional()
	}
	return err
}
