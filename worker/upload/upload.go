// Package upload sends the checkpoints and artifacts of a worker's attempts to the coordinator, restores the checkpoint that an attempt
// resumes from, and keeps the checkpoints that could not be sent.
//
// # Vocabulary
//
//   - The uploader belongs to the worker. It has one goroutine each for checkpoints (checkpoint.go), artifacts (artifacts.go),
//     unsent directories (report.go) and shared storage (sharedstorage.go).
//   - An [Attempt] is what the uploader knows of one attempt. The worker says when the attempt begins, ends and is forgotten, and
//     asks whether the end may be reported.
//   - A snapshot is a complete checkpoint with its report, in the form of a bundle; see snapshot.go and package bundle.
//   - An unsent directory is the checkpoint directory of an ended attempt whose content the coordinator does not have; see localdirs.go.
//
// # Rules
//
//   - A checkpoint directory is deleted only if the coordinator has acknowledged its checkpoint, or if the retention rule or a user
//     says so; see [Attempt.Release]. Otherwise it stays as an unsent directory, until the coordinator orders its upload or deletion.
//   - A checkpoint's score is the value of the objective that was reported nearest to its save; see score.go.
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
	Worker             sweeps.WorkerID
	Name               string           // the worker's, which is recorded with artifacts
	Home               string           // the worker's home directory, which the coordinator may share
	Transfer           Transfer         // nil to leave checkpoints where they are
	Linker             Linker           // nil to copy all checkpoints
	ArtifactTransfer   ArtifactTransfer // nil to leave artifacts where they are
	SharedTransfer     SharedTransfer   // nil to upload all checkpoints
	SharedDir          string           // the shared checkpoint directory; empty for the one that the coordinator names, if any
	CheckpointInterval time.Duration    // between two uploads of a trial's checkpoint, at least
	Dir                string           // the agent's own directory in the home; absolute
	// Temporary says that the home is on a job's temporary disk.
	Temporary bool
	CacheSize int // how many checkpoint directories the cache holds at most
	// RemoveArtifacts deletes the artifacts that the home has kept of sweeps before a time. It may be nil.
	RemoveArtifacts func(before map[sweeps.SweepID]time.Time) error
	Log             *slog.Logger
	// CheckpointPoll and ArtifactPoll are the times between two scans for checkpoints and for artifacts.
	CheckpointPoll, ArtifactPoll time.Duration
}

// Uploader sends what a worker's attempts save to the coordinator.
type Uploader struct {
	Config
	checkpointDue chan struct{} // signaled when the end of an attempt waits for its last checkpoint
	artifactsDue  chan struct{} // signaled when the end of an attempt waits for its artifacts
	reportDue     chan struct{} // signaled when a report is due
	lastProgress  atomic.Int64  // when an upload last made progress, in nanoseconds since 1970
	packCount     atomic.Int32  // how many checkpoints are being packed or hashed, which may take minutes
	reportMu      sync.Mutex    // held during a report
	sharedState   sharedState   // see sharedstorage.go

	mu                     sync.Mutex
	attempts               map[*Attempt]bool      // those that need something uploaded
	soonUnsent             map[*Attempt]*localDir // the directories that become unsent when their attempts are released
	unsentDirs, cachedDirs []*localDir
	reportedCount          int       // how many directories the coordinator may have on record
	ordersSince            time.Time // see [sweeps.FileReport.Since]
}

// New returns the uploader of a worker. An error comes from its directories.
func New(cfg Config) (*Uploader, error) {
	u := &Uploader{
		Config:        cfg,
		checkpointDue: make(chan struct{}, 1), artifactsDue: make(chan struct{}, 1), reportDue: make(chan struct{}, 1),
		attempts: map[*Attempt]bool{}, soonUnsent: map[*Attempt]*localDir{},
	}
	u.sharedState.reportDue = make(chan struct{}, 1)
	return u, u.loadLocalDirs()
}

