package boltstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"go.etcd.io/bbolt"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
)

// bbolt never gives back space: deleted or rewritten records leave free pages, and the file
// keeps its length. So a coordinator that starts compacts a file of which much is free
// (Options.Reclaim). A user may ask for it, too (Compact).
//
// Compacting writes a copy of the file without its free pages, syncs the copy and renames it
// over the old file. So there is a complete file under the name at any instant, even if the
// process or the machine dies. Another process that opens the file meanwhile waits for the
// lock on the old one. It then notices that the name has a new file (openBolt).

// Compaction is what compacting did to a file.
type Compaction struct {
	File                  string // its name
	SizeBefore, SizeAfter int64  // bytes
}

// compactTxBytes is how many bytes are copied in a transaction.
const compactTxBytes = 16 << 20

// Compact rewrites the files of a home without their free space. The home must not be in
// use: the errors are those of [Open]. The disk needs room for a copy of the larger file. If
// anything fails, the file that was being compacted is unchanged.
func Compact(dir string) (done []Compaction, err error) {
	s, err := Open(dir, Options{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for _, f := range s.files {
		c, err := f.compact()
		if err != nil {
			return done, err
		}
		done = append(done, c)
	}
	return done, nil
}

// compactIfMostlyFree compacts the file if that is worthwhile. It returns the open file that has the name afterwards.
func (f *boltFile) compactIfMostlyFree(dir string, l layout, opts Options) (*boltFile, error) {
	size, free, err := f.sizeAndFreeBytes()
	if err != nil {
		return nil, errors.Join(err, f.close())
	}
	if free < minReclaimBytes || free < size/2 {
		return f, nil
	}
	if room, _, known := fileio.DiskSpace(dir); known && room-spareDiskBytes < size-free {
		opts.Reclaim(Compaction{File: l.name}, fmt.Errorf("%w: %s of %s are free, but it is not compacted: a copy would leave less than %s free on that disk",
			sweeps.ErrStorage, bytesize.Format(free), f.path, bytesize.Format(spareDiskBytes)))
		return f, nil
	}
	opts.Reclaim(f.compact())
	if err := f.close(); err != nil {
		return nil, err
	}
	return openFile(dir, l, opts)
}

const (
	// minReclaimBytes is how many bytes must be free in a file before it is compacted without a
	// request. spareDiskBytes is how many must stay free on the disk beside the copy.
	minReclaimBytes = 64 << 20
	spareDiskBytes  = 64 << 20
)

// sizeAndFreeBytes returns the size of the file up to its last page in use, and how much of that is
// free. bbolt counts free pages when it opens a file for writing.
func (f *boltFile) sizeAndFreeBytes() (size, free int64, err error) {
	err = f.view(func(tx *bbolt.Tx) error {
		size = tx.Size()
		return nil
	})
	return size, int64(f.db.Stats().FreePageN) * int64(f.db.Info().PageSize), err
}

// compactCopyPath is where the compacted copy of a file is written.
func compactCopyPath(path string) string { return path + ".compact" }

// removeCompactCopy removes what a killed compaction left behind. The caller has the file's lock.
func removeCompactCopy(path string) error {
	if err := os.Remove(compactCopyPath(path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storageError("remove", compactCopyPath(path), err)
	}
	return nil
}

// compact replaces the file by a compacted copy. f is still the old file, and must only be
// closed afterwards, even after an error.
func (f *boltFile) compact() (c Compaction, err error) {
	c.File = filepath.Base(f.path)
	if c.SizeBefore, err = fileSize(f.path); err != nil {
		return c, err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(compactCopyPath(f.path)) // the first error tells more
		}
	}()
	if err := f.writeCompactCopy(compactCopyPath(f.path)); err != nil {
		return c, err
	}
	if c.SizeAfter, err = fileSize(compactCopyPath(f.path)); err != nil {
		return c, err
	}
	if runtime.GOOS == "windows" { // it cannot replace an open file, so the rename fails if another process opens it first
		if err := f.close(); err != nil {
			return c, err
		}
	}
	if err := fileio.RenameDurably(compactCopyPath(f.path), f.path); err != nil {
		return c, storageError("replace", f.path, err)
	}
	return c, nil
}

// writeCompactCopy writes a copy of the file, checks it, and syncs it.
func (f *boltFile) writeCompactCopy(path string) (err error) {
	to, err := openBolt(path, Options{NoSync: true, LockTimeout: defaultLockTimeout})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.close()) }()
	defer f.recoverAndWrapError("copy", &err)
	if err := bbolt.Compact(to.db, f.db, compactTxBytes); err != nil {
		return storageError("compact into", path, err)
	}
	if err := to.checkConsistency(); err != nil {
		return err
	}
	if err := to.db.Sync(); err != nil {
		return storageError("sync", path, err)
	}
	return nil
}

func fileSize(path string) (int64, error) {
	st, err := os.Stat(path)
	if err != nil {
		return 0, storageError("inspect", path, err)
	}
	return st.Size(), nil
}
