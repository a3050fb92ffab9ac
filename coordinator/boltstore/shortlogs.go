package boltstore

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// Most trials print little. A file for each of their streams, in two directories, would need more inodes and CPU time than
// everything else that is recorded of such a trial. So neighbouring trials share a file for their short output:
//
//	logs/SWEEP/short-INDEX   the output of the trials from INDEX on, trialsPerShortLogFile of them
//
// The file has a record for each append: the length of the rest, its CRC-32, then index, attempt, stream, time and text. A stream that gets
// longer, or comes in many parts, moves into a file of its own. If that file exists, the records of the stream are ignored.
const (
	trialsPerShortLogFile  = 256
	shortLogPrefix         = "short-"
	maxShortLogBytes       = 16 << 10 // bytes of a stream
	maxShortLogParts       = 16       // records of a stream
	maxCachedShortLogFiles = 128
	recordHeaderSize       = 8
)

// streamKey names a stream in its file.
type streamKey struct {
	index   int64
	attempt int
	stream  string
}

// shortLog says where the output of a stream is.
type shortLog struct {
	size       int64
	lastAppend time.Time
	parts      []logPart
}

// logPart is a piece of a stream in a shortLogFile.
type logPart struct {
	offset int64
	size   int32
}

// shortLogFile is a file with short output.
type shortLogFile struct {
	path  string
	users int // guarded by shortLogCache.mu

	mu      sync.Mutex
	loaded  bool
	size    int64 // of the valid records
	streams map[streamKey]shortLog
}

// shortLogCache holds the recently used files.
type shortLogCache struct {
	mu   sync.Mutex
	open map[string]*shortLogFile
}

// withLockedFile calls fn with the file of an attempt, which nobody else uses meanwhile.
func (g *shortLogCache) withLockedFile(dir string, ref sweeps.AttemptRef, readOnly bool, fn func(*shortLogFile) error) error {
	path := filepath.Join(dir, shortLogPrefix+strconv.FormatInt(ref.Index/trialsPerShortLogFile*trialsPerShortLogFile, 10))
	g.mu.Lock()
	file := g.open[path]
	if file == nil {
		file = &shortLogFile{path: path}
		if g.open == nil {
			g.open = map[string]*shortLogFile{}
		}
		g.evictUnused()
		g.open[path] = file
	}
	file.users++
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		file.users--
	}()
	file.mu.Lock()
	defer file.mu.Unlock()
	if err := file.load(readOnly); err != nil {
		return err
	}
	return fn(file)
}

// evictUnused drops files that nobody uses, if there are too many. The caller holds mu.
func (g *shortLogCache) evictUnused() {
	for path, file := range g.open {
		if len(g.open) < maxCachedShortLogFiles {
			return
		}
		if file.users == 0 {
			delete(g.open, path)
		}
	}
}

// evictDir forgets the files of a directory.
func (g *shortLogCache) evictDir(dir string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for path := range g.open {
		if filepath.Dir(path) == dir {
			delete(g.open, path)
		}
	}
}

// load finds the records of the file. What a crash of the machine left behind the last valid record is cut off.
func (g *shortLogFile) load(readOnly bool) error {
	if g.loaded {
		return nil
	}
	content, err := os.ReadFile(g.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storageError("read", g.path, err)
	}
	g.size = 0
	g.streams = map[streamKey]shortLog{}
	for rest := content; ; {
		key, at, text, next := parseShortLogRecord(rest)
		if next == nil {
			break
		}
		rest = next
		g.size = int64(len(content) - len(rest))
		g.indexRecord(key, at, g.size-int64(len(text)), len(text))
	}
	if g.size < int64(len(content)) && !readOnly {
		if err := os.Truncate(g.path, g.size); err != nil {
			return storageError("write", g.path, err)
		}
	}
	g.loaded = true
	return nil
}

// parseShortLogRecord reads the first record, and returns what follows it; nil if there is no valid record.
func parseShortLogRecord(b []byte) (key streamKey, at time.Time, text, next []byte) {
	if len(b) < recordHeaderSize || binary.LittleEndian.Uint32(b) == 0 || uint64(len(b)-recordHeaderSize) < uint64(binary.LittleEndian.Uint32(b)) {
		return key, at, nil, nil
	}
	end := recordHeaderSize + int(binary.LittleEndian.Uint32(b))
	if crc32.ChecksumIEEE(b[recordHeaderSize:end]) != binary.LittleEndian.Uint32(b[4:]) {
		return key, at, nil, nil
	}
	c := cursor(b[recordHeaderSize:end])
	index, c := c.uvarint()
	attempt, c := c.uvarint()
	stream, c := c.sizedBytes()
	at, c = c.time()
	return streamKey{int64(index), int(attempt), string(stream)}, at, c, b[end:]
}

