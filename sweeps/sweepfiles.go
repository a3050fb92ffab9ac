package sweeps

import (
	"fmt"
	"slices"
	"time"
)

// UnsentCheckpoint describes a checkpoint directory whose content exists only on a worker.
type UnsentCheckpoint struct {
	Ref        AttemptRef `json:"ref"`
	Trial      TrialID    `json:"trial"` // empty if the worker does not know it
	Worker     WorkerID   `json:"worker"`
	WorkerName string     `json:"worker_name"`
	Path       string     `json:"path"`                // absolute, on the worker
	Temporary  bool       `json:"temporary,omitempty"` // the disk belongs to a job, and may be erased when the job ends
	// Running says that the script still writes to the directory, and that no checkpoint has been uploaded for a long time.
	Running bool `json:"running,omitempty"`
	// Complete says that the directory has a checkpoint that a script can resume from. Step and Value describe that checkpoint.
	Complete bool     `json:"complete,omitempty"`
	Step     int64    `json:"step"`
	Value    *float64 `json:"value,omitempty"` // see [Checkpoint.Value]; nil if there is none
	Size     int64    `json:"size"`
	Reason   string   `json:"reason,omitempty"` // why the last upload failed; empty if none did
}

// Location names the directory and its worker.
func (u UnsentCheckpoint) Location() string {
	where := fmt.Sprintf("%s on worker %s", u.Path, u.WorkerName)
	if u.Temporary {
		where += " (a job's temporary disk)"
	}
	return where
}

// Describe says what the directory of an attempt that has ended has, and where it is.
func (u UnsentCheckpoint) Describe() string {
	if !u.Complete {
		return fmt.Sprintf("files that are not known to be a complete checkpoint remain in %s", u.Location())
	}
	text := fmt.Sprintf("the checkpoint of step %d of attempt %d is only in %s", u.Step, u.Ref.Attempt, u.Location())
	if u.Reason != "" {
		text += ", because the upload failed: " + u.Reason
	}
	return text
}

// Disposition tells a worker what to do with an [UnsentCheckpoint] directory.
type Disposition string

// The dispositions. A worker keeps a directory if it gets any other value.
const (
	DispositionKeep   Disposition = "keep"   // it is not needed now, but nothing has replaced it
	DispositionUpload Disposition = "upload" // it is the trial's resume point or final model
	DispositionDelete Disposition = "delete" // the retention rule or a user says so
)

// SweepFiles is the coordinator's record of a sweep's files, which the dispatcher does not need. It outlives the sweep, because a worker may
// be offline when the sweep is removed.
type SweepFiles struct {
	Sweep             SweepID            `json:"sweep"`
	UnsentCheckpoints []UnsentCheckpoint `json:"unsent,omitempty"`
	Evictions         []Eviction         `json:"evicted,omitempty"`
	// RankingVersion identifies the ranking rules of the release that recorded the oldest of UnsentCheckpoints.
	RankingVersion int `json:"ranking_version,omitempty"`
	// BestEpochs has the best checkpoint of each trial that is not beaten, and by default of the best beaten ones.
	BestEpochs    []KeptCheckpoint `json:"best_epochs,omitempty"`
	DerivedChecks []DerivedCheck   `json:"derived_checks,omitempty"` // a cache, the latest first
	// CheckpointsFreed and ArtifactsFreed are when a user last deleted these files; zero for never.
	CheckpointsFreed time.Time `json:"checkpoints_freed,omitzero"`
	ArtifactsFreed   time.Time `json:"artifacts_freed,omitzero"`
}

// Clone returns a copy that shares no slices with the record.
func (f SweepFiles) Clone() SweepFiles {
	f.UnsentCheckpoints, f.Evictions = slices.Clone(f.UnsentCheckpoints), slices.Clone(f.Evictions)
	f.BestEpochs, f.DerivedChecks = slices.Clone(f.BestEpochs), slices.Clone(f.DerivedChecks)
	return f
}

// DerivedCheck says what is wrong with the series of a derived metric, if anything. See spec.Derivation for the fields.
type DerivedCheck struct {
	Key          string `json:"key"` // identifies the attempt, the metric, the version of the sweep file and the inputs
	Problem      string `json:"problem,omitempty"`
	MissingInput string `json:"missing,omitempty"`
	NotFinite    bool   `json:"not_finite,omitempty"`
}

// Eviction records that one of a sweep's best models was deleted to make room.
type Eviction struct {
	Index  int64  `json:"index"`
	Digest string `json:"digest"`
	Reason string `json:"reason"`
}

// FileReport lists the files of trials that a worker holds, apart from those of its attempts.
type FileReport struct {
	Worker            WorkerID
	UnsentCheckpoints []UnsentCheckpoint
	CachedSweeps      []SweepID // the sweeps that have checkpoints in the worker's cache
	Since             time.Time // the last [FileOrders.LastDeletion] that the worker has carried out
}

// FileOrders is the coordinator's response to a [FileReport].
type FileOrders struct {
	Dispositions []Disposition // in the order of the report
	Uncache      []SweepID
	// Artifacts has the sweeps whose artifacts a user has deleted, and how long ago that was. Newer artifacts stay.
	Artifacts    map[SweepID]time.Duration
	LastDeletion time.Time // by the coordinator's clock, the time of the latest of these deletions
}

// CleanRequest selects the files to delete from a sweep that keeps its results.
type CleanRequest struct {
	Checkpoints, Artifacts bool
	DryRun                 bool
}

// CleanResult describes what a [CleanRequest] deletes. Sizes are in bytes.
type CleanResult struct {
	Checkpoints, Artifacts int64
	UnsentBytes            int64    // checkpoints that are only on workers
	ReusedBy               []string // the sweeps that reuse results of this one, and show its files
}
