package coordinator

import (
	"context"
	"io"
	"math"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/sharedstore"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// Store keeps the records of sweeps and trials. Reads see all that was committed
// before they began. Implementations are safe for concurrent use, and pass storetest.
type Store interface {
	// Commit makes the changes durable, all or none: when it returns nil they survive a crash. An error that wraps
	// sweeps.ErrStorage leaves the store as it was before, or as it is after the commit. The caller must load the state
	// again to know which. Commit keeps no reference to the records. Removed sweeps and their rows are no longer found,
	// and their names are free.
	Commit(c dispatch.Changes) error
	// Sweeps returns the records of all sweeps, by time of creation, then id.
	Sweeps() ([]*sweeps.Sweep, error)
	// Sweep returns a sweep's record by id, or else by name; ErrNotFound if there is none.
	Sweep(nameOrID string) (*sweeps.Sweep, error)
	// Cordoned returns the workers that are cordoned, by id.
	Cordoned() ([]dispatch.Cordoned, error)
	// PutSweepFiles durably replaces the record of a sweep's files. The record stays when the sweep is removed.
	PutSweepFiles(f sweeps.SweepFiles) error
	// SweepFiles returns these records, by sweep ID.
	SweepFiles() ([]sweeps.SweepFiles, error)
	// PutSourceText durably stores a source text of a sweep under its ID, unless the sweep does not exist. Purge deletes them all.
	PutSourceText(id sweeps.SweepID, text sweeps.SourceText) error
	// SourceText returns that text; the zero value if there is none.
	SourceText(id sweeps.SweepID, textID string) (sweeps.SourceText, error)
	// People returns per-user usage from a given day on, ordered by day, then user.
	People(from string) ([]sweeps.PersonDay, error)
	// AuditLog returns the entries that match, newest first. It returns at most limit entries; 0 means no limit. The store keeps
	// the latest MaxAuditEntries. match must not call the store.
	AuditLog(match func(sweeps.AuditEntry) bool, limit int) ([]sweeps.AuditEntry, error)
	// Annotations returns the tags and notes of the sweep's trials, by index; none for a sweep that does not exist.
	Annotations(id sweeps.SweepID) (map[int64]sweeps.Annotation, error)
	// Trials calls fn for the sweep's rows in order of index, from the index `from`
	// on, until fn returns false. Only trials that were started have rows. The
	// trials may be kept. fn must not call the store.
	Trials(id sweeps.SweepID, from int64, fn func(*sweeps.Trial) bool) error
	// Columns returns the sweep's rows by column, in order of index. summaries returns the metrics of a running trial.
	Columns(id sweeps.SweepID, summaries func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)) ([]*columns.Batch, error)
	// Rows returns the sweep's rows at the indices, in the order of indices; nil for an index without a row.
	Rows(id sweeps.SweepID, indices []int64) ([]*sweeps.Trial, error)
	// Live calls fn for the sweep's rows that are pending or running, in order of index.
	// Its cost does not depend on the number of ended trials.
	Live(id sweeps.SweepID, fn func(*sweeps.Trial) bool) error
	// Checkpointed calls fn for the rows of all sweeps that have checkpoints, until fn returns false. Its cost does not
	// depend on the number of rows without checkpoints.
	Checkpointed(fn func(*sweeps.Trial) bool) error
	// FindTrial returns the rows whose trial id begins with prefix, over all sweeps, at
	// most max of them, by id, then latest sweep first.
	FindTrial(prefix string, max int) ([]*sweeps.Trial, error)
	// Finished returns for each id a finished row with that id from one of the sweeps `of`; nil if there is none. A
	// trial that was stopped early does not count, because its result cannot be reused. If several rows match, the
	// store chooses. It chooses the same row until the next commit. The cost does not depend on the number of rows.
	Finished(ids []sweeps.TrialID, of map[sweeps.SweepID]bool) ([]*sweeps.Trial, error)
	// Reusers returns the sweeps that have rows whose ReusedFrom is an attempt of the sweep,
	// in no order.
	Reusers(id sweeps.SweepID) ([]sweeps.SweepID, error)
	// Removed returns the sweeps whose removal was committed and that were not purged, in no
	// order.
	Removed() ([]sweeps.SweepID, error)
	// Purge frees the space of a removed sweep, in as many commits as it needs. It is idempotent: an interrupted purge
	// is repeated.
	Purge(id sweeps.SweepID) error
	// Close releases the store; everything committed is on disk.
	Close() error
}

