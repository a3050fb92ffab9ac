// Package upload sends the checkpoints and artifacts of a worker's attempts to the coordinator, restores the checkpoint that an attempt
// resumes from, and keeps the checkpoints that could not be sent.
//
// # Vocabulary
//
//   - The uploader belongs to the worker. It has one goroutine each for checkpoints (checkpoint.go), artifacts (artifacts.go),
//     unsent directories (report.go) and shared storage (shared.go).
//   - An [Attempt] is what the uploader knows of one attempt. The worker says when the attempt begins, ends and is forgotten, and
//     asks whether the end may be reported.
//   - A snapshot is a complete checkpoint with its report, in the form of a bundle; see snapshot.go and package bundle.
//   - An unsent directory is the checkpoint directory of an ended attempt whose content the coordinator does not have; see local.go.
//
// # Rules
//
//   - A checkpoint directory is deleted only if the coordinator has acknowledged its checkpoint, or if the retention rule or a user
//     says so; see [Attempt.Release].
//   - The end of an attempt is reported after its last checkpoint has arrived, so that the next attempt resumes from there, and after
//     all artifacts have arrived, so that a sweep that has ended has them all.
//   - If an upload is refused, or fails [MaxTries] times although the coordinator answers, the end is reported without it, and the
//     files stay on the worker. While the coordinator is away, or presumes the attempt lost, the end waits.
//   - A script never starts without its checkpoint unless the user is warned; see [Attempt.Restore].
package upload

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// MaxTries is how often an upload may fail in a row although the coordinator can be reached.
const MaxTries = 5

// Config says what an uploader uploads, and where to.
type Config struct {
	Worker    sweeps.WorkerID
	Name      string         // the worker's, which is recorded with artifacts
	Home      string         // the worker's home directory, which the coordinator may share
	Transfer  Transfer       // nil to leave checkpoints where they are
	Gatherer  Gatherer       // nil to leave artifacts where they are
	Shared    SharedTransfer // nil to upload all checkpoints
	SharedDir string         // the shared checkpoint directory; empty for the one that the coordinator names, if any
	Every     time.Duration  // between two uploads of a trial's checkpoint, at least
	Dir       string         // the agent's own directory in the home; absolute
	// Temporary says that the home is on a job's temporary disk.
	Temporary bool
	CacheSize int // how many checkpoint directories the cache holds at most
	// RemoveArtifacts deletes the artifacts that the home has kept of sweeps before a time. It may be nil.
	RemoveArtifacts func(before map[sweeps.SweepID]time.Time) error
	Log             *slog.Logger
	// Look and Gather are the times between two looks for checkpoints and for artifacts.
	Look, Gather time.Duration
}

// Uploader sends what a worker's attempts save to the coordinator.
type Uploader struct {
	Config
	saving    chan struct{} // nudged when the end of an attempt waits for its last checkpoint
	gathering chan struct{} // nudged when the end of an attempt waits for its artifacts
	reporting chan struct{} // nudged when a report is due
	moved     atomic.Int64  // when an upload last made progress, in nanoseconds since 1970
	packing   atomic.Int32  // how many checkpoints are being packed or hashed, which may take minutes
	sending   sync.Mutex    // held during a report
	sharing   sharing       // see shared.go

	mu             sync.Mutex
	attempts       map[*Attempt]bool      // those that need something uploaded
	ending         map[*Attempt]*localDir // the directories that become unsent when their attempts are released
	unsent, cached []*localDir
	reported       int       // how many directories the coordinator may have on record
	ordersSince    time.Time // see [sweeps.FileReport.Since]
}

// New returns the uploader of a worker. An error comes from its directories.
func New(cfg Config) (*Uploader, error) {
	u := &Uploader{
		Config: cfg,
		saving: make(chan struct{}, 1), gathering: make(chan struct{}, 1), reporting: make(chan struct{}, 1),
		attempts: map[*Attempt]bool{}, ending: map[*Attempt]*localDir{},
	}
	u.sharing.due = make(chan struct{}, 1)
	return u, u.load()
}

// Run uploads until ctx is done.
func (u *Uploader) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { u.uploadCheckpoints(ctx) })
	all.Go(func() { u.gatherArtifacts(ctx) })
	all.Go(func() { u.manageFiles(ctx) })
	all.Go(func() { u.manageShared(ctx) })
	all.Wait()
}

