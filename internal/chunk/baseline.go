package chunk

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"strconv"
)

// Baseline identifies the files that a directory had at one moment by their metadata. It needs no list, so it can be stored for millions of
// files: those that were added later are newer than all others.
type Baseline struct {
	Newest int64  // the last change time among the files, in nanoseconds
	Files  string // a hash of their names, sizes and modification times
	Added  string // likewise, of the files that were added since
}

// String returns the form that is stored and sent.
func (b Baseline) String() string { return fmt.Sprintf("%d %s %s", b.Newest, b.Files, b.Added) }

// ParseBaseline reverses [Baseline.String]. Any other text gives a baseline that no directory matches.
func ParseBaseline(text string) (b Baseline) {
	_, _ = fmt.Sscan(text, &b.Newest, &b.Files, &b.Added)
	return b
}

// Compare returns the earlier baseline, and the paths that were added since. If any of its files has changed, it returns a new baseline
// of all files but those that are known to be added. The skipped paths do not count.
func (f *Directory) Compare(earlier Baseline, skipped, knownAdded map[string]bool) (now Baseline, added map[string]bool) {
	splitAt := func(newest int64, timeOf func(fs.FileInfo) int64) {
		oldFiles, newFiles := sha256.New(), sha256.New()
		added = map[string]bool{}
		var line []byte
		for i, e := range f.Entries {
			if e.Mode.IsDir() || skipped[e.Path] {
				continue
			}
			hash := oldFiles
			if knownAdded[e.Path] || timeOf(f.infos[i]) > newest {
				hash, added[e.Path] = newFiles, true
			}
			line = append(append(line[:0], e.Path...), 0)
			line = append(append(line, e.To...), 0)
			line = append(strconv.AppendInt(line, e.Size, 16), 0)
			line = append(strconv.AppendInt(line, modificationTime(f.infos[i]), 16), 0)
			hash.Write(line)
		}
		now = Baseline{Newest: newest, Files: hex.EncodeToString(oldFiles.Sum(nil)[:12]), Added: hex.EncodeToString(newFiles.Sum(nil)[:12])}
	}
	// An unpacked archive has old modification times, and chmod or a copy gives new change times. A matching hash is proof in either case.
	for _, timeOf := range []func(fs.FileInfo) int64{changeTime, modificationTime} {
		splitAt(earlier.Newest, timeOf)
		if now.Files == earlier.Files {
			return now, added
		}
	}
	var newest int64
	for i, e := range f.Entries {
		if !e.Mode.IsDir() && !skipped[e.Path] && !knownAdded[e.Path] {
			newest = max(newest, changeTime(f.infos[i]))
		}
	}
	splitAt(newest, changeTime)
	return now, added
}

// LastChange returns when a file was last written, added or removed, in nanoseconds.
func (f *Directory) LastChange() (newest int64) {
	if root, err := os.Stat(f.Root); err == nil && f.File == "" {
		newest = changeTime(root)
	}
	for _, info := range f.infos {
		newest = max(newest, changeTime(info))
	}
	return newest
}

// modificationTime is 0 for a link, which only its target identifies.
func modificationTime(info fs.FileInfo) int64 {
	if info.Mode()&fs.ModeSymlink != 0 {
		return 0
	}
	return info.ModTime().UnixNano()
}

func changeTime(info fs.FileInfo) int64 {
	if changed := fileIdentity(info).changeTime; !changed.IsZero() {
		return changed.UnixNano()
	}
	return info.ModTime().UnixNano()
}
