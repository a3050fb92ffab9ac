package code

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/internal/chunk"
	"swath/sweeps"
)

// Data is recorded like code, with an entry for each file that identifies its content. A dataset may have millions of files, so only
// [chunk.SmallFiles] get one. The entry of the path itself stands for all others, and has their [chunk.Baseline] as its stamp.

// RecordData returns the entries for a path of data, beginning with its own. If an earlier record has the path, they describe the same files.
func RecordData(name string, listing *chunk.Directory, earlier []sweeps.SourceFile) []sweeps.SourceFile {
	whole := sweeps.SourceFile{Path: name, Digest: listing.Fingerprint(), Role: sweeps.FileOfData, Omitted: true}
	i := slices.IndexFunc(earlier, func(f sweeps.SourceFile) bool { return f.Role == sweeps.FileOfData && f.Path == name })
	switch {
	case i < 0:
		earlier = nil
		for _, e := range chunk.SmallFiles(listing.Entries) {
			if utf8.ValidString(e.Path) {
				earlier = append(earlier, sweeps.SourceFile{Path: entryPath(name, listing, e.Path), Role: sweeps.FileInData, Omitted: true})
			}
		}
	// Compatibility: needed for data of releases up to 40ad6954.
	case !earlier[i].HasBaseline():
		return []sweeps.SourceFile{whole}
	default:
		whole.Stamp = earlier[i].Stamp
	}
	whole.Stamp, _, _ = currentBaseline(listing, whole.Stamp, filesWithEntries(name, listing, earlier), nil)

	entries := []sweeps.SourceFile{whole}
	for _, f := range earlier {
		if f.IsFileIn(name) {
			inData := pathInData(f, name, listing.File)
			file := filepath.Join(listing.Root, filepath.FromSlash(inData))
			info, now := stampOf(file)
			f.Digest = string(currentDigest(file, inData, info, now, f))
			f.Stamp = string(now)
			entries = append(entries, f)
		}
	}
	return entries
}

// currentBaseline is [chunk.Directory.Compare] for the stored form, which also has the content. isIntact says that files were at most added.
func currentBaseline(listing *chunk.Directory, earlier string, hasEntry, knownAdded map[string]bool) (now string, added map[string]bool, isIntact bool) {
	before := chunk.ParseBaseline(earlier)
	baseline, added := listing.Compare(before, hasEntry, knownAdded)
	if baseline.Files == before.Files {
		return strings.Replace(earlier, before.String(), baseline.String(), 1), added, true
	}
	return sweeps.WithContent(baseline.String(), sampleContent(listing, hasEntry, added)), added, false
}

// filesWithEntries returns the files of data that have their own entries in a record.
func filesWithEntries(name string, listing *chunk.Directory, record []sweeps.SourceFile) map[string]bool {
	hasEntry := map[string]bool{}
	for _, f := range record {
		if f.IsFileIn(name) {
			hasEntry[pathInData(f, name, listing.File)] = true
		}
	}
	return hasEntry
}

// entryPath returns the path of the entry for a file of data. Its "./" keeps it apart from the entry of data that is a single file,
// and from a script that lies in the data.
func entryPath(name string, listing *chunk.Directory, inData string) string {
	if listing.File != "" {
		return "./" + name
	}
	return "./" + name + "/" + inData
}

// pathInData reverses entryPath. fileName is the result if the data is a single file.
func pathInData(f sweeps.SourceFile, name, fileName string) string {
	if inData, isInDir := strings.CutPrefix(f.Path, "./"+name+"/"); isInDir {
		return inData
	}
	return fileName
}
