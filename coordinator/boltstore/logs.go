package boltstore

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// logStore is the coordinator.LogStore in plain files: SWEEP/INDEX/ATTEMPT/STREAM for long output, and shared files for short
// output (shortlogs.go). The files are not synced: an append survives a crash of the process, but not of the machine.
type logStore struct {
	root     string
	readOnly bool
	lease    *fileio.DirLease
	seed     maphash.Seed
	// locks make it atomic to read the length of a file and to append to it. Each lock
	// is for a stripe of the files.
	locks     [64]sync.Mutex
	shortLogs shortLogCache
	lastWrite lastWrite
}

func newLogStore(root string, readOnly bool, lease *fileio.DirLease) *logStore {
	return &logStore{root: root, readOnly: readOnly, lease: lease, seed: maphash.MakeSeed()}
}

// checkFileName refuses what cannot name a file.
func checkFileName(name string) error {
	if name == "" || len(name) > 200 || strings.HasPrefix(name, ".") || strings.ContainsAny(name, "/\\:\x00") {
		return fmt.Errorf("%w: %q cannot name a file", sweeps.ErrInvalid, name)
	}
	return nil
}

func (l *logStore) sweepDir(id sweeps.SweepID) (string, error) {
	return filepath.Join(l.root, string(id)), checkFileName(string(id))
}

// path returns the file of a stream. Ids come from clients: one that is no plain file
// name is refused.
func (l *logStore) path(ref sweeps.AttemptRef, stream string) (string, error) {
	dir, err := l.sweepDir(ref.Sweep)
	if err == nil {
		err = checkFileName(stream)
	}
	if err != nil {
		return "", fmt.Errorf("log of %s: %w", ref, err)
	}
	return filepath.Join(dir, strconv.FormatInt(ref.Index, 10), strconv.Itoa(ref.Attempt), stream), nil
}

// Append implements coordinator.LogStore. On a full disk the beginning of the data may
// be written. The next append continues behind it.
func (l *logStore) Append(ref sweeps.AttemptRef, stream string, offset int64, data []byte) (next int64, err error) {
	defer l.lastWrite.recordResult(&err)
	path, err := l.path(ref, stream)
	if err != nil {
		return 0, err
	}
	if l.readOnly {
		return 0, storageError("write", path, syscall.EROFS)
	}
	if err := l.lease.Check(); err != nil {
		return 0, storageError("write", path, err)
	}
	defer l.lock(path)()
	f, size, err := openForAppending(path, false)
	if err == nil && f == nil {
		// The stream has no file of its own. It gets one, with all its text, if it outgrows the shared file.
		var wholeText []byte
		err = l.withShortLogFile(ref, func(g *shortLogFile) (err error) {
			next, wholeText, err = g.append(streamKey{ref.Index, ref.Attempt, stream}, offset, data)
			return err
		})
		if err != nil || wholeText == nil {
			return next, err
		}
		data, offset = wholeText, 0
		f, size, err = openForAppending(path, true)
	}
	if err != nil {
		return 0, err
	}
	defer func() {
		if e := f.Close(); e != nil && err == nil {
			err = storageError("write", path, e)
		}
	}()
	// Data that would leave a gap, or is already stored, is ignored. The size tells the sender where to continue.
	if offset < 0 || offset > size || offset+int64(len(data)) <= size {
		return size, nil
	}
	n, err := f.WriteAt(data[size-offset:], size)
	if err != nil {
		return size + int64(n), storageError("write", path, err)
	}
	return size + int64(n), nil
}

// lock locks the stripe of a file. It returns the function that unlocks it.
func (l *logStore) lock(path string) (unlock func()) {
	lock := &l.locks[maphash.String(l.seed, path)%uint64(len(l.locks))]
	lock.Lock()
	return lock.Unlock
}

// withShortLogFile calls fn with the file that has the attempt's short output.
func (l *logStore) withShortLogFile(ref sweeps.AttemptRef, fn func(*shortLogFile) error) error {
	dir, err := l.sweepDir(ref.Sweep)
	if err != nil {
		return err
	}
	return l.shortLogs.withLockedFile(dir, ref, l.readOnly, fn)
}

// openForAppending opens a log for writing and returns its length. A missing log is created if
// create is set. Otherwise the file is nil, without an error.
func openForAppending(path string, create bool) (*os.File, int64, error) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		if !create {
			return nil, 0, nil
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return nil, 0, storageError("make the directory of", path, err)
		}
		f, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	}
	if err != nil {
		return nil, 0, storageError("write", path, err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(storageError("write", path, err), f.Close())
	}
	return f, info.Size(), nil
}

// Read implements coordinator.LogStore.
func (l *logStore) Read(ref sweeps.AttemptRef, stream string, offset int64, limit int) (data []byte, err error) {
	path, err := l.path(ref, stream)
	if err != nil {
		return nil, err
	}
	if offset < 0 {
		return nil, fmt.Errorf("%w: log of %s: negative offset %d", sweeps.ErrInvalid, ref, offset)
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = l.withShortLogFile(ref, func(g *shortLogFile) (err error) {
			data, err = g.read(streamKey{ref.Index, ref.Attempt, stream}, offset, limit)
			return err
		})
		return data, err
	}
	if err != nil {
		return nil, storageError("read", path, err)
	}
	// Nothing is lost by failing to close a file that was only read.
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, storageError("read", path, err)
	}
	n := min(int64(limit), info.Size()-offset)
	if n <= 0 {
		return nil, nil
	}
	data = make([]byte, n)
	got, err := f.ReadAt(data, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, storageError("read", path, err)
	}
	return data[:got], nil
}

// Stat implements coordinator.LogStore.
func (l *logStore) Stat(ref sweeps.AttemptRef, stream string) (size int64, at time.Time, err error) {
	path, err := l.path(ref, stream)
	if err != nil {
		return 0, time.Time{}, err
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = l.withShortLogFile(ref, func(g *shortLogFile) error {
			found := g.streams[streamKey{ref.Index, ref.Attempt, stream}]
			size, at = found.size, found.lastAppend
			return nil
		})
		return size, at, err
	case err != nil:
		return 0, time.Time{}, storageError("read", path, err)
	}
	return info.Size(), info.ModTime(), nil
}
