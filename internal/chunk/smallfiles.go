package chunk

import (
	"maps"
	"slices"
	"strings"
)

// Files beyond these limits are compared by metadata, and are read-only in a clone. So touching one counts as an edit, and a trial
// cannot rewrite it in a copy of the data.
const (
	maxSmallFiles    = 200      // bounds the record of a sweep, and leaves out most samples of a dataset
	maxSmallFileSize = 32 << 20 // bounds the reading after one write, and leaves out large tables and caches
	maxSmallBytes    = 64 << 20 // bounds the reading at submission and the space of a clone, and leaves out the files that come last
)

// SmallFiles returns the regular files that are compared by content, and that a clone has its own copies of. They are ordered by depth
// and then by path, because the shallowest are the labels that users edit and the caches that trials rewrite. A file that exceeds a
// limit is skipped, and a smaller one may follow it.
func SmallFiles(entries []Entry) (small []Entry) {
	byDepth := map[int][]Entry{}
	for _, e := range entries {
		if e.isFile() && e.Size <= maxSmallFileSize {
			depth := strings.Count(e.Path, "/")
			byDepth[depth] = append(byDepth[depth], e)
		}
	}
	bytesLeft := int64(maxSmallBytes)
	for _, depth := range slices.Sorted(maps.Keys(byDepth)) {
		files := byDepth[depth]
		slices.SortFunc(files, func(a, b Entry) int { return strings.Compare(a.Path, b.Path) })
		for _, e := range files {
			if e.Size <= bytesLeft && len(small) < maxSmallFiles {
				bytesLeft -= e.Size
				small = append(small, e)
			}
		}
	}
	return small
}
