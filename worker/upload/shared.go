package upload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"swath/internal/sharedstore"
	"swath/sweeps"
	"swath/worker/bundle"
)

// With shared storage, a snapshot is packed straight into the shared directory, and only its digest is sent. If that directory is full, gone
// or hanging, the snapshot is uploaded as usual, and the coordinator warns. One goroutine reports the directory, and deletes its garbage.

// SharedTransfer is the coordinator's side of shared storage; *wire.Client is one.
type SharedTransfer interface {
	// ShareCheckpoint is [Transfer.UploadCheckpoint] for a checkpoint in a store. publish gives the file its name.
	ShareCheckpoint(ctx context.Context, worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint, store string,
		publish func(sharedstore.Copy) error) (refused string, err error)
	// ReportShared reports the worker's view of its shared directory, and returns what to do there.
	ReportShared(ctx context.Context, worker sweeps.WorkerID, r sharedstore.Report) (sharedstore.Orders, error)
	// SupplyChunk answers a request for a part of a checkpoint.
	SupplyChunk(ctx context.Context, worker sweeps.WorkerID, chunk sharedstore.Chunk) error
}

// listEvery is how often the directory is listed unasked. Listings are expensive on cluster file systems.
const listEvery = 10 * time.Minute

// sharing is the uploader's state of shared storage.
type sharing struct {
	due       chan struct{} // nudged when a report is due
	reporting sync.Mutex    // held during a report

	mu       sync.Mutex
	answered bool                  // a coordinator has said whether and where to share
	dir      string                // empty if checkpoints are not shared
	own      sharedstore.Namespace // the coordinator's
	failure  error                 // of the last write; nil if it succeeded
	need     int64                 // the size of the last checkpoint that did not fit
	reported sharedstore.Report    // without the listing
}

func (s *sharing) place() (dir string, own sharedstore.Namespace, answered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dir, s.own, s.answered
}

// RequestSharedReport makes the uploader report the shared directory soon.
func (u *Uploader) RequestSharedReport() { nudge(u.sharing.due) }

// manageShared reports the shared directory when it is asked to and when its state changes, until ctx is done.
func (u *Uploader) manageShared(ctx context.Context) {
	if u.Shared == nil {
		return
	}
	tick := time.NewTicker(max(min(u.Every, retryEvery), u.Look))
	defer tick.Stop()
	var last time.Time
	for failed := false; ; last = time.Now() {
		for due := false; !due; {
			select {
			case <-ctx.Done():
				return
			case <-u.sharing.due:
				due = true
			case <-tick.C:
				dir, _, _ := u.sharing.place()
				due = failed
				if !due && dir != "" {
					due = time.Since(last) > listEvery || u.sharedChanged()
				}
			}
		}
		failed = u.collectShared(ctx) != nil
	}
}

// collectShared reports the shared directory, and deletes its garbage.
func (u *Uploader) collectShared(ctx context.Context) error {
	store, orders, err := u.reportShared(ctx)
	if store == nil || err != nil {
		return err
	}
	store.RemoveLeftovers(orders.Namespace, string(u.Worker))
	if err := store.Remove(orders.Namespace, orders.Garbage); err != nil {
		u.noteShared(fmt.Errorf("old checkpoints cannot be deleted: %w", err), 0)
	}
	return nil
}

// probe looks at the shared directory, without listing it. The store is nil if there is none.
func (u *Uploader) probe(mayCreate bool) (*sharedstore.Store, sharedstore.Report) {
	s := &u.sharing
	s.mu.Lock()
	r := sharedstore.Report{Dir: s.dir}
	own := s.own
	failure := s.failure
	need := s.need
	s.mu.Unlock()
	if r.Dir == "" {
		return nil, r
	}
	store, err := sharedstore.Open(r.Dir)
	switch {
	case !errors.Is(err, sharedstore.ErrUnmarked):
	case mayCreate || sharedstore.Invites(r.Dir):
		store, err = sharedstore.Create(r.Dir)
	case !sharedstore.Writable(r.Dir):
		err = errors.New("it is not mounted, or not writable")
	}
	if err == nil {
		r.Store, err = store.ID, store.Prepare(own, need)
	}
	if err = cmp.Or(err, failure); err != nil {
		r.Problem, r.Unmarked = err.Error(), errors.Is(err, sharedstore.ErrUnmarked)
	}
	return store, r
}

