package coordinator

import (
	"context"
	"errors"
	"fmt"

	"swath/coordinator/dispatch"
	"swath/internal/sharedstore"
	"swath/sweeps"
)

// Upload is a file that is being uploaded: an attempt's checkpoint from a worker, or a program's directory from a user.
type Upload struct {
	c      *Coordinator
	by     owner
	digest string
	size   int64
	wanted func() error                // nil if the file is still wanted; else errPresumedLost, or an error that wraps ErrRefused
	record func(context.Context) error // names the file in a record
	have   int64                       // bytes that have arrived
	whole  bool                        // the complete file exists
	final  bool                        // the checkpoint is no resume point
	late   bool                        // the checkpoint's attempt has ended
	unsure bool                        // record failed, so a record may name the file or not
	store  string                      // the store on shared storage that has the file; empty if the content is sent
	shared *sharedstore.Copy           // its name there; nil if the coordinator has the content
}

// ErrRefused says that a checkpoint is not wanted: its attempt was superseded, or there is
// no room for it. The message has the reason.
var ErrRefused = errors.New("checkpoint refused")

// errArriving says that another upload of the same file is under way.
var errArriving = fmt.Errorf("%w: the same file is being uploaded on another connection", sweeps.ErrUnavailable)

// errPresumedLost makes a worker repeat an upload, as it does while the coordinator is away. Its Hello ends the wait: the worker either
// regains the attempt, or is told to forget it.
var errPresumedLost = fmt.Errorf("%w: the attempt is presumed lost until its worker has reconnected", sweeps.ErrUnavailable)

// overLimit reports whether an attempt has reported a value that violates a metric constraint. An attempt whose limits cannot be
// read keeps them.
func (c *Coordinator) overLimit(ref sweeps.AttemptRef) bool {
	sw, err := c.store.Sweep(string(ref.Sweep))
	if err != nil {
		return false
	}
	l, err := c.specs.get(sw)
	if err != nil || len(l.spec.Limits) == 0 {
		return false
	}
	t := sweeps.Trial{}
	if t.Metrics, err = (metricView{c: c, file: l.spec}).Summaries(ref); err != nil {
		return false
	}
	return l.spec.Limits.Check(t.MetricRange).Violated != 0
}

// Upload begins or resumes the upload of an attempt's checkpoint. The error wraps ErrRefused if the checkpoint is not
// wanted, and ErrUnavailable if the upload should be retried later. The caller must close the upload.
func (c *Coordinator) Upload(worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint) (*Upload, error) {
	return c.upload(worker, ref, ckpt, "")
}

func (c *Coordinator) upload(worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint, store string) (*Upload, error) {
	k := &c.blobs
	if k.store == nil || !c.Running() {
		return nil, errNotRunning
	}
	u := &Upload{c: c, by: ref.TrialKey, digest: ckpt.Digest, size: ckpt.Size, final: ckpt.Final, store: store}
	if !c.fence.passes(worker, ref) {
		if u.late, u.final = c.wantsLate(worker, ref); u.late {
			u.wanted = func() error { return nil } // recordLate checks again
			u.record = func(ctx context.Context) error {
				ckpt.Shared = u.shared != nil
				return c.recordLate(context.WithoutCancel(ctx), worker, ref, ckpt)
			}
			if _, err := u.begin(); err != nil { // the worker reports the reason, and retries often
				return nil, err
			}
			return u, nil
		}
	}
	u.wanted = func() error {
		switch from, lost, ok := c.fence.uploader(ref); {
		case !ok || from != worker:
			return fmt.Errorf("%w: attempt %d of the trial was replaced by another attempt", ErrRefused, ref.Attempt)
		case lost:
			return errPresumedLost
		}
		return nil
	}
	u.record = func(ctx context.Context) error {
		c.refused.clear(ref.TrialKey)
		ckpt.Value, ckpt.Shared = c.valueAt(ctx, ref, ckpt), u.shared != nil
		mayBeBest := c.mayBeBest(ref)
		// The context's end is ignored: the checkpoint has arrived, and counts even if the worker has just died.
		err := c.apply(context.WithoutCancel(ctx), dispatch.Checkpointed{Worker: worker, Ref: ref, Checkpoint: ckpt, Barred: !mayBeBest})
		if err != nil || !mayBeBest {
			return err
		}
		return c.noteBestEpoch(ref, ckpt)
	}
	noRoom, err := u.begin()
	if noRoom != "" {
		c.refused.note(ref.TrialKey, Refusal{Step: ckpt.Step, Reason: noRoom, Time: c.cfg.Now()})
		c.cfg.Log.Warn("checkpoint refused", "trial", ref, "step", ckpt.Step, "reason", noRoom)
	}
	if err != nil {
		return nil, err
	}
	return u, nil
}

