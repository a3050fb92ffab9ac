// Package upload takes the checkpoints and the artifacts of a worker's attempts to the
// coordinator, and brings an attempt the checkpoint that it resumes from.
//
// # Vocabulary
//
//   - The uploader belongs to the worker. Two goroutines of it do all uploads: one those of
//     checkpoints, see checkpoint.go, and one those of artifacts, see artifacts.go.
//   - An [Attempt] is what the uploader knows of one attempt. The worker says when the attempt
//     begins, ends and is forgotten, and asks whether the end may be reported.
//   - A bundle is a packed checkpoint; see package bundle. The cache keeps recent bundles for
//     attempts that resume on the same worker; see cache.go.
//
// # Rules
//
//   - The end of an attempt is reported after its last checkpoint has arrived, so that the next
//     attempt resumes from there, and after all artifacts have arrived, so that a sweep that has
//     ended has them all.
//   - An upload that fails although the coordinator answers is given up after [MaxTries]. Then the
//     end is reported without it. While the coordinator is away, the end waits.
package upload

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"swath/sweeps"
)

// MaxTries is how often an upload may fail in a row although the coordinator can be reached.
const MaxTries = 5

// Config says what an uploader uploads, and where to.
type Config struct {
	Worker   sweeps.WorkerID
	Name     string        // the worker's, which is recorded with artifacts
	Home     string        // the worker's home directory, which the coordinator may share
	Transfer Transfer      // nil to leave checkpoints where they are
	Gatherer Gatherer      // nil to leave artifacts where they are
	Every    time.Duration // between two uploads of a trial's checkpoint, at least
	Cache    string        // the folder of the cache
	Bundles  int           // how many bundles the cache holds at most
	// Look and Gather are the times between two looks for checkpoints and for artifacts.
	Look, Gather time.Duration
}

// Uploader takes what a worker's attempts leave to the coordinator.
type Uploader struct {
	Config
	cache     cache
	saving    chan struct{} // nudged when the end of an attempt waits for its last checkpoint
	gathering chan struct{} // nudged when the end of an attempt waits for its artifacts
	moved     atomic.Int64  // when an upload last made progress, in nanoseconds since 1970
	packing   atomic.Bool   // a checkpoint is being packed, which may take minutes

	mu       sync.Mutex
	attempts map[*Attempt]bool // those that need something uploaded
}

// New returns the uploader of a worker. An error comes from the folder of the cache.
func New(cfg Config) (*Uploader, error) {
	u := &Uploader{
		Config: cfg,
		cache:  cache{dir: cfg.Cache, limit: cfg.Bundles},
		saving: make(chan struct{}, 1), gathering: make(chan struct{}, 1),
		attempts: map[*Attempt]bool{},
	}
	return u, u.cache.open()
}

// Run uploads until ctx is done.
func (u *Uploader) Run(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() { u.uploadCheckpoints(ctx) })
	both.Go(func() { u.gatherArtifacts(ctx) })
	both.Wait()
}

// Since is how long ago an upload last made progress.
func (u *Uploader) Since() time.Duration {
	if u.packing.Load() {
		return 0
	}
	return time.Since(time.Unix(0, u.moved.Load()))
}

// progressed stores that an upload makes progress.
func (u *Uploader) progressed() { u.moved.Store(time.Now().UnixNano()) }

// EmptyCache frees the disk space of the cache, and reports whether there was any to free.
func (u *Uploader) EmptyCache() bool { return u.cache.empty() }

// Info is what the uploader has to know of an attempt.
type Info struct {
	Ref   sweeps.AttemptRef
	Trial string // begins the names of the trial's files
	Dir   string // the attempt's directory; empty if it never has one
	// CheckpointDir is the script's checkpoint directory. It must be set before Resume and Begin are called.
	CheckpointDir string
	Grace         time.Duration // between SIGTERM and SIGKILL
	Task          *sweeps.Task
	Log           *slog.Logger
	Changed       chan struct{} // nudged when the end may have become reportable
	Stays         bool          // nothing of it is uploaded
}

