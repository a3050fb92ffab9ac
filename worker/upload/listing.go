package upload

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/worker/exec"
)

// Frameworks write logs into the same directory as their checkpoints. A write to a log is no sign of a save in progress, so logs must
// be told from the other files. A few are known by name. Otherwise, a log is a text file that was only appended to while the script
// reported several values: no save lasts that long.

const (
	logAppends = 2   // how many appends, each after a new value, make a file a log
	tailSize   = 256 // how many bytes at the end of a file are compared to recognize an append
	// logsFile lists the recognized logs in the attempt's directory, for the next agent.
	logsFile = "logs.json"
	// scanShare limits the time spent scanning a checkpoint directory: the next scan waits this many times as long as the last one took.
	scanShare = 50
)

// listing summarizes the files of a directory.
type listing struct {
	// written is when the script last saved something; zero if there are no files. Logs count only if there is nothing else.
	written time.Time
	// saved is like written, but logs never count.
	saved          time.Time
	newest         string // the path of the file that was written last
	entries        int    // files and links
	size           int64
	signature      uint64 // changes with the name, size or time of any entry
	savedSignature uint64 // the same without logs
}

// scanner follows the files of an attempt's checkpoint directory.
type scanner struct {
	last    listing
	next    time.Time            // when the next scan is due
	sizes   map[string]fileState // by path; nil before the first scan
	growing map[string]*growth   // by path
	// truncated says that a file has lost its content, so the script is about to write it again.
	truncated bool
}

type fileState struct{ size, modified int64 }

// emptied is the size in the state of an empty file that had content before.
const emptied = -1

// growth describes a text file that has only been appended to so far.
type growth struct {
	Since time.Time `json:"since"` // when it was first seen to grow

	size    int64
	tail    []byte
	counted exec.Moment // of the last append that was counted
	checked exec.Moment // when it was last checked for values since then
	appends int
}

// hasLogName reports whether a file is a log by its name.
func hasLogName(name string) bool {
	return strings.HasSuffix(name, ".log") || strings.Contains(name, ".tfevents.") || name == "metrics.csv"
}

// isLog reports whether the file at a path is known to be a log.
func (at *Attempt) isLog(path string) bool {
	g := at.saving.scanner.growing[path]
	isAppendedTo := g != nil && g.appends >= logAppends
	return hasLogName(filepath.Base(path)) || isAppendedTo
}

// scan lists the checkpoint directory. Unless now is set, it may return the previous listing.
func (at *Attempt) scan(now bool) listing {
	s, began := &at.saving.scanner, time.Now()
	if !now && began.Before(s.next) {
		return s.last
	}
	if s.sizes == nil {
		_ = fileio.ReadJSON(filepath.Join(at.Dir, logsFile), &s.growing) // most attempts have none
		for _, g := range s.growing {
			g.appends = logAppends
		}
	}
	if at.Refresh != nil {
		if err := at.Refresh(); err != nil {
			at.noteFailure(err.Error())
		}
	}
	sizes := make(map[string]fileState, len(s.sizes))
	s.truncated = false
	s.last = at.list(at.CheckpointDir, func(path string, info fs.FileInfo) {
		state := fileState{info.Size(), info.ModTime().UnixNano()}
		if before, known := s.sizes[path]; known && before != state && !hasLogName(info.Name()) {
			at.noteWrite(path, before.size, state.size)
		}
		// Opening a file to overwrite it empties it first, and changes its time later.
		if before := s.sizes[path]; state.size == 0 && before.size != 0 && !at.isLog(path) {
			s.truncated, state.size = true, emptied
		}
		sizes[path] = state
	})
	s.sizes, s.next = sizes, time.Now().Add(scanShare*time.Since(began))
	return s.last
}