// whilePacking runs a function that reads a whole checkpoint, and counts that as progress.
func (u *Uploader) whilePacking(pack func() error) error {
	u.packing.Add(1)
	defer u.packing.Add(-1)
	defer u.progressed()
	return pack()
}

// Since is how long ago an upload last made progress.
func (u *Uploader) Since() time.Duration {
	if u.packing.Load() > 0 {
		return 0
	}
	return time.Since(time.Unix(0, u.moved.Load()))
}

// progressed stores that an upload makes progress.
func (u *Uploader) progressed() { u.moved.Store(time.Now().UnixNano()) }

// Info is what the uploader has to know of an attempt.
type Info struct {
	Ref     sweeps.AttemptRef
	TrialID sweeps.TrialID
	Params  sweeps.Params
	Dir     string // the attempt's directory; empty if it never has one
	Output  *exec.Follower
	// CheckpointDir is the script's checkpoint directory. It must be set before Restore and Begin are called.
	CheckpointDir string
	// SavedIn is the path that the script knew, if CheckpointDir has moved since.
	SavedIn string
	// Relocate moves the restored CheckpointDir to the path that the checkpoint was saved in, if it can. It may be nil.
	Relocate func(saved string) error
	// Refresh brings CheckpointDir up to date with what the script has saved elsewhere. It may be nil, and must be set before Begin is called.
	Refresh func() error
	Grace   time.Duration // between SIGTERM and SIGKILL
	Task    *sweeps.Task
	Log     *slog.Logger
	Changed chan struct{} // nudged when the end may have become reportable
	Stays   bool          // nothing of it is uploaded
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
	outputHint            sweeps.Hint
	exposure              exposure
	ran                   bool               // the script may have run
	neededLast            bool               // its end has waited for a checkpoint
	resend                bool               // see Resend
	unrestored            bool               // see [sweeps.Resumption]
	unusable              string             // likewise
	cancel                context.CancelFunc // ends the upload that is under way; may be nil

	paired    atomic.Pointer[pairedSave]
	saving    saving    // see checkpoint.go
	gathering gathering // see artifacts.go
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
// reported. ran says that the script may have run, and untouched that it left no files.
func (at *Attempt) End(out sweeps.Outcome, ran, untouched bool) {
	checkpoint, artifacts := nothing, nothing
	untouched = untouched || at.Stays
	if ran && !untouched && at.mayNeedCheckpoint(out) {
		checkpoint = last
	}
	if !untouched && at.leftArtifacts() {
		artifacts = last
	}
	at.set(func() {
		at.outcome = &out
		at.ended = time.Now()
		at.ran = ran
		at.checkpoint, at.artifacts, at.neededLast = checkpoint, artifacts, checkpoint == last
	})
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
	at.set(func() {
		at.forgotten = true
		if at.cancel != nil {
			at.cancel()
		}
	})
}

// Resend says that the coordinator was restored from a backup, and may lack the checkpoint that it has acknowledged.
func (at *Attempt) Resend() {
	at.set(func() {
		at.resend = true
		if at.neededLast {
			at.checkpoint = last
		}
	})
}

// applyResend withdraws the acknowledgement of the last snapshot after Resend. The caller holds saving.mu.
func (at *Attempt) applyResend() {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if at.resend && at.saving.last != nil {
		at.saving.last.sent = false
	}
	at.resend = false
}

// beginSaving returns what is needed of the attempt's checkpoints, and makes Forget call cancel.
func (at *Attempt) beginSaving(cancel context.CancelFunc) need {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	at.cancel = cancel
	return at.checkpoint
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
	return slices.SortedFunc(maps.Keys(u.attempts), func(x, y *Attempt) int { return x.Ref.Compare(y.Ref) })
}

// quietLook is the time between two looks at the directories of an attempt that has long printed nothing.
const quietLook = 5 * time.Second

// isDue reports whether a running attempt's directory should be looked at, and then updates the time of the last look.
func (at *Attempt) isDue(looked *time.Time) bool {
	now := time.Now()
	if quiet, _ := at.Output.Quiet(now); quiet && now.Sub(*looked) < quietLook {
		return false
	}
	*looked = now
	return true
}

// nudge wakes the goroutine that waits on a channel of capacity 1. It never blocks.
func nudge(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