// Run uploads until ctx is done.
func (u *Uploader) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { u.uploadCheckpoints(ctx) })
	all.Go(func() { u.uploadArtifacts(ctx) })
	all.Go(func() { u.manageFiles(ctx) })
	all.Go(func() { u.manageShared(ctx) })
	all.Wait()
}

// whilePacking runs a function that reads a whole checkpoint, and counts that as progress.
func (u *Uploader) whilePacking(pack func() error) error {
	u.packCount.Add(1)
	defer u.packCount.Add(-1)
	defer u.recordProgress()
	return pack()
}

// TimeSinceProgress is how long ago an upload last made progress.
func (u *Uploader) TimeSinceProgress() time.Duration {
	if u.packCount.Load() > 0 {
		return 0
	}
	return time.Since(time.Unix(0, u.lastProgress.Load()))
}

// recordProgress stores that an upload makes progress.
func (u *Uploader) recordProgress() { u.lastProgress.Store(time.Now().UnixNano()) }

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
	// ViewSlot is the slot at whose path the script's view is, and RestoredViewSlot the one that the restored checkpoint was saved in. Both
	// may be empty. ViewSlot must be set before Begin is called.
	ViewSlot, RestoredViewSlot string
	// Relocate moves the restored CheckpointDir to the path that the checkpoint was saved in, if it can. It may be nil.
	Relocate func(saved string) error
	// Refresh brings CheckpointDir up to date with what the script has saved elsewhere. It may be nil, and must be set before Begin is called.
	Refresh func() error
	// Measure returns the attempt's own time and memory up to a time. It is nil if the sweep has neither as a metric.
	Measure      func(end time.Time) sweeps.Measurement
	Grace        time.Duration // between SIGTERM and SIGKILL
	Task         *sweeps.Task
	Log          *slog.Logger
	WakeReporter chan struct{} // signaled when the end may have become reportable
	IsLocalOnly  bool          // nothing of it is uploaded
}

// Attempt is what the uploader knows of an attempt.
type Attempt struct {
	Info
	uploader *Uploader

	// The uploader's mu guards these fields.

	checkpointNeed, artifactNeed uploadNeed
	forgotten                    bool            // nobody needs anything of it
	outcome                      *sweeps.Outcome // nil until it has ended
	failure                      string          // why the latest checkpoint did not reach the coordinator; empty if it did
	signalTime, endTime          time.Time       // when SIGTERM was sent, if that is known, and when the last process had ended
	warnings                     []sweeps.Warning
	hasLoadedCheckpoint          bool // see [sweeps.Resumption.Loaded]
	outputHint                   sweeps.Hint
	unsentWork                   unsentWork
	ran                          bool               // the script may have run
	neededLast                   bool               // its end has waited for a checkpoint
	resend                       bool               // see Resend
	unrestored                   bool               // see [sweeps.Resumption]
	unusableDigest               string             // likewise
	cancel                       context.CancelFunc // ends the upload that is under way; may be nil

	pairedSave  atomic.Pointer[pairedSave]
	checkpoints checkpointState // see checkpoint.go
	artifacts   artifactState   // see artifacts.go
}

// uploadNeed says what is to be uploaded of an attempt's checkpoints, or of its artifacts.
type uploadNeed int

const (
	needNothing uploadNeed = iota
	needLatest             // it runs: new files are uploaded as they come
	needFinal              // it has ended, and its end waits for the last files
)

// NewAttempt returns what the uploader knows of an attempt that has not begun.
func (u *Uploader) NewAttempt(info Info) *Attempt { return &Attempt{Info: info, uploader: u} }

// Begin says that the attempt's process runs.
func (at *Attempt) Begin() {
	if !at.IsLocalOnly {
		at.updateState(func() { at.checkpointNeed, at.artifactNeed = needLatest, needLatest })
	}
}

