package worker

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
)

// cacheExpiry is how long an unused directory stays in the cache.
const cacheExpiry = 14 * 24 * time.Hour

// removeUnused removes the expired directories that can be made again.
func (dc *dirCache) removeUnused() {
	locks, _ := fileio.Glob(dc.dir, "*.lock") // the only error is a malformed pattern
	for _, lock := range locks {
		dir := strings.TrimSuffix(lock, ".lock")
		st, err := os.Stat(lock)
		if err != nil || time.Since(st.ModTime()) <= cacheExpiry || dc.copiesInUse()[filepath.Base(dir)] {
			continue
		}
		if isExpiredSnapshot(dir) || hasFilesWrittenByTrials(dir) {
			removeUnpackedFiles(dir)
			now := time.Now()
			_ = os.Chtimes(lock, now, now) // on an error, the next call searches the directory again
			continue
		}
		_ = dc.removeUnlessUsed(dir) // a later call removes what remains
		_ = os.Remove(lock)
	}

	// These expire by their own modification time.
	expiries := map[string]time.Duration{removingPrefix + "*": time.Hour, chunk.DigestCacheGlob: cacheExpiry, environPrefix + "*": cacheExpiry}
	for pattern, expiry := range expiries {
		left, _ := fileio.Glob(dc.dir, pattern) // likewise
		for _, path := range left {
			if st, err := os.Stat(path); err == nil && time.Since(st.ModTime()) > expiry {
				_ = chunk.Remove(path)
			}
		}
	}
}

// hasFilesWrittenByTrials reports whether a file in a snapshot or a copy of data may have been written after the directory was made. Such a file
// may be the only copy of a model. The time of dir is that of its creation, because scripts write only below its subdirectory "tree".
func hasFilesWrittenByTrials(dir string) (found bool) {
	made, err := os.Stat(dir)
	tree := filepath.Join(dir, "tree")
	if err != nil || !canEnterDir(tree) {
		return false
	}
	err = filepath.WalkDir(tree, func(_ string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "__pycache__":
			return fs.SkipDir
		case !entry.Type().IsRegular():
			return nil
		}
		info, err := entry.Info()
		found = err == nil && info.ModTime().After(made.ModTime())
		if found {
			return fs.SkipAll
		}
		return err
	})
	return found || err != nil
}

// expiredFile marks a snapshot that has only the files that trials wrote. They keep their paths until the snapshot is needed again.
const expiredFile = "expired"

func isExpiredSnapshot(dir string) bool { return fileio.IsFile(filepath.Join(dir, expiredFile)) }

// removeUnpackedFiles removes the unpacked files from a snapshot. What remains after an error only takes space.
func removeUnpackedFiles(dir string) {
	const unpacking = time.Hour // an older file was moved or copied here with its time
	made, err := os.Stat(dir)
	isSnapshot := !strings.Contains(filepath.Base(dir), "-") // all other names have a prefix; see dirCache
	if err != nil || !isSnapshot || isExpiredSnapshot(dir) || os.WriteFile(filepath.Join(dir, expiredFile), nil, 0o644) != nil {
		return
	}
	var removable []string
	_ = filepath.WalkDir(filepath.Join(dir, "tree"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		age := made.ModTime().Sub(info.ModTime())
		wasUnpacked := age >= 0 && age < unpacking
		if entry.IsDir() || wasUnpacked || filepath.Base(filepath.Dir(path)) == "__pycache__" {
			removable = append(removable, path)
		}
		return nil
	})
	for _, path := range slices.Backward(removable) {
		_ = os.Remove(path) // fails for a directory with a written file
	}
}

// moveExpiredSnapshotAside frees the path of a snapshot that has expiredFile.
func moveExpiredSnapshotAside(dir string) error {
	if !isExpiredSnapshot(dir) {
		return nil
	}
	return os.Rename(dir, dir+".written-"+time.Now().Format("20060102-150405"))
}
