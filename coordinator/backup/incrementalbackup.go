package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

const (
	manifestSuffix     = ".backup"
	manifestNameLayout = "2006-01-02T15-04-05Z" + manifestSuffix
	manifestHeader     = "swath backup 1\n"
	// minLargeFileSize is the size from which on a file has chunks of its own.
	minLargeFileSize = 4 << 20
	// keepLast and keepDays say how many backups are kept: the last ones, and the last one of each of the last days.
	keepLast, keepDays = 6, 7
)

// largeFile is a file with chunks of its own.
type largeFile struct {
	size, modTime int64
	digests       []string
}

// manifest is the list of chunks of a backup. Its file has manifestHeader, and then one digest per line. The chunks of a large file
// follow a line of the form `file CHUNKS SIZE MODTIME "NAME"`.
type manifest struct {
	digests    []string
	largeFiles map[string]largeFile // by name
}

// Stats says what a backup cost.
type Stats struct{ StoredBytes, TotalBytes int64 }

// WriteIncremental adds a backup to a directory. The error is a ReplacedError if the directory has the backups of a coordinator that replaced this
// one.
func WriteIncremental(dir string, by Writer, snapshot Snapshot, now time.Time) (stats Stats, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: back up into %s: %w", sweeps.ErrStorage, dir, err)
		}
	}()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return stats, err
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return stats, err
	}
	defer fileio.Unlock(lock)
	if err := fileio.TryLock(lock); errors.Is(err, fileio.ErrLocked) { // some file systems have no locks
		return stats, fmt.Errorf("another coordinator writes its backups there (%w)\nhint: choose another directory", err)
	}
	if err := by.Claim(dir); err != nil {
		return stats, err
	}

	names, err := manifestNames(dir)
	if err != nil {
		return stats, err
	}
	previous := manifest{}
	if len(names) > 0 {
		previous, _ = readManifest(filepath.Join(dir, names[len(names)-1])) // without it, all files are read
	}
	c := &chunker{dir: filepath.Join(dir, "chunks")}
	out := tar.NewWriter(c)
	builder := &manifestBuilder{chunker: c, text: bytes.NewBufferString(manifestHeader)}
	err = snapshot(func(name string, f fs.File) error {
		h, modified, err := writeTarHeader(out, name, f)
		if err != nil {
			return err
		}
		stats.TotalBytes += h.Size
		if h.Size < minLargeFileSize {
			_, err = io.CopyN(out, f, h.Size)
			return err
		}
		return builder.addLargeFile(out, h, modified, f, previous.largeFiles[h.Name])
	})
	if err == nil {
		err = errors.Join(out.Close(), c.flushChunk())
	}
	if err != nil {
		return stats, err
	}

	builder.listNewChunks()
	stats.StoredBytes = c.storedBytes
	name := now.UTC().Format(manifestNameLayout)
	if err := fileio.ReplacePrivateDurably(filepath.Join(dir, name), builder.text.Bytes()); err != nil {
		return stats, err
	}
	return stats, pruneOldBackups(dir, append(names, name), now)
}

// manifestBuilder lists the chunks of a backup while they are written.
type manifestBuilder struct {
	chunker      *chunker
	text         *bytes.Buffer
	listedChunks int
}

func (b *manifestBuilder) listNewChunks() {
	for ; b.listedChunks < len(b.chunker.digests); b.listedChunks++ {
		b.text.WriteString(b.chunker.digests[b.listedChunks] + "\n")
	}
}

// addLargeFile writes a file's content in chunks of its own. If the file is unchanged since the previous backup, its chunks are
// reused, and it is not read.
func (b *manifestBuilder) addLargeFile(out *tar.Writer, h *tar.Header, modTime int64, content io.Reader, previous largeFile) (err error) {
	c := b.chunker
	if err := c.flushChunk(); err != nil {
		return err
	}
	b.listNewChunks()
	isUnchanged := previous.size == h.Size && previous.modTime == modTime
	if isUnchanged {
		c.digests = append(c.digests, previous.digests...)
		c.discardsWrites = true
		content = placeholderReader{} // the tar writer still has to count the bytes
	}
	if _, err := io.CopyN(out, content, h.Size); err != nil {
		return err
	}
	c.discardsWrites = false
	if !isUnchanged {
		err = c.flushChunk()
	}
	fmt.Fprintf(b.text, "file %d %d %d %s\n", len(c.digests)-b.listedChunks, h.Size, modTime, strconv.Quote(h.Name))
	b.listNewChunks()
	return err
}

// placeholderReader stands for content that is not read.
type placeholderReader struct{}

func (placeholderReader) Read(p []byte) (int, error) { return len(p), nil }

// manifestNames returns the names of the manifests in a directory, the earliest first.
func manifestNames(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if _, err := time.Parse(manifestNameLayout, e.Name()); err == nil {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func readManifest(path string) (m manifest, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return m, err
	}
	text, ok := strings.CutPrefix(string(b), manifestHeader)
	if !ok {
		return m, fmt.Errorf("%s is not a backup, or was written by a newer version", path)
	}
	m.largeFiles = map[string]largeFile{}
	var current largeFile
	name := ""
	chunksLeft := 0
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "file ") {
			current = largeFile{}
			if _, err := fmt.Sscanf(line, "file %d %d %d %q", &chunksLeft, &current.size, &current.modTime, &name); err != nil {
				return m, fmt.Errorf("%s is damaged: %w", path, err)
			}
			continue
		}
		if len(line) != 64 {
			return m, fmt.Errorf("%s is damaged", path)
		}
		m.digests = append(m.digests, line)
		if chunksLeft > 0 {
			current.digests = append(current.digests, line)
			chunksLeft--
			if chunksLeft == 0 {
				m.largeFiles[name] = current
			}
		}
	}
	return m, nil
}

// pruneOldBackups removes old backups, and the chunks that no other backup has.
func pruneOldBackups(dir string, names []string, now time.Time) error {
	names = slices.Compact(names)
	var kept, old []string
	for i, name := range names {
		at, _ := time.Parse(manifestNameLayout, name) // as it was listed
		lastOfDay := i+1 == len(names) || names[i+1][:len(time.DateOnly)] != name[:len(time.DateOnly)]
		isRecentDaily := lastOfDay && now.Sub(at) < keepDays*24*time.Hour
		if i >= len(names)-keepLast || isRecentDaily {
			kept = append(kept, name)
		} else {
			old = append(old, name)
		}
	}
	if len(old) == 0 {
		return nil
	}
	needed := map[string]bool{}
	for _, name := range kept {
		m, err := readManifest(filepath.Join(dir, name))
		if err != nil {
			return err // rather keep too much
		}
		for _, digest := range m.digests {
			needed[digest] = true
		}
	}
	for _, name := range old {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return filepath.WalkDir(filepath.Join(dir, "chunks"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || needed[d.Name()] {
			return err
		}
		return os.Remove(path)
	})
}