func sameState(a, b sharedstore.Report) bool {
	return a.Dir == b.Dir && a.Store == b.Store && a.Problem == b.Problem
}

func (u *Uploader) sharedChanged() bool {
	_, now := u.probe(false)
	u.sharing.mu.Lock()
	defer u.sharing.mu.Unlock()
	return !sameState(now, u.sharing.reported)
}

// reportShared reports the shared directory. It repeats that if the answer changes the worker's view, as the first answer does.
func (u *Uploader) reportShared(ctx context.Context) (store *sharedstore.Store, orders sharedstore.Orders, err error) {
	s := &u.sharing
	s.reporting.Lock()
	defer s.reporting.Unlock()
	for again := true; again; {
		created := orders.MayCreate
		var r sharedstore.Report
		store, r = u.probe(created)
		if store != nil {
			_, own, _ := s.place()
			if files, err := store.List(own); err == nil {
				r.Listed, r.Files = own, files
			}
		}
		call, cancel := context.WithTimeout(ctx, reportTimeout) // a hanging mount must leave time to report it
		orders, err = u.Shared.ReportShared(call, u.Worker, r)
		cancel()
		old := errors.Is(err, errors.ErrUnsupported)
		if err != nil && !old {
			return nil, orders, err
		}
		s.mu.Lock()
		dir := cmp.Or(u.SharedDir, orders.Dir)
		switch {
		case old && dir != "" && (!s.answered || s.dir != ""):
			u.Log.Warn("the coordinator is too old for --shared-checkpoints, so checkpoints are uploaded to it; hint: upgrade the coordinator")
		case r.Problem != s.reported.Problem && r.Problem != "" && !r.Unmarked:
			u.Log.Warn("cannot use the shared checkpoint directory, so checkpoints pass through the coordinator", "dir", r.Dir, "reason", r.Problem)
		}
		if old {
			dir, store = "", nil
		}
		mayCreateNow := orders.MayCreate && !created
		again = dir != "" && (dir != s.dir || orders.Namespace != s.own || mayCreateNow)
		s.dir = dir
		s.own = orders.Namespace
		s.answered = s.answered || !again
		s.reported = sharedstore.Report{Dir: r.Dir, Store: r.Store, Problem: r.Problem}
		s.mu.Unlock()
	}
	return store, orders, nil
}

// sharedPlace returns where checkpoints are shared; an empty directory if they are not. It asks the coordinator if it has not answered yet.
func (u *Uploader) sharedPlace(ctx context.Context) (dir string, own sharedstore.Namespace, err error) {
	if u.Shared == nil {
		return "", own, nil
	}
	dir, own, answered := u.sharing.place()
	if answered {
		return dir, own, nil
	}
	if _, _, err := u.reportShared(ctx); errors.Is(err, sweeps.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		return "", own, fmt.Errorf("%w: %w", sweeps.ErrUnavailable, err)
	}
	dir, own, _ = u.sharing.place()
	return dir, own, nil
}

// noteShared records the result of a write to the shared directory. need is the size of a checkpoint that did not fit.
func (u *Uploader) noteShared(failure error, need int64) {
	s := &u.sharing
	s.mu.Lock()
	defer s.mu.Unlock()
	if (s.failure == nil) != (failure == nil) || (s.need == 0) != (need == 0) {
		nudge(s.due)
	}
	s.failure = failure
	if need == 0 || s.need == 0 { // a warning should not change with every checkpoint
		s.need = need
	}
}

// stage copies a snapshot to shared storage, and so sets its digest. It does nothing if that storage cannot be used.
func (u *Uploader) stage(ctx context.Context, s *snapshot) error {
	dir, own, err := u.sharedPlace(ctx)
	if dir == "" || s.staged != nil {
		return err
	}
	store, err := sharedstore.Open(dir)
	if err == nil {
		if err = store.Prepare(own, s.ckpt.Size); err != nil {
			u.noteShared(nil, s.ckpt.Size)
		}
	}
	if err != nil {
		return nil // probe finds the same error, and reports it
	}
	from, done, err := s.open()
	if err != nil {
		return err
	}
	defer done()
	r := &sourceReader{r: io.NewSectionReader(cancelableReader{ctx, from}, 0, s.ckpt.Size)}
	part, err := store.Write(own, string(u.Worker), r, s.ckpt.Size)
	if r.err != nil {
		part.Discard()
		return r.err
	}
	if u.noteShared(err, 0); err != nil {
		return nil // the snapshot is uploaded instead
	}
	if s.ckpt.Digest != "" && s.ckpt.Digest != part.Digest {
		part.Discard()
		return bundle.ErrChanged
	}
	s.staged, s.ckpt.Digest = part, part.Digest
	return nil
}

