package boltstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/internal/fileio"
	"swath/sweeps"
)

// Options say how to open a home. The zero value is right for a coordinator.
type Options struct {
	// ReadOnly opens an existing home for reading. Other readers may have it open, but no coordinator.
	// An older schema is not upgraded, so that the older program can still use the home.
	ReadOnly bool
	// NoSync leaves out the sync of each commit, for benchmarks: a crash of the
	// machine (not of the process) may then damage the files.
	NoSync bool
	// LockTimeout is how long to wait for another process to release the home;
	// 300 ms if zero.
	LockTimeout time.Duration
	// OnWait is called if Open has to watch for a while whether the last process on the home lives; may be nil.
	OnWait func(fileio.Holder)
	// Reclaim, unless nil, makes Open compact a file of which much is free (compact.go), and
	// receives the result. After an error the file is unchanged and is used as it is.
	Reclaim func(Compaction, error)

	// batchRows is how many trials a batch of columns has; the constant of that name if zero.
	batchRows int
}

// defaultLockTimeout is how long to wait for a file that is in use.
const defaultLockTimeout = 300 * time.Millisecond

// Stores are the stores of one home.
type Stores struct {
	State   coordinator.Store
	Metrics coordinator.MetricStore
	Logs    coordinator.LogStore
	// Blobs are files named by the SHA-256 of their content. The coordinator knows which are needed.
	Blobs      files.BlobStore
	References files.ReferenceStore
	Artifacts  files.ArtifactStore
	// Identity is the unique name of the home. It is empty if an earlier version made the
	// home and it is opened read-only.
	Identity string
	// RestoredAt is when the home was last restored from a backup, in ms since 1970; 0 if never.
	RestoredAt int64

	lease        *fileio.DirLease // nil if the home is opened read-only
	files        []*boltFile      // state.db, then metrics.db
	columns      *columnCache
	cacheBuilder *cacheBuilder
	blobs        *blobStore
	writes       []*lastWrite
}

func (s *Stores) stateFile() *boltFile   { return s.files[0] }
func (s *Stores) metricsFile() *boltFile { return s.files[1] }

// Open opens the stores in a home directory, and creates the directory if necessary. Errors wrap
// sweeps.ErrConflict if another process has the home open, and sweeps.ErrNotFound if the home is
// opened read-only and nothing was ever stored in it. All others wrap sweeps.ErrStorage.
func Open(dir string, opts Options) (*Stores, error) {
	if opts.LockTimeout == 0 {
		opts.LockTimeout = defaultLockTimeout
	}
	if err := prepareHome(dir, opts.ReadOnly); err != nil {
		return nil, err
	}
	lease, err := acquireLease(dir, opts)
	if err != nil {
		return nil, err
	}
	s := &Stores{lease: lease}
	for _, l := range []layout{stateLayout, metricsLayout} {
		f, err := openFile(dir, l, opts)
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
		if opts.Reclaim != nil && !opts.ReadOnly {
			if f, err = f.compactIfMostlyFree(dir, l, opts); err != nil {
				return nil, errors.Join(err, s.Close())
			}
		}
		f.lease = lease
		s.files = append(s.files, f)
	}

	id, err := s.stateFile().loadOrCreateHomeID(opts.ReadOnly)
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.Identity = id
	if s.RestoredAt, err = s.stateFile().lastRestoreTime(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	resident := &residentLimiter{files: s.files, limit: maxResident}
	for _, f := range s.files {
		f.residentLimiter = resident
	}

	s.Metrics = &metricStore{f: s.metricsFile()}
	s.columns = openColumnCache(dir, s.stateFile(), id, opts)
	state := &stateStore{f: s.stateFile(), columns: s.columns}
	state.runs.MaxEntries = 4096
	s.cacheBuilder = newCacheBuilder(state, s.Metrics.Summaries)
	state.cacheBuilder = s.cacheBuilder
	s.State = state

	logs := newLogStore(filepath.Join(dir, "logs"), opts.ReadOnly, lease)
	s.blobs = &blobStore{root: filepath.Join(dir, "checkpoints"), readOnly: opts.ReadOnly}
	s.Logs = logs
	s.Blobs = s.blobs
	s.writes = []*lastWrite{&s.stateFile().lastWrite, &s.metricsFile().lastWrite, &logs.lastWrite, &s.blobs.lastWrite}
	s.References = newReferenceStore(dir, opts.ReadOnly)
	s.Artifacts = &artifactStore{root: filepath.Join(dir, artifactDir), readOnly: opts.ReadOnly}
	if !opts.ReadOnly {
		s.cacheBuilder.start()
	}
	return s, nil
}

// Close releases the home; everything committed is on disk. It may be called again.
func (s *Stores) Close() error {
	var errs []error
	if s.cacheBuilder != nil { // nil if Open failed
		s.cacheBuilder.stop()
		s.cacheBuilder.cacheChangedSweeps()
		s.columns.close()
		s.blobs.closeUnfinishedUploads()
	}
	for _, f := range s.files {
		errs = append(errs, f.close())
	}
	if len(s.files) == 0 {
		s.lease.ReleaseAndRemove()
	}
	s.lease.Release()
	return errors.Join(errs...)
}

// Lost is closed when another process has taken the home from this one, which was silent for too long. Nothing can be written then.
func (s *Stores) Lost() <-chan struct{} { return s.lease.Lost() }

// Check verifies the structure of both files, as `bbolt check` does, and reports what
// is wrong. It reads everything, and nothing may be written meanwhile.
func (s *Stores) Check() error {
	var errs []error
	for _, f := range s.files {
		errs = append(errs, f.checkConsistency())
	}
	return errors.Join(errs...)
}

// prepareHome makes the directory, or says why it cannot be a home.
func prepareHome(dir string, readOnly bool) error {
	info, err := os.Stat(dir)
	switch {
	case err == nil && info.IsDir():
		if !readOnly {
			_ = fileio.MakePrivate(dir) // if the directory is unusable, opening its files reports the error
		}
		return nil
	case err == nil:
		return fmt.Errorf("%w: the home directory %s is a file, not a directory; hint: move it away, or choose another --home", sweeps.ErrStorage, dir)
	case errors.Is(err, fs.ErrNotExist) && readOnly:
		return emptyHomeError(dir)
	case errors.Is(err, fs.ErrNotExist):
		if err = fileio.MakePrivate(dir); err == nil {
			return nil
		}
	}
	return storageError("create the home directory", dir, err)
}

func emptyHomeError(dir string) error {
	return fmt.Errorf("%w: nothing is stored in the home directory %s; hint: run a sweep first, or choose another --home", sweeps.ErrNotFound, dir)
}
