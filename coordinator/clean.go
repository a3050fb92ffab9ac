package coordinator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
)

// Clean deletes the checkpoints or artifacts of a sweep that has ended, here and on the workers, and keeps its results. Checkpoints
// that another sweep's trials inherited stay. It frees the space before it writes anything, so it works on a full disk.
func (c *Coordinator) Clean(ctx context.Context, nameOrID string, what sweeps.Clean) (done sweeps.Cleaned, err error) {
	if !c.Running() {
		return done, errNotRunning
	}
	c.reruns.Lock() // keeps the sweep from running again meanwhile
	defer c.reruns.Unlock()
	sw, err := c.find(nameOrID)
	if err != nil {
		return done, err
	}
	audit := request{audit: &sweeps.AuditEntry{Verb: "clean", Sweep: sw.ID}}.personal(ctx)
	if err := audit.mayChange(sw.Name, sw.By); err != nil {
		return done, err
	}
	if !sw.State.Terminal() && !what.DryRun {
		return done, fmt.Errorf("%w: sweep %q is %s, and its trials need their files; hint: wait until it has ended, or cancel it", sweeps.ErrConflict, sw.Name, sw.State)
	}
	if done, err = c.Files.cleanable(sw, what); err != nil || what.DryRun {
		return done, err
	}
	kinds, err := c.Files.clean(sw, what)
	if err != nil {
		return done, err
	}
	audit.audit.Detail = strings.Join(kinds, ", ")
	return done, c.request(ctx, audit)
}

// clean deletes the files of a sweep that has ended, and returns their kinds.
func (fs *Files) clean(sw *sweeps.Sweep, what sweeps.Clean) (kinds []string, err error) {
	if what.Checkpoints {
		kinds = append(kinds, "checkpoints")
		err := fs.blobs.clean(sw.ID)
		replaced, unlisted := fs.Artifacts.replacedModels(sw.ID)
		for _, a := range replaced {
			err = errors.Join(err, fs.cfg.Artifacts.Forget(a.Artifact))
		}
		if err = errors.Join(err, unlisted); err != nil {
			return nil, fmt.Errorf("delete the checkpoints of sweep %q: %w", sw.Name, err)
		}
	}
	if what.Artifacts && fs.cfg.Artifacts != nil {
		kinds = append(kinds, "artifacts")
		if err := fs.Artifacts.remove(sw.ID); err != nil {
			return nil, fmt.Errorf("delete the artifacts of sweep %q: %w", sw.Name, err)
		}
	}
	fs.freeOnWorkers(sw, what)
	return kinds, nil
}

// cleanable describes what Clean deletes.
func (fs *Files) cleanable(sw *sweeps.Sweep, what sweeps.Clean) (size sweeps.Cleaned, err error) {
	if what.Checkpoints {
		fs.rankModels() // do not count what is about to be deleted
		size.Checkpoints = fs.blobs.exclusiveSize(sw.ID)
		unsent, err := fs.unsent(sw, allTrials)
		if err != nil {
			return size, err
		}
		for _, u := range unsent {
			size.Unsent += u.Size
		}
	}
	if what.Checkpoints && !what.Artifacts {
		replaced, err := fs.Artifacts.replacedModels(sw.ID)
		if err != nil {
			return size, err
		}
		for _, a := range replaced {
			size.Checkpoints += a.Size
		}
	}
	if what.Artifacts {
		list, err := fs.Artifacts.list(sw.ID, nil)
		if err != nil {
			return size, err
		}
		for _, a := range list {
			size.Artifacts += a.Size
		}
	}
	reusers, err := fs.store.Reusers(sw.ID)
	for _, id := range reusers {
		if other, err := fs.store.Sweep(string(id)); err == nil { // otherwise it was just removed
			size.ReusedBy = append(size.ReusedBy, other.Name)
		}
	}
	slices.Sort(size.ReusedBy)
	return size, err
}

// freeOnWorkers records that a user has deleted files of a sweep, and tells the connected workers. The others learn of it when they connect.
func (fs *Files) freeOnWorkers(sw *sweeps.Sweep, what sweeps.Clean) {
	now := fs.cfg.Now()
	_, err := fs.sweepFiles.update(sw.ID, func(f *sweeps.SweepFiles) {
		if what.Checkpoints {
			f.CheckpointsFreed, f.Unsent, f.Evicted = now, nil, nil
		}
		if what.Artifacts {
			f.ArtifactsFreed = now
		}
	})
	if err != nil {
		fs.cfg.Log.Warn("cannot record the deletion; workers that are offline may keep their files of the sweep", "sweep", sw.Name, "err", err)
	}
	fs.sessions.broadcast(RequestFileReport{})
}

// exclusive returns the stored checkpoints that only the records of one sweep refer to. The caller holds mu.
func (k *blobs) exclusive(id sweeps.SweepID) (digests []string) {
	names := map[string]int{}
	for by, o := range k.owners {
		if by.Sweep == id && by.Index != ownsData {
			for _, d := range o.digests {
				names[d]++
			}
		}
	}
	for d, n := range names {
		if _, stored := k.sizes[d]; stored && n == k.names[d] && k.busy[d] == nil {
			digests = append(digests, d)
		}
	}
	return digests
}

func (k *blobs) exclusiveSize(id sweeps.SweepID) (size int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, d := range k.exclusive(id) {
		size += k.sizes[d]
	}
	return size
}

// clean removes the checkpoints that only one sweep refers to.
func (k *blobs) clean(id sweeps.SweepID) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.remove(k.exclusive(id))
}
