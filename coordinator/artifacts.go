package coordinator

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// Workers upload the files that trials write while the trials run, so that the pictures of all machines are in one
// place. The uploads are copies: the workers keep the originals. So nothing waits for space here, and the oldest contents are evicted
// for new ones.
//
// A file above ArtifactLimit, usually a model, is only recorded while its trial runs. When the attempt has ended, the worker offers
// it. The coordinator links the file if it is in its own home, and otherwise takes a copy if the quota allows. Such copies are evicted
// first, except those of a sweep's best trial, which are evicted last.

// artifactShare is how many artifacts of the largest allowed size fit into the quota.
const artifactShare = 100

// ArtifactLimit is the largest size in bytes of an artifact whose content is kept.
func (c *Coordinator) ArtifactLimit() int64 {
	switch quota := c.cfg.ArtifactQuota; {
	case c.artifacts == nil || quota < 0:
		return 0
	case quota == 0:
		return math.MaxInt64
	default:
		return quota / artifactShare
	}
}

// KeepArtifact records an artifact of a running attempt, and its content if there is room. accepted says that OfferArtifact asked
// for the content, which may then exceed ArtifactLimit. An artifact of a superseded attempt is ignored without an error.
func (c *Coordinator) KeepArtifact(worker sweeps.WorkerID, a sweeps.Artifact, content io.Reader, accepted bool) error {
	if live, err := c.admitArtifact(worker, &a); !live {
		return err
	}
	if a.Size > c.ArtifactLimit() && !accepted || !c.hasRoom(a.Size) {
		content = nil
	}
	return c.artifacts.Put(a, content)
}

// ArtifactOffer is a worker's offer of a file whose attempt has ended.
type ArtifactOffer struct {
	Path     string    // relative to the worker's home, with slashes
	Modified time.Time // with the size, it identifies the file
	LinkOnly bool      // the worker will not send the content
}

// OfferArtifact links an offered file if it is in the coordinator's home. Otherwise it reports whether the worker should send the
// content.
func (c *Coordinator) OfferArtifact(worker sweeps.WorkerID, a sweeps.Artifact, offer ArtifactOffer) (wanted bool, err error) {
	if live, err := c.admitArtifact(worker, &a); !live {
		return false, err
	}
	quota, large := c.cfg.ArtifactQuota, a.Size > c.ArtifactLimit()
	if quota >= 0 {
		if linked, err := c.artifacts.Link(a, offer.Path, offer.Modified, large); linked || err != nil {
			return false, err
		}
	}
	switch {
	case !offer.LinkOnly && (quota == 0 || a.Size <= quota) && c.hasRoom(a.Size):
		return true, nil
	case offer.LinkOnly && !large:
		return false, nil // the content was sent earlier
	}
	return false, c.artifacts.Put(a, nil)
}

// ForgetArtifact removes the record of a file that the training script has deleted.
func (c *Coordinator) ForgetArtifact(worker sweeps.WorkerID, a sweeps.Artifact) error {
	if live, err := c.admitArtifact(worker, &a); !live {
		return err
	}
	return c.artifacts.Forget(a)
}

// admitArtifact validates an artifact and sets its time. live is false after an error, and for a superseded attempt.
func (c *Coordinator) admitArtifact(worker sweeps.WorkerID, a *sweeps.Artifact) (live bool, err error) {
	if c.artifacts == nil || !c.Running() {
		return false, errNotRunning
	}
	// An attempt that is presumed lost has no successor whose files it could overwrite, and its worker sends each file only once.
	if from, _, ok := c.fence.uploader(a.Ref); !ok || from != worker {
		return false, nil
	}
	if a.Name == "" || len(a.Name) > maxArtifactName {
		return false, fmt.Errorf("%w: an artifact name must have 1 to %[3]d bytes, not %[2]d", sweeps.ErrInvalid, len(a.Name), maxArtifactName)
	}
	if a.Size < 0 {
		return false, fmt.Errorf("%w: an artifact cannot have %d bytes", sweeps.ErrInvalid, a.Size)
	}
	a.Saved = c.cfg.Now()
	return true, nil
}