func (g *shortLogFile) indexRecord(key streamKey, at time.Time, from int64, size int) {
	l := g.streams[key]
	l.size += int64(size)
	l.lastAppend = at
	l.parts = append(l.parts, logPart{from, int32(size)})
	g.streams[key] = l
}

// append adds data to a stream, as logStore.Append does. If the stream needs a file of its own, append returns all of its text instead.
func (g *shortLogFile) append(key streamKey, offset int64, data []byte) (next int64, textToMove []byte, err error) {
	l := g.streams[key]
	if offset < 0 || offset > l.size || offset+int64(len(data)) <= l.size {
		return l.size, nil, nil
	}
	text := data[l.size-offset:]
	if l.size+int64(len(text)) > maxShortLogBytes || len(l.parts) == maxShortLogParts {
		before, err := g.read(key, 0, maxShortLogBytes)
		return 0, append(before, text...), err
	}
	err = g.writeRecord(key, text, time.Now())
	return g.streams[key].size, nil, err
}

// writeRecord adds a record.
func (g *shortLogFile) writeRecord(key streamKey, text []byte, now time.Time) error {
	record := make([]byte, recordHeaderSize, recordHeaderSize+len(text)+48)
	record = binary.AppendUvarint(binary.AppendUvarint(record, uint64(key.index)), uint64(key.attempt))
	record = append(appendTime(appendString(record, key.stream), now), text...)
	binary.LittleEndian.PutUint32(record, uint32(len(record)-recordHeaderSize))
	binary.LittleEndian.PutUint32(record[4:], crc32.ChecksumIEEE(record[recordHeaderSize:]))
	f, err := os.OpenFile(g.path, os.O_WRONLY|os.O_CREATE, 0o644)
	if errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(g.path), 0o755); err != nil {
			return storageError("make the directory of", g.path, err)
		}
		f, err = os.OpenFile(g.path, os.O_WRONLY|os.O_CREATE, 0o644)
	}
	if err != nil {
		return storageError("write", g.path, err)
	}
	_, err = f.WriteAt(record, g.size) // the next append replaces an incomplete record
	if err = errors.Join(err, f.Close()); err != nil {
		return storageError("write", g.path, err)
	}
	g.size += int64(len(record))
	g.indexRecord(key, now, g.size-int64(len(text)), len(text))
	return nil
}

// read returns up to limit bytes of a stream from the offset on.
func (g *shortLogFile) read(key streamKey, offset int64, limit int) ([]byte, error) {
	l := g.streams[key]
	n := min(int64(limit), l.size-offset)
	if n <= 0 {
		return nil, nil
	}
	f, err := os.Open(g.path)
	if err != nil {
		return nil, storageError("read", g.path, err)
	}
	defer func() { _ = f.Close() }() // it was only read
	text := make([]byte, 0, l.size)
	for _, p := range l.parts {
		text = text[:len(text)+int(p.size)]
		if _, err := f.ReadAt(text[len(text)-int(p.size):], p.offset); err != nil && !errors.Is(err, io.EOF) {
			return nil, storageError("read", g.path, err)
		}
	}
	return text[offset : offset+n], nil
}

// backUpShortLogs adds the files with short output to a backup, without the output of attempts that the backup does not know.
func backUpShortLogs(add func(name string, f fs.File) error, home string, known attemptCounts) error {
	list, err := fileio.Glob(home, "logs", "*", shortLogPrefix+"*")
	for _, path := range list {
		content, e := os.ReadFile(path)
		if errors.Is(e, fs.ErrNotExist) {
			continue // its sweep was removed
		}
		if e != nil {
			return storageError("read", path, e)
		}
		kept := content[:0]
		dir := filepath.Join("logs", filepath.Base(filepath.Dir(path)))
		for rest := content; ; {
			key, _, _, next := parseShortLogRecord(rest)
			if next == nil {
				break
			}
			if key.attempt <= known[filepath.Join(dir, strconv.FormatInt(key.index, 10))] {
				kept = append(kept, rest[:len(rest)-len(next)]...)
			}
			rest = next
		}
		if err := backUpContent(add, home, filepath.Join(dir, filepath.Base(path)), kept); err != nil {
			return err
		}
	}
	return err
}

// backUpContent adds a file that has a content to a backup.
func backUpContent(add func(name string, f fs.File) error, home, name string, content []byte) error {
	f, err := os.CreateTemp(home, "backup-*.tmp")
	if err != nil {
		return storageError("write", filepath.Join(home, "backup-*.tmp"), err)
	}
	defer func() { _ = f.Close(); _ = os.Remove(f.Name()) }() // nobody needs it any more
	if _, err = f.Write(content); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return storageError("write", f.Name(), err)
	}
	return add(name, f)
}
