package code

import (
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"strings"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/sweeps"
)

// As in git's index, content is a file's identity, and metadata only saves reading.
type (
	// digest identifies a file. A file has changed only if its digest has.
	digest string
	// stamp summarizes a file's metadata, and so changes with every write, even one of the same content.
	stamp string
)

// stampOf describes a regular file, and returns its [sweeps.SourceFile.Stamp]; nil for anything else.
func stampOf(file string) (fs.FileInfo, stamp) {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return nil, sweeps.DigestMissing
	}
	return info, stamp(fmt.Sprintf("%x %x %x", fileio.InodeOf(info), info.Size(), info.ModTime().UnixNano()))
}

// readContentAndDigest reads a file that stampOf has described. A very large one is not read, so touching it counts as an edit.
func readContentAndDigest(file string, info fs.FileInfo) ([]byte, digest) {
	if info == nil {
		return nil, sweeps.DigestMissing
	}
	if info.Size() > maxRead {
		return nil, digest(fmt.Sprintf("%d bytes of %s", info.Size(), info.ModTime().UTC()))
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, sweeps.DigestMissing
	}
	return content, digest(chunk.Digest(content))
}

// currentDigest returns the digest of a recorded file. Data is read only if its stamp has changed, which misses an edit that keeps
// the inode, the size and the time. inData is empty for code.
func currentDigest(file, inData string, info fs.FileInfo, now stamp, recorded sweeps.SourceFile) digest {
	if recorded.IsData() && now == stamp(recorded.Stamp) {
		return digest(recorded.Digest)
	}
	content, current := readContentAndDigest(file, info)
	isGrownLog := logFile().MatchString(inData) && startsAsRecorded(content, recorded)
	if isGrownLog || incidentalFile().MatchString(inData) {
		return digest(sweeps.WithContent(string(current), sweeps.ContentOf(recorded.Digest)))
	}
	return current
}

// startsAsRecorded reports whether a file has at most been appended to.
func startsAsRecorded(content []byte, recorded sweeps.SourceFile) bool {
	var inode, size uint64
	_, err := fmt.Sscanf(recorded.Stamp, "%x %x", &inode, &size)
	return err == nil && size <= uint64(len(content)) && strings.HasPrefix(recorded.Digest, chunk.Digest(content[:size]))
}

// MaxWholeInput is the size up to which [InputDigest] covers all of a file.
const MaxWholeInput = 4 << 20

// InputDigest identifies the content of a file that trials read. Of a large one, it has the size and a sample. Unlike [DigestOf], it never depends on times.
func InputDigest(file string) string {
	const sampleBytes = 1 << 20
	info, _ := stampOf(file)
	if info == nil || info.Size() <= MaxWholeInput {
		return DigestOf(file)
	}
	sum := crc32.NewIEEE()
	copyBlocks(sum, file, info.Size(), sampleBytes)
	return fmt.Sprintf("%d bytes with %x", info.Size(), sum.Sum32())
}

// IsVersionOf reports whether a file was found as a sweep has recorded it.
func (f FileOpen) IsVersionOf(recorded sweeps.SourceFile) bool {
	return strings.HasSuffix(recorded.Stamp, fmt.Sprintf(" %x %x", f.Size, f.Modified))
}

// DigestOf returns the [sweeps.SourceFile.Digest] of a file.
func DigestOf(file string) string {
	info, _ := stampOf(file)
	_, current := readContentAndDigest(file, info)
	return string(current)
}