// list summarizes the file or directory at a path. visit, which may be nil, sees each regular file first.
func (at *Attempt) list(root string, visit func(path string, info fs.FileInfo)) (l listing) {
	var namedLog, grownLog, grownSince time.Time
	var latest time.Time
	hash, savedHash := fnv.New64a(), fnv.New64a()
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil //nolint:nilerr // a file that cannot be read is gone, or packing reports it
		}
		info, err := d.Info()
		if err != nil {
			return nil //nolint:nilerr // likewise
		}
		modified := info.ModTime()
		l.entries++
		if !d.Type().IsRegular() {
			modified = time.Time{} // a restored link has no time of its own
		} else {
			l.size += info.Size()
			if visit != nil {
				visit(path, info)
			}
		}
		entry := binary.AppendVarint(binary.AppendVarint([]byte(path), info.Size()), modified.UnixNano())
		_, _ = hash.Write(entry) // never fails
		switch {
		case hasLogName(d.Name()):
			namedLog = later(namedLog, modified)
		case at.isLog(path):
			grownLog = later(grownLog, modified)
			if since := at.saving.scanner.growing[path].Since; grownSince.IsZero() || since.Before(grownSince) {
				grownSince = since
			}
		default:
			l.saved = later(l.saved, modified)
			_, _ = savedHash.Write(entry)
		}
		if modified.After(latest) {
			latest, l.newest = modified, path
		}
		return nil
	})
	l.written, l.signature, l.savedSignature = l.saved, hash.Sum64(), savedHash.Sum64()
	if l.saved.Before(grownSince) { // the script saves nothing else, so it may resume from that file, as from a list of results
		l.written = later(l.saved, grownLog)
	}
	if l.written.IsZero() {
		l.written = namedLog
	}
	return l
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// noteWrite updates what is known about a file that has changed since the last scan.
func (at *Attempt) noteWrite(path string, before, size int64) {
	s := &at.saving.scanner
	g, tail := s.growing[path], readTail(path, size)
	if size < before || !isText(tail) || g.wasRewritten(path) {
		delete(s.growing, path)
		return
	}
	if size == before { // a file's time and size do not change at the same instant
		return
	}
	now := at.moment()
	if g == nil {
		if s.growing == nil {
			s.growing = map[string]*growth{}
		}
		g = &growth{Since: time.Now(), counted: now, checked: now}
		s.growing[path] = g
	}
	g.size, g.tail = size, tail
	if g.appends >= logAppends {
		return
	}
	if now != g.checked && at.pointsAfter(g.counted, logsFile) {
		g.counted = now
		g.appends++
	}
	g.checked = now
	if time.Since(g.Since) > at.up.staleAfter() { // some scripts report a value only at their end
		g.appends = logAppends
	}
	if g.appends >= logAppends {
		at.Log.Info("a file in the checkpoint directory is a log", "file", path)
		logs := maps.Clone(s.growing)
		maps.DeleteFunc(logs, func(_ string, g *growth) bool { return g.appends < logAppends })
		_ = fileio.ReplaceJSON(filepath.Join(at.Dir, logsFile), logs) // the next agent would recognize them again
	}
}

// wasRewritten reports whether the file no longer has the bytes that it ended with. g may be nil.
func (g *growth) wasRewritten(path string) bool {
	return g != nil && g.tail != nil && !bytes.Equal(readTail(path, g.size), g.tail)
}

// moment returns the current lengths of the attempt's report and output.
func (at *Attempt) moment() (now exec.Moment) {
	printed, _ := at.printedSizes() // checkAnnounced reports the error
	now.PrintedBy, now.ErrorsBy = printed[0], printed[1]
	if st, err := os.Stat(exec.ReportFile(at.Dir)); err == nil {
		now.Report = st.Size()
	}
	return now
}

// readTail returns the last bytes before an offset of a file; nil if they cannot be read.
func readTail(path string, end int64) []byte { return readRange(path, max(0, end-tailSize), end) }

// readRange returns the bytes between two offsets of a file; nil if they cannot be read.
func readRange(path string, from, to int64) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // opened for reading
	data := make([]byte, to-from)
	if _, err := f.ReadAt(data, from); err != nil {
		return nil
	}
	return data
}

// isText reports whether bytes are text, in UTF-8 or an 8-bit encoding.
func isText(b []byte) bool {
	const escape = 0x1b
	isControl := func(c byte) bool { return c < '\b' || (c > '\r' && c < ' ' && c != escape) }
	return len(b) > 0 && !slices.ContainsFunc(b, isControl)
}

// isEmpty reports whether a directory has no entries, or cannot be read.
func isEmpty(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return true
	}
	names, _ := f.Readdirnames(1)
	_ = f.Close() // opened for reading
	return len(names) == 0
}
