package outputpaths

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// fetchedMark is the fraction of a millisecond in the modification time of a fetched file. Unlike a marker file, it adds nothing to a model's
// directory, follows a file that is moved, and ends when a script overwrites the file.
const fetchedMark = 736_100 * time.Nanosecond

// MarkFetched marks the files below a directory as fetched from a sweep, so that they do not show where a script saves. It ignores errors,
// because the mark only improves a guess.
func MarkFetched(dir string) {
	_ = filepath.WalkDir(dir, func(file string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			_ = os.Chtimes(file, time.Time{}, modTime(file).Truncate(time.Millisecond).Add(fetchedMark))
		}
		return err
	})
}

// isFetched reports whether a modification time has the mark of [MarkFetched].
func isFetched(at time.Time) bool { return at.Sub(at.Truncate(time.Millisecond)) == fetchedMark }
