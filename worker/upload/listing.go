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
	// scanPauseFactor limits the time spent scanning a checkpoint directory: the next scan waits this many times as long as the last one took.
	scanPauseFactor = 50
)

// listing summarizes the files of a directory.
type listing struct {
	// lastWrite is when the script last saved something; zero if there are no files. Logs count only if there is nothing else.
	lastWrite time.Time
	// lastSave is like lastWrite, but logs never count.
	lastSave       time.Time
	newestFile     string // the path of the file that was written last
	entries        int    // files and links
	size           int64
	signature      uint64 // changes with the name, size or time of any entry
	savedSignature uint64 // the same without logs
}

// scanner follows the files of an attempt's checkpoint directory.
type scanner struct {
	listing      listing
	nextScan     time.Time               // when the next scan is due
	files        map[string]fileState    // by path; nil before the first scan
	growingFiles map[string]*growingFile // by path
	// truncated says that a file has lost its content, so the script is about to write it again.
	truncated bool
}

type fileState struct{ size, modTime int64 }

// truncatedSize is the size in the state of an empty file that had content before.
const truncatedSize = -1

// growingFile describes a text file that has only been appended to so far.
type growingFile struct {
	Since time.Time `json:"since"` // when it was first seen to grow

	size        int64
	tail        []byte
	lastCounted exec.Moment // of the last append that was counted
	lastChecked exec.Moment // when it was last checked for values since then
	appends     int
}

// hasLogName reports whether a file is a log by its name.
func hasLogName(name string) bool {
	return strings.HasSuffix(name, ".log") || strings.Contains(name, ".tfevents.") || name == "metrics.csv"
}

// isLog reports whether the file at a path is known to be a log.
func (at *Attempt) isLog(path string) bool {
	g := at.checkpoints.scanner.growingFiles[path]
	isAppendedTo := g != nil && g.appends >= logAppends
	return hasLogName(filepath.Base(path)) || isAppendedTo
}

// scanCheckpointDir lists the checkpoint directory. Unless force is set, it may return the previous listing.
func (at *Attempt) scanCheckpointDir(force bool) listing {
	s := &at.checkpoints.scanner
	began := time.Now()
	if !force && began.Before(s.nextScan) {
		return s.listing
	}
	if s.files == nil {
		_ = fileio.ReadJSON(filepath.Join(at.Dir, logsFile), &s.growingFiles) // most attempts have none
		for _, g := range s.growingFiles {
			g.appends = logAppends
		}
	}
	if at.Refresh != nil {
		if err := at.Refresh(); err != nil {
			at.recordFailure(err.Error())
		}
	}
	states := make(map[string]fileState, len(s.files))
	s.truncated = false
	s.listing = at.summarizeFiles(at.CheckpointDir, func(path string, info fs.FileInfo) {
		state := fileState{info.Size(), info.ModTime().UnixNano()}
		if before, known := s.files[path]; known && before != state && !hasLogName(info.Name()) {
			at.trackLogGrowth(path, before.size, state.size)
		}
		// Opening a file to overwrite it empties it first, and changes its time later.
		if before := s.files[path]; state.size == 0 && before.size != 0 && !at.isLog(path) {
			s.truncated, state.size = true, truncatedSize
		}
		states[path] = state
	})
	s.files = states
	s.nextScan = time.Now().Add(scanPauseFactor * time.Since(began))
	return s.listing
}

// summarizeFiles summarizes the file or directory at a path. visit, which may be nil, sees each regular file first.
func (at *Attempt) summarizeFiles(root string, visit func(path string, info fs.FileInfo)) (l listing) {
	var namedLog, grownLog time.Time // the last writes to the logs that are known by their names, and by their growth
	var grownSince time.Time         // when the first of the latter began to grow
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
			namedLog = laterOf(namedLog, modified)
		case at.isLog(path):
			grownLog = laterOf(grownLog, modified)
			if since := at.checkpoints.scanner.growingFiles[path].Since; grownSince.IsZero() || since.Before(grownSince) {
				grownSince = since
			}
		default:
			l.lastSave = laterOf(l.lastSave, modified)
			_, _ = savedHash.Write(entry)
		}
		if modified.After(latest) {
			latest, l.newestFile = modified, path
		}
		return nil
	})

	l.signature = hash.Sum64()
	l.savedSignature = savedHash.Sum64()
	l.lastWrite = l.lastSave
	if l.lastSave.Before(grownSince) { // the script saves nothing else, so it may resume from that file, as from a list of results
		l.lastWrite = laterOf(l.lastSave, grownLog)
	}
	if l.lastWrite.IsZero() {
		l.lastWrite = namedLog
	}
	return l
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// trackLogGrowth updates what is known about a file that has changed since the last scan.
func (at *Attempt) trackLogGrowth(path string, before, size int64) {
	s := &at.checkpoints.scanner
	g := s.growingFiles[path]
	tail := readTail(path, size)
	if size < before || !isText(tail) || g.wasRewritten(path) {
		delete(s.growingFiles, path)
		return
	}
	if size == before { // a file's time and size do not change at the same instant
		return
	}
	now := at.currentMoment()
	if g == nil {
		if s.growingFiles == nil {
			s.growingFiles = map[string]*growingFile{}
		}
		g = &growingFile{Since: time.Now(), lastCounted: now, lastChecked: now}
		s.growingFiles[path] = g
	}
	g.size, g.tail = size, tail
	if g.appends >= logAppends {
		return
	}
	if now != g.lastChecked && at.hasPointsAfter(g.lastCounted, logsFile) {
		g.lastCounted = now
		g.appends++
	}
	g.lastChecked = now
	if time.Since(g.Since) > at.uploader.overdueAfter() { // some scripts report a value only at their end
		g.appends = logAppends
	}
	if g.appends >= logAppends {
		at.Log.Info("a file in the checkpoint directory is a log", "file", path)
		logs := maps.Clone(s.growingFiles)
		maps.DeleteFunc(logs, func(_ string, g *growingFile) bool { return g.appends < logAppends })
		_ = fileio.ReplaceJSON(filepath.Join(at.Dir, logsFile), logs) // the next agent would recognize them again
	}
}

// wasRewritten reports whether the file no longer has the bytes that it ended with. g may be nil.
func (g *growingFile) wasRewritten(path string) bool {
	return g != nil && g.tail != nil && !bytes.Equal(readTail(path, g.size), g.tail)
}

// currentMoment returns the current lengths of the attempt's report and output.
func (at *Attempt) currentMoment() (now exec.Moment) {
	printed, _ := at.printedSizes() // readAnnouncement reports the error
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

// isEmptyDir reports whether a directory has no entries, or cannot be read.
func isEmptyDir(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return true
	}
	names, _ := f.Readdirnames(1)
	_ = f.Close() // opened for reading
	return len(names) == 0
}
