package protocol

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// MaxLine is the length in bytes above which a line of a report is skipped.
const MaxLine = 16 << 20

// maxPiece is the size in bytes of the pieces in which long lines of output are read.
const maxPiece = 256 << 10

// errLineTooLong says that a line longer than MaxLine was skipped. Reading continues with the
// next line.
var errLineTooLong = fmt.Errorf("line longer than %d MiB", MaxLine>>20)

// Lines follows a file that another process appends to, and returns it line by line, as UTF-8. It
// reads only when Next is called: it starts no goroutine and does not block.
type Lines struct {
	path            string
	terminators     string                // the characters that end a line
	splitsLongLines bool                  // whether a long line is returned in pieces, rather than skipped if it exceeds MaxLine
	split           func(line []byte) int // see SplitAt; may be nil

	stream       io.Reader // read instead of a file at path; nil for none
	file         *os.File  // nil until the file exists
	buf          []byte    // read, but not returned yet
	scannedBytes int       // length of the part of buf that has no line ending
	// offset is where the next line begins. It does not move while a line that is too long is
	// being skipped. So a reader that continues from a saved position skips the whole line
	// again.
	offset   int64
	pos      int64  // where the next read begins
	skipping bool   // buf is within a line that is too long
	head     []byte // the beginning of the last line that was too long

	final bool   // return the last line even if it has no line ending
	limit int64  // offset at which reading stops; negative for no limit
	chunk []byte // reused for each read
}

func newLines(path, ends string, offset int64) *Lines {
	return &Lines{path: path, terminators: ends, offset: offset, pos: offset, limit: -1}
}

// PrintedLines follows a file with a program's output, from an offset on. The file need not exist
// yet. A carriage return ends a line, because progress bars use it. CR LF therefore yields an
// additional empty line, which does no harm. A very long line is returned in pieces.
func PrintedLines(path string, offset int64) *Lines {
	l := newLines(path, "\r\n", offset)
	l.splitsLongLines = true
	return l
}

// StreamedLines returns the lines of a program's whole output, as PrintedLines would of a file.
func StreamedLines(r io.Reader) *Lines {
	l := PrintedLines("", 0)
	l.stream, l.final = r, true
	return l
}

// Next returns the next line without its ending. The line is valid until the next call. It
// returns io.EOF if no further line is complete; a later call may find one. It returns
// errLineTooLong in place of a line that was skipped. restarted says that the file was
// truncated or replaced, and that this line is the first of the new file.
func (l *Lines) Next() (line []byte, restarted bool, err error) {
	for {
		i := indexAny(l.buf[l.scannedBytes:], l.terminators)
		isLong := l.scannedBytes+i >= maxPiece || (i < 0 && len(l.buf) >= maxPiece)
		if l.splitsLongLines && isLong {
			line, err := l.consume(firstPieceLength(l.buf[:maxPiece]), 0)
			return line, restarted, err
		}
		if i >= 0 {
			line, err := l.consumeLine(l.scannedBytes+i, 1)
			return line, restarted, err
		}
		l.scannedBytes = len(l.buf)
		if len(l.buf) > MaxLine {
			l.keepHeadOfLongLine(l.buf)
			l.skipping = true
			l.buf, l.scannedBytes = l.buf[:0], 0
		}
		startedOver, err := l.fillBuffer()
		restarted = restarted || startedOver
		if errors.Is(err, io.EOF) && l.final && (len(l.buf) > 0 || l.skipping) {
			line, err := l.consumeLine(len(l.buf), 0)
			return line, restarted, err
		}
		if err != nil {
			return nil, restarted, err
		}
	}
}

// indexAny is [bytes.IndexAny] for a few ASCII characters, and several times as fast. It searches short windows, because one of the
// characters may never occur.
func indexAny(b []byte, chars string) int {
	const window = 256
	for from := 0; from < len(b); from += window {
		part, first := b[from:min(from+window, len(b))], -1
		for i := len(chars) - 1; i >= 0; i-- {
			if at := bytes.IndexByte(part, chars[i]); at >= 0 {
				part, first = part[:at], at
			}
		}
		if first >= 0 {
			return from + first
		}
	}
	return -1
}

