package code

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/chunk"
	"swath/internal/lazyregexp"
)

// Any change of data causes a warning, but only a change of what trials may read withholds the winner. This file tells the two apart; see
// [sweeps.WithContent]. Its paths are relative to the data, which may itself be in a hidden directory.

var (
	// incidentalFile matches hidden files, documents about the data, and caches. A trial that refreshes a stale cache looks like an edit.
	incidentalFile = lazyregexp.New(`(?i)(^|/)\.|(^|/)(readme(\.[^/]*)?|(licen[cs]e|changelog)(\.md|\.txt)?|thumbs\.db|desktop\.ini)$|cache[^/]*$`)
	logFile        = lazyregexp.New(`(?i)(^|[/._-])(log|log\.txt|nohup\.out)$`)
)

// cacheFile matches caches, and those formats of prepared data whose writes Python does not see.
var cacheFile = lazyregexp.New(`(?i)cache|(?:processed|features|embedding).*\.(?:pt|pth|bin|h5)$`)

// IsCache reports whether a relative path with slashes is named like a file that trials build for each other.
func IsCache(name string) bool { return cacheFile().MatchString(name) }

// MayBeInput reports whether the content of a file that trials read may decide their results, judging by its relative path with slashes.
func MayBeInput(name string) bool {
	return !incidentalFile().MatchString(strings.ReplaceAll(name, "../", "")) && (IsScript(name) || !IsCache(name))
}

// A dataset may have terabytes, so only a sample of it is read.
const (
	sampledFiles  = 5000 // spread over all files; as many large ones are added
	sampledBytes  = 128 << 20
	blocksPerFile = 16
	logStartBytes = 1 << 20
)

// sampleContent identifies the files that have no entries by their names, their sizes and a sample of their content. The result does not
// depend on times, and misses an edit outside the sample that keeps the size.
func sampleContent(listing *chunk.Directory, hasEntry, isAdded map[string]bool) string {
	sum := crc32.NewIEEE() // it is much faster than a digest, and nobody forges their own data
	var files []chunk.Entry
	for _, e := range listing.Entries {
		switch {
		case e.Mode.IsDir() || hasEntry[e.Path] || isAdded[e.Path] || incidentalFile().MatchString(e.Path):
		case !logFile().MatchString(e.Path):
			fmt.Fprintf(sum, "%q %q %d\n", e.Path, e.To, e.Size)
			files = append(files, e)
		case e.Size > maxRead: // such a log may be the dataset, and its start stays the same while it grows
			copyBlocks(sum, filepath.Join(listing.Root, e.Path), logStartBytes, logStartBytes)
		}
	}
	var sample []chunk.Entry
	largeFiles := 0
	for i, e := range files {
		isLarge := e.Size > maxRead && largeFiles < sampledFiles
		if isLarge {
			largeFiles++
		}
		isChosen := isLarge || i%(len(files)/sampledFiles+1) == 0
		if isChosen && e.To == "" { // a link's target counts by its own name
			sample = append(sample, e)
		}
	}
	// The larger files get the bytes that the smaller ones do not need.
	slices.SortStableFunc(sample, func(a, b chunk.Entry) int { return cmp.Compare(a.Size, b.Size) })
	bytesLeft := int64(sampledBytes)
	for i, e := range sample {
		share := bytesLeft / int64(len(sample)-i)
		copyBlocks(sum, filepath.Join(listing.Root, e.Path), e.Size, share)
		bytesLeft -= min(e.Size, share)
	}
	return fmt.Sprintf("%x", sum.Sum32())
}

// copyBlocks copies up to limit of a file's first size bytes, in evenly spaced blocks. What cannot be read is left out, and so counts as changed.
func copyBlocks(to io.Writer, file string, size, limit int64) {
	f, err := os.Open(file)
	if err != nil {
		return
	}
	defer func() { _ = f.Close() }() // opened for reading
	block := min(size, limit/blocksPerFile)
	for at := int64(0); at < size; at += max(block, size/blocksPerFile) {
		_, _ = io.Copy(to, io.NewSectionReader(f, at, block))
	}
}
