package chunk

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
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
	for _, timeOf := range []func(fs.FileInfo) int64{ChangeTime, modificationTime} {
		splitAt(earlier.Newest, timeOf)
		if now.Files == earlier.Files {
			return now, added
		}
	}
	var newest int64
	for i, e := range f.Entries {
		if !e.Mode.IsDir() && !skipped[e.Path] && !knownAdded[e.Path] {
			newest = max(newest, ChangeTime(f.infos[i]))
		}
	}
	splitAt(newest, ChangeTime)
	return now, added
}

// modificationTime is 0 for a link, which only its target identifies.
func modificationTime(info fs.FileInfo) int64 {
	if info.Mode()&fs.ModeSymlink != 0 {
		return 0
	}
	return info.ModTime().UnixNano()
}

// ChangeTime returns when a file was last written, moved or copied, in nanoseconds. Unlike its modification time, no program can set it.
func ChangeTime(info fs.FileInfo) int64 {
	if changed := fileIdentity(info).changeTime; !changed.IsZero() {
		return changed.UnixNano()
	}
	return info.ModTime().UnixNano()
}

// FindChangedPiece returns a piece whose content differs in the directory root, and whether there is one. It reads the pieces with the latest
// changes first, so it usually reads only one.
func (m *Manifest) FindChangedPiece(ctx context.Context, root string) (Piece, bool) {
	order, changes := make([]int, len(m.Pieces)), make([]int64, len(m.Pieces))
	for i := range m.Pieces {
		order[i] = i
		for _, s := range m.spans(i) {
			changed := int64(math.MaxInt64) // of a missing file
			if info, err := os.Stat(filepath.Join(root, filepath.FromSlash(s.Path))); err == nil {
				changed = ChangeTime(info)
			}
			changes[i] = max(changes[i], changed)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(changes[b], changes[a]) })
	for _, i := range order {
		if _, err := m.ReadPiece(root, i, nil); err != nil || ctx.Err() != nil {
			return m.Pieces[i], true
		}
	}
	return Piece{}, false
}
