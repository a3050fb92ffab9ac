package boltstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
)

// shortenedMarker is the file in a sweep's directory that says that output of the sweep was shortened.
const shortenedMarker = "shortened"

// keptBytesPerEnd is how much stays of the beginning, and of the end, of output that is shortened.
const keptBytesPerEnd = 32 << 10

// Size implements coordinator.LogStore.
func (l *logStore) Size(ctx context.Context) (size int64, err error) {
	err = filepath.WalkDir(l.root, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // there is no output yet, or a sweep was removed
		}
		if err = cmp.Or(err, ctx.Err()); err != nil || d.IsDir() {
			return err
		}
		if info, err := d.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	if err != nil {
		return 0, storageError("read", l.root, err)
	}
	return size, nil
}

// Shorten implements coordinator.LogStore.
func (l *logStore) Shorten(id sweeps.SweepID, spared func(index int64) bool) (freed int64, err error) {
	dir, err := l.sweepDir(id)
	if err != nil {
		return 0, err
	}
	trials, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, storageError("read", dir, err)
	}
	for _, trial := range trials {
		index, err := strconv.ParseInt(trial.Name(), 10, 64)
		if err != nil || spared(index) {
			continue // not a trial directory, or the trial's output stays
		}
		streams, _ := fileio.Glob(dir, trial.Name(), "*", "*") // the pattern has no mistake
		for _, path := range streams {
			n, err := l.removeMiddleOfLog(dir, path)
			freed += n
			if err != nil {
				return freed, err
			}
		}
	}
	return freed, nil
}

// removeMiddleOfLog leaves the beginning and the end of a file.
func (l *logStore) removeMiddleOfLog(dir, path string) (freed int64, err error) {
	defer l.lock(path)()
	f, err := os.Open(path)
	if err != nil {
		return 0, storageError("read", path, err)
	}
	defer func() { _ = f.Close() }() // it was only read
	info, err := f.Stat()
	if err != nil {
		return 0, storageError("read", path, err)
	}
	middleBytes := info.Size() - 2*keptBytesPerEnd
	if middleBytes < keptBytesPerEnd { // it is hardly worth it, or was done before
		return 0, nil
	}
	text := make([]byte, keptBytesPerEnd, 2*keptBytesPerEnd+200)
	end := make([]byte, keptBytesPerEnd)
	_, err = f.ReadAt(text, 0)
	if _, e := f.ReadAt(end, info.Size()-keptBytesPerEnd); err == nil && !errors.Is(e, io.EOF) {
		err = e
	}
	if err := errors.Join(err, f.Close()); err != nil { // Windows cannot replace an open file
		return 0, storageError("read", path, err)
	}
	text = fmt.Appendf(text, "\n[swath: the coordinator removed %s of output here, because the total output exceeded --log-quota]\n", bytesize.Format(middleBytes))
	if err := errors.Join(fileio.Replace(filepath.Join(dir, shortenedMarker), nil), fileio.Replace(path, append(text, end...))); err != nil {
		return 0, storageError("write", path, err)
	}
	return middleBytes, nil
}

// IsShortened implements coordinator.LogStore.
func (l *logStore) IsShortened(id sweeps.SweepID) bool {
	dir, err := l.sweepDir(id)
	if err == nil {
		_, err = os.Stat(filepath.Join(dir, shortenedMarker))
	}
	return err == nil
}