// maxArtifactName is as long as a path may be on Linux.
const maxArtifactName = 4096

// Sizes returns how many bytes the artifacts and checkpoints of each sweep take.
func (c *Coordinator) Sizes() (map[sweeps.SweepID]int64, error) {
	list, err := c.store.Sweeps()
	if err != nil {
		return nil, err
	}
	var stored map[string]int64 // records also refer to checkpoints that were deleted
	if c.blobs.store != nil {
		if stored, _, err = c.blobs.list(); err != nil {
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
		best, err := c.bestCheckpoints(sw)
		if err != nil {
			return nil, err
		}
		for _, k := range best {
			add(sw.ID, k.Checkpoint)
		}
		if c.artifacts == nil {
			continue
		}
		files, err := c.artifacts.List(sw.ID)
		if err != nil {
			return nil, err
		}
		for _, a := range files {
			if a.Kept {
				size[sw.ID] += a.Size
			}
		}
	}
	return size, c.store.Checkpointed(func(t *sweeps.Trial) bool {
		for _, k := range t.Checkpoints {
			add(t.Sweep, k)
		}
		return true
	})
}

// hasRoom reports whether the disk can take size more bytes without touching its reserve.
func (c *Coordinator) hasRoom(size int64) bool {
	if c.cfg.Blobs == nil {
		return true
	}
	free, disk := c.cfg.Blobs.Space()
	return disk == 0 || free-size > c.cfg.Quota.Reserve
}

// TrimArtifacts drops the contents of artifacts if all together exceed the quota. It frees a tenth of the
// quota more than it must, so that not every upload has to trim.
func (c *Coordinator) TrimArtifacts() {
	quota := c.cfg.ArtifactQuota
	if c.artifacts == nil || quota <= 0 {
		return
	}
	c.trimming.Lock()
	defer c.trimming.Unlock()
	size, err := c.artifacts.Size()
	dropped := 0
	if err == nil && size > quota {
		dropped, size, err = c.evictArtifacts(quota)
	}
	c.overQuota.Store(err == nil && size > quota)
	if err != nil {
		c.cfg.Log.Warn("cannot remove artifacts beyond the quota", "err", err)
	}
	if dropped > 0 {
		c.cfg.Log.Info("evicted the oldest artifacts to make room for new ones; the workers still have them", "files", dropped, "quota", bytesize.Format(quota))
	}
}

// evictArtifacts evicts contents in the order of their worth. It returns their number, and the size of the rest.
func (c *Coordinator) evictArtifacts(quota int64) (dropped int, size int64, err error) {
	limit := c.ArtifactLimit()
	winners := map[sweeps.SweepID][]int64{}
	isBest := func(trial sweeps.TrialKey) bool {
		if _, known := winners[trial.Sweep]; !known {
			winners[trial.Sweep] = nil
			if sw, err := c.store.Sweep(string(trial.Sweep)); err == nil {
				winners[trial.Sweep], _ = c.winningTrials(sw) // the workers keep the originals
			}
		}
		return slices.Contains(winners[trial.Sweep], trial.Index)
	}
	// Large files of a trial that is about to finish wait for its result. Until then they must not displace anything.
	var waiting int64
	stored, err := c.artifacts.Copies()
	if err != nil {
		return 0, 0, err
	}
	var large, small, best []sweeps.Artifact
	for _, a := range stored {
		switch size += a.Size; {
		case a.Size > limit && c.fence.mayFinish(a.Ref):
			waiting += a.Size
		case a.Size <= limit:
			small = append(small, a)
		case isBest(a.Ref.TrialKey):
			best = append(best, a)
		default:
			large = append(large, a)
		}
	}
	if size-waiting <= quota {
		return 0, size, nil
	}
	order := slices.Concat(large, small, best)
	for i, a := range order {
		target := quota - quota/10
		isModel := i >= len(large)+len(small)
		if isModel {
			target = quota
		}
		if size-waiting <= target || isModel && c.cfg.DefaultArtifactQuota && missingSpace(c.cfg.Blobs) == 0 {
			break
		}
		if isModel {
			c.cfg.Log.Warn("deleted the coordinator's copy of a best trial's artifact to make room; its worker may still have the file",
				"trial", a.Ref.TrialKey, "file", a.Name, "worker", a.Worker)
		}
		if err := c.artifacts.Evict(a); err != nil {
			return dropped, size, err
		}
		size -= a.Size
		dropped++
	}
	return dropped, size, nil
}

// ListedArtifact is an artifact, listed for the trial Index. A trial whose result was reused shows the artifacts of the
// attempt that ran.
type ListedArtifact struct {
	Index int64
	sweeps.Artifact
}

// Artifacts lists the artifacts of a sweep, by trial, then name. If trial is not empty, it lists the artifacts of that
// trial only, which is named as in FindTrial.
func (c *Coordinator) Artifacts(nameOrID, trial string) ([]ListedArtifact, error) {
	if trial != "" {
		t, err := c.FindTrial(trial)
		if err != nil {
			return nil, err
		}
		ran := t.Latest().TrialKey
		return c.artifactsOf(ran.Sweep, map[int64][]int64{ran.Index: {t.Index}})
	}
	sw, err := c.find(nameOrID)
	if err != nil {
		return nil, err
	}
	list, err := c.artifactsOf(sw.ID, nil)
	if err != nil || sw.Reused == 0 {
		return list, err
	}
	if some, err := c.reusesArtifacts(sw.ID); err != nil || !some {
		return list, err
	}
	taken := map[sweeps.SweepID]map[int64][]int64{} // by sweep and trial that ran: the trials of this sweep that reuse its result
	err = c.store.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
		if t.Reused() {
			from := t.ReusedFrom.TrialKey
			if taken[from.Sweep] == nil {
				taken[from.Sweep] = map[int64][]int64{}
			}
			taken[from.Sweep][from.Index] = append(taken[from.Sweep][from.Index], t.Index)
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("read the trials of sweep %q: %w", sw.Name, err)
	}
	for id, trials := range taken {
		more, err := c.artifactsOf(id, trials)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}
	slices.SortStableFunc(list, func(a, b ListedArtifact) int { return int(min(max(a.Index-b.Index, -1), 1)) })
	return list, nil
}

// reusesArtifacts reports whether a sweep reuses results of a sweep that has artifacts. If not, its trial records need not be read.
func (c *Coordinator) reusesArtifacts(id sweeps.SweepID) (bool, error) {
	all, err := c.store.Sweeps()
	if err != nil {
		return false, fmt.Errorf("list the sweeps: %w", err)
	}
	for _, source := range all {
		reusers, err := c.store.Reusers(source.ID)
		if err != nil {
			return false, fmt.Errorf("find the sweeps that reuse results of sweep %q: %w", source.Name, err)
		}
		if !slices.Contains(reusers, id) {
			continue
		}
		if list, err := c.artifactsOf(source.ID, nil); err != nil || len(list) > 0 {
			return len(list) > 0, err
		}
	}
	return false, nil
}

// artifactsOf lists the artifacts of a sweep's trials. shownBy maps each wanted trial to the trials that show its
// artifacts. With a nil shownBy all trials are wanted, and each shows its own.
func (c *Coordinator) artifactsOf(id sweeps.SweepID, shownBy map[int64][]int64) (list []ListedArtifact, err error) {
	if c.artifacts == nil {
		return nil, nil
	}
	all, err := c.artifacts.List(id)
	if err != nil {
		return nil, fmt.Errorf("list the artifacts: %w", err)
	}
	for _, a := range all {
		if shownBy == nil {
			list = append(list, ListedArtifact{a.Ref.Index, a})
		}
		for _, index := range shownBy[a.Ref.Index] {
			list = append(list, ListedArtifact{index, a})
		}
	}
	return list, nil
}

// OpenArtifact opens the content of a kept artifact, by the trial and the name in its record.
func (c *Coordinator) OpenArtifact(trial sweeps.TrialKey, name string) (io.ReadSeekCloser, error) {
	if c.artifacts == nil {
		return nil, fmt.Errorf("%w: this coordinator stores no artifacts", sweeps.ErrNotFound)
	}
	return c.artifacts.Open(trial, name)
}