// begin makes room for the file. noRoom says why there is none, and so does the error then.
func (u *Upload) begin() (noRoom string, err error) {
	k := &u.c.blobs
	if err := u.wanted(); err != nil {
		return "", err
	}
	if u.size <= 0 {
		return "", fmt.Errorf("%w: a file cannot have %d bytes", sweeps.ErrInvalid, u.size)
	}
	if !k.begin(u.by, u.digest) {
		return "", errArriving
	}
	if u.have, u.whole, err = k.store.Have(u.digest); err == nil && !u.whole && u.have > u.size {
		u.have, err = 0, k.store.Remove(u.digest) // the partial file had other content
	}
	if err == nil && !u.whole && u.store != "" {
		u.shared, err = u.c.nameCopy(u.store, u.digest, u.size)
	} else if err == nil && !u.whole {
		if k.lacksDiskFor(u) {
			u.c.rankOutputs() // beaten outputs go before anything is evicted
		}
		var evicted []victim
		evicted, noRoom, err = k.freeSpace(u)
		u.c.noteEvicted(evicted, diskIsLow)
		if noRoom != "" {
			err = fmt.Errorf("%w: %s", ErrRefused, noRoom)
		}
	}
	if err != nil {
		u.Close()
	}
	return noRoom, err
}

// begin claims a digest for one upload. The owner's earlier upload of another digest is dropped if it was not finished.
func (k *blobs) begin(by owner, digest string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.busy[digest] != nil {
		return false
	}
	if before := k.parts[by]; before != "" && before != digest && k.busy[before] == nil && k.names[before] == 0 {
		_ = k.remove([]string{before}) // if it fails, the next coordinator on this home removes the file
	}
	k.busy[digest] = &arriving{}
	k.parts[by] = digest
	return true
}

// Have returns how many bytes have arrived: the worker continues from there.
func (u *Upload) Have() int64 {
	if u.whole {
		return u.size
	}
	return u.have
}

// Write appends the next bytes.
func (u *Upload) Write(offset int64, data []byte) error {
	if u.whole || u.shared != nil || offset != u.have || offset+int64(len(data)) > u.size {
		return fmt.Errorf("%w: bytes %d to %d of a file of %d bytes, of which %d have arrived", sweeps.ErrInvalid, offset, offset+int64(len(data)), u.size, u.have)
	}
	if err := u.wanted(); err != nil {
		return err
	}
	if err := u.c.blobs.store.Append(u.digest, offset, data); err != nil {
		return err
	}
	u.have += int64(len(data))
	k := &u.c.blobs
	k.mu.Lock()
	k.busy[u.digest].left -= int64(len(data))
	k.mu.Unlock()
	return nil
}

// Finish verifies the file and records it. When it returns nil the file is durable. Every later attempt of the trial
// resumes from this checkpoint or a later one.
func (u *Upload) Finish(ctx context.Context) error {
	k := &u.c.blobs
	if !u.whole && u.shared == nil {
		if u.have != u.size {
			return fmt.Errorf("%w: a file of %d bytes, of which %d have arrived", sweeps.ErrInvalid, u.size, u.have)
		}
		if err := k.store.Complete(u.digest); err != nil {
			return err
		}
	}
	if err := k.settleCopy(u.digest, u.shared); err != nil {
		return err
	}
	u.whole = true
	k.mu.Lock()
	k.sizes[u.digest], *k.busy[u.digest] = u.size, arriving{}
	delete(k.parts, u.by)
	k.mu.Unlock()
	u.unsure = true
	err := u.record(ctx)
	if u.unsure = err != nil; errors.Is(err, sweeps.ErrFenced) {
		u.unsure = false
		if !u.late && !errors.Is(u.wanted(), ErrRefused) { // the lease expired after the last write
			return errPresumedLost
		}
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if err != nil {
		return err
	}
	if !k.exceedsQuota() {
		return nil
	}
	u.c.rankOutputs() // beaten outputs go before anything is evicted
	evicted, err := k.enforce(u.digest)
	u.c.noteEvicted(evicted, k.quota.quotaReason())
	if err != nil {
		u.c.cfg.Log.Warn("cannot remove checkpoints beyond the quota; retrying at the next start", "err", err)
	}
	return nil
}

// Close ends the upload. The partial file of an unfinished upload stays for a day, so that the upload can be resumed.
func (u *Upload) Close() {
	k := &u.c.blobs
	k.mu.Lock()
	if delete(k.busy, u.digest); u.shared != nil && !u.whole { // the worker may have published the file
		k.litter(u.store)
	}
	k.mu.Unlock()
	if u.whole && !u.unsure {
		u.c.drop([]string{u.digest}) // collect keeps the file if a record names it
	}
}