// Attempt is what the uploader knows of an attempt.
type Attempt struct {
	Info
	up *Uploader

	// The uploader's mu guards these fields.

	checkpoint, artifacts need
	forgotten             bool            // nobody needs anything of it
	outcome               *sweeps.Outcome // nil until it has ended
	lost                  string          // why the latest checkpoint did not reach the coordinator; empty if it did
	signaled, ended       time.Time       // when SIGTERM was sent, if that is known, and when the last process had ended
	warnings              []sweeps.Warning

	cached    atomic.Bool // a bundle of the trial may be in the cache
	saving    saving      // see checkpoint.go
	gathering gathering   // see artifacts.go
}

// need says what is to be uploaded of an attempt's checkpoints, or of its artifacts.
type need int

const (
	nothing need = iota
	latest       // it runs: new files are uploaded as they come
	last         // it has ended, and its end waits for the last files
)

// Attempt returns what the uploader knows of an attempt that has not begun.
func (u *Uploader) Attempt(info Info) *Attempt { return &Attempt{Info: info, up: u} }

// Begin says that the attempt's process runs.
func (at *Attempt) Begin() {
	if !at.Stays {
		at.set(func() { at.checkpoint, at.artifacts = latest, latest })
	}
}

// Signal says that the attempt's processes were sent SIGTERM at a time. Only the first signal counts.
func (at *Attempt) Signal(sent time.Time) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if at.signaled.IsZero() && at.outcome == nil {
		at.signaled = sent
	}
}

// End says how the attempt ended. It must be called before anybody asks whether the end may be
// reported. untouched says that the attempt left no files.
func (at *Attempt) End(out sweeps.Outcome, untouched bool) {
	checkpoint, artifacts := nothing, nothing
	untouched = untouched || at.Stays
	if !untouched && at.mayNeedCheckpoint(out) {
		checkpoint = last
	}
	if !untouched && at.leftArtifacts() {
		artifacts = last
	}
	at.set(func() { at.outcome, at.ended, at.checkpoint, at.artifacts = &out, time.Now(), checkpoint, artifacts })
	if checkpoint == last {
		nudge(at.up.saving)
	}
	if artifacts == last {
		nudge(at.up.gathering)
	}
}

// Done reports whether the end of the attempt may be reported: it waits for no upload.
func (at *Attempt) Done() bool {
	checkpoint, artifacts := at.needs()
	return checkpoint != last && artifacts != last
}

// Forget says that nobody needs anything more of the attempt.
func (at *Attempt) Forget() {
	at.set(func() { at.forgotten = true })
}

// Clear removes the trial's bundle from the cache, unless another attempt may soon resume from it
// here.
func (at *Attempt) Clear() {
	if at.cached.Load() && !at.mayResumeHere() {
		at.up.cache.drop(at.Trial)
	}
}

// set changes the attempt's state, and with it whether the uploader looks after the attempt.
func (at *Attempt) set(change func()) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	change()
	if at.forgotten {
		at.checkpoint, at.artifacts = nothing, nothing
	}
	if at.checkpoint == nothing && at.artifacts == nothing {
		delete(at.up.attempts, at)
	} else {
		at.up.attempts[at] = true
	}
}

// needs returns what is to be uploaded of the attempt.
func (at *Attempt) needs() (checkpoint, artifacts need) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	return at.checkpoint, at.artifacts
}

// current returns the attempts whose files are uploaded, in order.
func (u *Uploader) current() []*Attempt {
	u.mu.Lock()
	defer u.mu.Unlock()
	list := make([]*Attempt, 0, len(u.attempts))
	for at := range u.attempts {
		list = append(list, at)
	}
	slices.SortFunc(list, func(x, y *Attempt) int { return x.Ref.Compare(y.Ref) })
	return list
}

// nudge wakes the goroutine that waits on a channel of capacity 1. It never blocks.
func nudge(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
