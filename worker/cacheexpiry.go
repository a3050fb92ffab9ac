package worker

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"swath/internal/chunk"
)

// folderExpiry is how long an unused directory stays in the cache.
const folderExpiry = 14 * 24 * time.Hour

// removeUnused removes the expired directories that can be made again.
func (dc *dirCache) removeUnused() {
	locks, _ := filepath.Glob(filepath.Join(dc.dir, "*.lock")) // the only error is a malformed pattern
	for _, lock := range locks {
		dir := strings.TrimSuffix(lock, ".lock")
		st, err := os.Stat(lock)
		if err != nil || time.Since(st.ModTime()) <= folderExpiry || dc.used()[filepath.Base(dir)] {
			continue
		}
		if hasWrittenFiles(dir) {
			now := time.Now()
			_ = os.Chtimes(lock, now, now) // on an error, the next call searches the directory again
			continue
		}
		_ = dc.removeUnlessUsed(dir) // a later call removes what remains
		_ = os.Remove(lock)
	}
	for pattern, expiry := range map[string]time.Duration{gonePrefix + "*": time.Hour, chunk.KnownFiles: folderExpiry, environPrefix + "*": folderExpiry} {
		left, _ := filepath.Glob(filepath.Join(dc.dir, pattern)) // likewise
		for _, path := range left {
			if st, err := os.Stat(path); err == nil && time.Since(st.ModTime()) > expiry {
				_ = chunk.Remove(path)
			}
		}
	}
}

// hasWrittenFiles reports whether a file in a snapshot or a copy of data may have been written after the directory was made. Such a file
// may be the only copy of a model. The time of dir is that of its creation, because scripts write only below its subdirectory "tree".
func hasWrittenFiles(dir string) (found bool) {
	made, err := os.Stat(dir)
	tree := filepath.Join(dir, "tree")
	if err != nil || !isDir(tree) {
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
		if found = err == nil && info.ModTime().After(made.ModTime()); found {
			return fs.SkipAll
		}
		return err
	})
	return found || err != nil
}
