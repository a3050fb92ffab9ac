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
	suffix     = ".backup"
	nameLayout = "2006-01-02T15-04-05Z" + suffix
	firstLine  = "swath backup 1\n"
	// large is the size from which on a file has chunks of its own.
	large = 4 << 20
	// keepLast and keepDays say how many backups are kept: the last ones, and the last one of each of the last days.
	keepLast, keepDays = 6, 7
)

// largeFile is a file with chunks of its own.
type largeFile struct {
	size, modified int64
	digests        []string
}

// list is the list of chunks of a backup.
type list struct {
	digests []string
	large   map[string]largeFile // by name
}

// Written says what a backup cost.
type Written struct{ Stored, Size int64 }

// WriteTo adds a backup to a directory. The error is a ReplacedError if the directory has the backups of a coordinator that replaced this
// one.
func WriteTo(dir string, by Writer, snapshot Snapshot, now time.Time) (w Written, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: back up into %s: %w", sweeps.ErrStorage, dir, err)
		}
	}()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return w, err
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return w, err
	}
	defer fileio.Unlock(lock)
	if err := fileio.TryLock(lock); errors.Is(err, fileio.ErrLocked) { // some file systems have no locks
		return w, fmt.Errorf("another coordinator writes its backups there (%w)\nhint: choose another directory", err)
	}
	if err := by.Claim(dir); err != nil {
		return w, err
	}
	names, err := backups(dir)
	if err != nil {
		return w, err
	}
	before := list{}
	if len(names) > 0 {
		before, _ = read(filepath.Join(dir, names[len(names)-1])) // without it, all files are read
	}
	text := bytes.NewBufferString(firstLine)
	c := &chunker{dir: filepath.Join(dir, "chunks")}
	listed := 0 // chunks in text
	note := func() {
		for ; listed < len(c.digests); listed++ {
			text.WriteString(c.digests[listed] + "\n")
		}
	}
	out := tar.NewWriter(c)
	err = snapshot(func(name string, f *os.File) error {
		h, modified, err := begin(out, name, f)
		if err != nil || h.Size < large {
			if err == nil {
				_, err = io.CopyN(out, f, h.Size)
			}
			w.Size += h.Size
			return err
		}
		w.Size += h.Size
		if err := c.end(); err != nil {
			return err
		}
		note()
		known, content := before.large[h.Name], io.Reader(f)
		same := known.size == h.Size && known.modified == modified
		if same {
			c.digests = append(c.digests, known.digests...)
			c.skips, content = true, zeros{}
		}
		if _, err = io.CopyN(out, content, h.Size); err != nil {
			return err
		}
		c.skips = false
		if !same {
			err = c.end()
		}
		fmt.Fprintf(text, "file %d %d %d %s\n", len(c.digests)-listed, h.Size, modified, strconv.Quote(h.Name))
		note()
		return err
	})
	if err == nil {
		err = errors.Join(out.Close(), c.end())
	}
	if err != nil {
		return w, err
	}
	note()
	w.Stored = c.stored
	name := now.UTC().Format(nameLayout)
	if err := fileio.ReplaceSecretly(filepath.Join(dir, name), text.Bytes()); err != nil {
		return w, err
	}
	return w, prune(dir, append(names, name), now)
}

// zeros stands for content that is not read.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

// backups returns the names of the lists in a directory, the earliest first.
func backups(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if _, err := time.Parse(nameLayout, e.Name()); err == nil {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// read reads the list of a backup.
func read(path string) (l list, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return l, err
	}
	text, ok := strings.CutPrefix(string(b), firstLine)
	if !ok {
		return l, fmt.Errorf("%s is not a backup, or was written by a newer version", path)
	}
	l.large = map[string]largeFile{}
	var one largeFile
	name, left := "", 0
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "file ") {
			one = largeFile{}
			quoted := ""
			if _, err := fmt.Sscanf(line, "file %d %d %d %q", &left, &one.size, &one.modified, &quoted); err != nil {
				return l, fmt.Errorf("%s is damaged: %w", path, err)
			}
			name = quoted
			continue
		}
		if len(line) != 64 {
			return l, fmt.Errorf("%s is damaged", path)
		}
		l.digests = append(l.digests, line)
		if left > 0 {
			one.digests = append(one.digests, line)
			left--
			if left == 0 {
				l.large[name] = one
			}
		}
	}
	return l, nil
}

// prune removes old backups, and the chunks that no other backup has.
func prune(dir string, names []string, now time.Time) error {
	names = slices.Compact(names)
	var kept, old []string
	for i, name := range names {
		at, _ := time.Parse(nameLayout, name) // as it was listed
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
		l, err := read(filepath.Join(dir, name))
		if err != nil {
			return err // rather keep too much
		}
		for _, digest := range l.digests {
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