// sourceReader tells the errors of a snapshot from those of the shared directory.
type sourceReader struct {
	r   io.Reader
	err error
}

func (s *sourceReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if n < len(p) {
		s.err = err
	}
	return n, err
}

// share is send for shared storage. If shared is false and there is no error, the snapshot must be uploaded.
func (u *Uploader) share(ctx context.Context, ref sweeps.AttemptRef, s *snapshot) (shared bool, refused string, err error) {
	for range 2 { // after a lost acknowledgement, the first copy may have been deleted as garbage
		if s.staged == nil {
			if dir, _, err := u.sharedPlace(ctx); dir == "" {
				return false, "", err
			}
			u.packing.Add(1)
			err = u.stage(ctx, s)
			if s.staged != nil { // only a copy is progress; see send
				u.progressed()
			}
			if u.packing.Add(-1); s.staged == nil {
				return false, "", err
			}
		}
		var local error
		refused, err = u.Shared.ShareCheckpoint(ctx, u.Worker, ref, s.ckpt, s.staged.Store.ID, func(at sharedstore.Copy) error {
			u.progressed()
			local = s.staged.Publish(at)
			return local
		})
		if local == nil && !errors.Is(err, errors.ErrUnsupported) {
			return true, refused, err
		}
		s.unstage()
		u.noteShared(local, 0)
	}
	return false, "", nil
}

func (s *snapshot) unstage() {
	if s != nil {
		s.staged.Discard()
		s.staged = nil
	}
}

// keepStaged makes sure that a snapshot on shared storage survives as an unsent directory, if the script has replaced its files.
func (at *Attempt) keepStaged(s *snapshot) {
	if !s.isPending() || s.staged == nil || s.file != "" || at.isUnchanged(s) {
		return
	}
	from, err := s.staged.Open()
	if err == nil {
		defer from.Close()
		var to *os.File
		if to, err = os.Create(at.packedFile()); err == nil {
			err = errors.Join(from.CopyTo(context.Background(), to, s.staged.Size), to.Sync(), to.Close())
		}
	}
	s.file = at.packedFile()
	if err != nil {
		at.Log.Warn("cannot keep a checkpoint that the coordinator has not acknowledged", "step", s.Step, "err", err)
		s.removeCopy()
		at.saving.last = nil // its directory is kept, but not as a complete checkpoint
	}
}

// readCheckpoint writes a checkpoint to w: from shared storage if this worker can open it there, and otherwise through the coordinator,
// which also decides whether it is missing.
func (at *Attempt) readCheckpoint(ctx context.Context, digest string, shared *sharedstore.Copy, w io.Writer) error {
	if shared != nil {
		dir, _, _ := at.up.sharedPlace(ctx) // the download waits for the coordinator
		f, err := sharedstore.OpenCopy(dir, *shared)
		if err == nil {
			defer f.Close()
			return f.CopyTo(ctx, w, shared.Size)
		}
		at.Log.Info("cannot read a checkpoint from shared storage, so it is requested from the coordinator", "dir", dir, "reason", err)
	}
	return download(ctx, at.up.Transfer, digest, 0, w)
}

// Supply sends the coordinator a part of a checkpoint on shared storage.
func (u *Uploader) Supply(ctx context.Context, r sharedstore.ChunkRequest) {
	dir, _, _ := u.sharing.place()
	data, err := sharedstore.ReadChunk(dir, r.Copy, r.Offset)
	chunk := sharedstore.Chunk{ID: r.ID, Data: data, Missing: errors.Is(err, sharedstore.ErrMissing)}
	if err != nil {
		chunk.Problem = err.Error()
	}
	_ = u.Shared.SupplyChunk(ctx, u.Worker, chunk) // the coordinator asks another worker
}