// Batch is a run of an attempt's points with the sequence numbers First, First+1, …. If First is Behind, they follow the recorded
// points.
type Batch struct {
	Ref    sweeps.AttemptRef
	First  int64
	Points []sweeps.Point
}

// Behind is the First of a batch whose points have no numbers of their own.
const Behind = math.MinInt64

// MetricStore keeps the series of attempts, and a summary of each. Implementations are
// safe for concurrent use.
type MetricStore interface {
	// Append records the points of all batches durably in one commit. It returns for each batch how many points its
	// attempt now has; that number may be acknowledged.
	//
	//   - Points that are already recorded are skipped.
	//   - A batch that begins beyond the recorded points is not recorded at all.
	//   - A point that is Anew replaces all earlier points of its metric.
	//   - If a metric begins at a higher step than in the attempt before, the trainer resumed on its own. The earlier attempt's points
	//     below that step then belong to the later attempt's series, too.
	Append(batches []Batch) (next []int64, err error)
	// Summaries returns the summary of each of the attempt's metrics; empty, not an
	// error, for an attempt without points.
	Summaries(ref sweeps.AttemptRef) (map[string]sweeps.Summary, error)
	// Read calls fn with the attempt's points of a metric in recorded order, until fn returns false. An empty metric
	// stands for all metrics, by name. fn must not call the store.
	Read(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error
	// Remove drops all points of a sweep, in as many commits as it needs. It is idempotent.
	Remove(id sweeps.SweepID) error
	// Close releases the store; everything appended is on disk.
	Close() error
}

// ReadOutput parses metrics from the output of an attempt. It returns the points in order, each with its step, and how
// each metric was printed. doubts has a warning for each metric whose name matches several values.
type ReadOutput func(rules []sweeps.MetricRule, stdout, stderr io.Reader) (points []sweeps.Point, forms map[string]sweeps.PrintedForm, doubts map[string]sweeps.Hint, err error)

// SurveyOutput finds all metrics in the output of an attempt, likely settings last. It thins long curves, but keeps their values at a step.
// units has the units in which to return metrics.
type SurveyOutput func(rules []sweeps.MetricRule, open func(stream string) io.Reader, step int64, units map[string]string) ([]sweeps.PrintedCurve, error)

// RecordedUnits compares the output of an attempt with the recorded values of some metrics, and returns the units that these values have.
// It leaves out the metrics whose values do not come from the output.
type RecordedUnits func(rules []sweeps.MetricRule, stdout, stderr io.Reader, recorded map[string][]float64) (map[string]string, error)

// BlobStore keeps files, such as checkpoints, by the SHA-256 of their content, in hexadecimal digits. Sizes are in
// bytes. Implementations are safe for concurrent use, but only one caller at a time may use a digest.
type BlobStore interface {
	// Have returns how much of a file has arrived: its size and true if it is complete.
	Have(digest string) (size int64, complete bool, err error)
	// Append adds data to an incomplete file. The offset must be the number of bytes that have arrived.
	Append(digest string, offset int64, data []byte) error
	// Complete makes the file durable under its digest, once all of it has arrived. If the content does not match the
	// digest, the file is dropped, and the error wraps ErrInvalid.
	Complete(digest string) error
	// Read returns up to max bytes from the offset on; none at the end. ErrNotFound says
	// that there is no complete file.
	Read(digest string, offset int64, max int) ([]byte, error)
	// Remove drops a file, complete or not. It does nothing if the file does not exist.
	Remove(digest string) error
	// List returns the sizes of the complete files, and drops incomplete files that nobody
	// has added to for a day.
	List() (map[string]int64, error)
	// Space returns how many bytes may still be written to the disk, and the size of the disk; 0 and 0 if unknown.
	Space() (free, total int64)
}

// ReferenceStore records where the checkpoints on shared storage are, by digest. Implementations are safe for concurrent use, but only
// one caller at a time may change a digest.
type ReferenceStore interface {
	// Put durably records a copy, and replaces an earlier one of its digest.
	Put(sharedstore.Copy) error
	// Get returns the copy of a digest.
	Get(digest string) (c sharedstore.Copy, found bool, err error)
	// Remove durably forgets a digest. It does nothing if the digest is not recorded.
	Remove(digest string) error
	// List returns all copies.
	List() (map[string]sharedstore.Copy, error)
	// Ledger returns what SaveLedger has saved in this very home; zero if that is missing, or may be a copy of another home's.
	Ledger() sharedstore.Ledger
	// SaveLedger durably replaces the ledger.
	SaveLedger(sharedstore.Ledger) error
	// Used reports whether a copy or a ledger was ever recorded.
	Used() bool
}

// LogStore keeps what attempts print, append-only, a file for each stream.
type LogStore interface {
	// Append writes data at the offset. Bytes that are there already are skipped; a
	// gap writes nothing. It returns how many bytes the stream now has.
	Append(ref sweeps.AttemptRef, stream string, offset int64, data []byte) (next int64, err error)
	// Read returns up to max bytes from the offset on; none at the end, and none,
	// without an error, where nothing was ever written.
	Read(ref sweeps.AttemptRef, stream string, offset int64, max int) ([]byte, error)
	// Written returns the length of a stream, and when data was last appended; zero values where nothing was ever
	// written.
	Written(ref sweeps.AttemptRef, stream string) (size int64, at time.Time, err error)
	// Remove drops all output of a sweep's trials. It is idempotent.
	Remove(id sweeps.SweepID) error
	// Size is how many bytes all output takes.
	Size(ctx context.Context) (int64, error)
	// Shorten removes the middle of long output of a sweep that has ended, and says so there. Some trials are spared. It returns how many
	// bytes it freed.
	Shorten(id sweeps.SweepID, spared func(index int64) bool) (freed int64, err error)
	// Shortened reports whether Shorten has removed output of the sweep.
	Shortened(id sweeps.SweepID) bool
}

// ArtifactStore keeps the files that trials wrote, and a list of them. Implementations are safe for concurrent use.
// Like logs, artifacts survive a crash of the process, but not always a crash of the machine.
type ArtifactStore interface {
	// Put records an artifact, and replaces the trial's earlier artifact of the same name. The content is read from r
	// to its end. A nil r records an artifact whose content is not kept.
	Put(a sweeps.Artifact, r io.Reader) error
	// List returns the artifacts of a sweep, in the order of sweeps.CompareArtifacts.
	List(id sweeps.SweepID) ([]sweeps.Artifact, error)
	// Open opens the content of an artifact. ErrNotFound says that it is not kept.
	Open(trial sweeps.TrialKey, name string) (io.ReadSeekCloser, error)
	// Link is Put for a file that is already in the home: path is relative to the home, and must be in a worker's directory. The content
	// is shared with that file. linked is false, and nothing changes, unless the file has the artifact's size and this modification
	// time. Large files count neither for Size nor for Copies, and are left out of backups.
	Link(a sweeps.Artifact, path string, modified time.Time, large bool) (linked bool, err error)
	// Forget removes an artifact and its record.
	Forget(a sweeps.Artifact) error
	// Size is how many bytes the contents take.
	Size() (int64, error)
	// Copies returns the artifacts of all sweeps whose contents count for Size, the oldest first.
	Copies() ([]sweeps.Artifact, error)
	// Evict drops the content of an artifact that Copies returned, unless it was replaced since. The record stays.
	Evict(a sweeps.Artifact) error
	// Remove drops all artifacts of a sweep. It is idempotent.
	Remove(id sweeps.SweepID) error
}