// RecordSignal says that the attempt's processes were sent SIGTERM at a time. Only the first signal counts.
func (at *Attempt) RecordSignal(sent time.Time) {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	if at.signalTime.IsZero() && at.outcome == nil {
		at.signalTime = sent
	}
}

// End says how the attempt ended. It must be called before anybody asks whether the end may be
// reported. ran says that the script may have run, and untouched that it left no files.
func (at *Attempt) End(out sweeps.Outcome, ran, untouched bool) {
	checkpoint, artifacts := needNothing, needNothing
	untouched = untouched || at.IsLocalOnly
	if ran && !untouched && at.mayNeedCheckpoint(out) {
		checkpoint = needFinal
	}
	if !untouched && at.hasArtifacts() {
		artifacts = needFinal
	}
	at.updateState(func() {
		at.outcome = &out
		at.endTime = time.Now()
		at.ran = ran
		at.checkpointNeed, at.artifactNeed = checkpoint, artifacts
		at.neededLast = checkpoint == needFinal
	})
	if checkpoint == needFinal {
		wake(at.uploader.checkpointDue)
	}
	if artifacts == needFinal {
		wake(at.uploader.artifactsDue)
	}
}

// IsDone reports whether the end of the attempt may be reported: it waits for no upload.
func (at *Attempt) IsDone() bool {
	checkpoint, artifacts := at.uploadNeeds()
	return checkpoint != needFinal && artifacts != needFinal
}

// Forget says that nobody needs anything more of the attempt.
func (at *Attempt) Forget() {
	at.updateState(func() {
		at.forgotten = true
		if at.cancel != nil {
			at.cancel()
		}
	})
}

// Resend says that the coordinator was restored from a backup, and may lack the checkpoint that it has acknowledged.
func (at *Attempt) Resend() {
	at.updateState(func() {
		at.resend = true
		if at.neededLast {
			at.checkpointNeed = needFinal
		}
	})
}

// applyResend withdraws the acknowledgement of the last snapshot after Resend. The caller holds checkpoints.mu.
func (at *Attempt) applyResend() {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	if at.resend && at.checkpoints.snapshot != nil {
		at.checkpoints.snapshot.sent = false
	}
	at.resend = false
}

// beginCheckpointUpload returns what is needed of the attempt's checkpoints, and makes Forget call cancel.
func (at *Attempt) beginCheckpointUpload(cancel context.CancelFunc) uploadNeed {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	at.cancel = cancel
	return at.checkpointNeed
}

// updateState changes the attempt's state, and with it whether the uploader looks after the attempt.
func (at *Attempt) updateState(change func()) {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	change()
	if at.forgotten {
		at.checkpointNeed, at.artifactNeed = needNothing, needNothing
	}
	if at.checkpointNeed == needNothing && at.artifactNeed == needNothing {
		delete(at.uploader.attempts, at)
	} else {
		at.uploader.attempts[at] = true
	}
}

// uploadNeeds returns what is to be uploaded of the attempt.
func (at *Attempt) uploadNeeds() (checkpoint, artifacts uploadNeed) {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	return at.checkpointNeed, at.artifactNeed
}

// activeAttempts returns the attempts whose files are uploaded, in order.
func (u *Uploader) activeAttempts() []*Attempt {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.SortedFunc(maps.Keys(u.attempts), func(x, y *Attempt) int { return x.Ref.Compare(y.Ref) })
}

// quietScanInterval is the time between two polls at the directories of an attempt that has long printed nothing.
const quietScanInterval = 5 * time.Second

// claimScanIfDue reports whether a running attempt's directory should be looked at, and then updates the time of the last poll.
func (at *Attempt) claimScanIfDue(lastScan *time.Time) bool {
	now := time.Now()
	if quiet, _ := at.Output.IsQuiet(now); quiet && now.Sub(*lastScan) < quietScanInterval {
		return false
	}
	*lastScan = now
	return true
}

// wake wakes the goroutine that waits on a channel of capacity 1. It never blocks.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