// firstPieceLength returns the length of the first piece of a long line. A piece ends between words.
func firstPieceLength(b []byte) int {
	if i := bytes.LastIndexAny(b[len(b)/2:], " \t,;|"); i >= 0 {
		return len(b)/2 + i + 1
	}
	return len(b)
}

// SplitAt makes Next end a line early, at the offset that split returns for the complete line, unless that is 0. The rest is the next line.
func (l *Lines) SplitAt(split func(line []byte) int) { l.split = split }

// consumeLine is consume for a complete line, of which it may take only a part.
func (l *Lines) consumeLine(n, endingLength int) ([]byte, error) {
	if l.split != nil && !l.skipping {
		if at := l.split(l.buf[:n:n]); at > 0 {
			return l.consume(at, 0)
		}
	}
	return l.consume(n, endingLength)
}

// consume returns the first n bytes of buf as a line, and drops the line ending of end bytes
// behind it.
func (l *Lines) consume(n, endingLength int) ([]byte, error) {
	line := l.buf[:n:n]
	l.buf, l.scannedBytes = l.buf[n+endingLength:], 0
	l.offset = l.pos - int64(len(l.buf))
	if l.skipping || n > MaxLine {
		l.keepHeadOfLongLine(line)
		l.skipping = false
		return nil, errLineTooLong
	}
	return toUTF8(line), nil
}

// keepHeadOfLongLine keeps the beginning of a line that is too long, unless part is a later part of that line.
func (l *Lines) keepHeadOfLongLine(part []byte) {
	if !l.skipping {
		l.head = bytes.Clone(part[:min(len(part), 4<<10)])
	}
}

// fillBuffer reads more into buf. It returns io.EOF at the end of the file. It returns true if it
// starts again, because the file was truncated or replaced.
func (l *Lines) fillBuffer() (restarted bool, err error) {
	if l.file == nil && l.stream == nil {
		f, err := os.Open(l.path)
		if errors.Is(err, fs.ErrNotExist) {
			return false, io.EOF
		}
		if err != nil {
			return false, fmt.Errorf("follow %s: %w", l.path, err)
		}
		l.file = f
	}
	const chunk = 32 << 10
	if l.chunk == nil {
		l.chunk = make([]byte, chunk)
	}
	want := l.chunk
	if l.limit >= 0 {
		want = want[:max(0, min(int64(len(want)), l.limit-l.pos))]
	}
	var n int
	switch {
	case l.stream != nil:
		n, err = io.ReadAtLeast(l.stream, want, 1)
	case len(want) > 0:
		n, err = l.file.ReadAt(want, l.pos)
	}
	if n > 0 {
		l.buf = append(l.buf, want[:n]...)
		l.pos += int64(n)
		return false, nil
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return false, fmt.Errorf("follow %s: %w", l.path, err)
	}
	if l.limit >= 0 || l.stream != nil || !l.isFileReplaced() {
		return false, io.EOF
	}
	_ = l.file.Close() // opened for reading: nothing to lose
	l.file = nil
	l.buf = nil
	l.scannedBytes = 0
	l.skipping = false
	l.offset, l.pos = 0, 0
	return true, nil
}

// isFileReplaced reports whether the path names another file than the open one, or whether the file
// is shorter than what was read of it.
func (l *Lines) isFileReplaced() bool {
	now, err := os.Stat(l.path)
	if err != nil {
		return false // removed, or unreachable for the moment: keep the open file
	}
	open, err := l.file.Stat()
	if err != nil {
		return false
	}
	return !os.SameFile(now, open) || now.Size() < l.pos
}

// Finish says that nobody writes to the file any more. Next then returns a last line without a line
// ending, too.
func (l *Lines) Finish() { l.final = true }

// Until makes Next treat an offset as the end of the file. The last line before it counts as
// complete. So a part of the file can be read again as it was read before.
func (l *Lines) Until(offset int64) { l.limit, l.final = offset, true }

// Offset returns where the next line begins.
func (l *Lines) Offset() int64 { return l.offset }

// Close closes the file.
func (l *Lines) Close() error {
	if l.file == nil {
		return nil
	}
	err := l.file.Close()
	l.file = nil
	return err
}
