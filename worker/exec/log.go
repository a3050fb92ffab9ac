package exec

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Stream is one of the two outputs of a trainer.
type Stream string

// The streams, which are also the names of their files in the attempt directory.
const (
	Stdout Stream = "stdout"
	Stderr Stream = "stderr"
)

func logFile(attemptDir string, s Stream) string { return filepath.Join(attemptDir, string(s)) }

// openLog opens a stream's file for the trainer. made says that an existing file need not
// be truncated, which is expensive on some file systems.
func openLog(attemptDir string, s Stream, made bool) (*os.File, error) {
	flags := os.O_CREATE | os.O_APPEND | os.O_WRONLY
	if !made {
		flags |= os.O_TRUNC
	}
	f, err := openPlain(logFile(attemptDir, s), flags)
	if err != nil {
		return nil, fmt.Errorf("make the attempt's %s: %w", s, err)
	}
	return f, nil
}

// PrependStderr appends text to an attempt's standard error before the trainer is started. The [Command] that
// is started afterwards must be Made, or it truncates the text.
func PrependStderr(attemptDir string, text []byte) error {
	if err := makeDir(attemptDir); err != nil {
		return err
	}
	f, err := openPlain(logFile(attemptDir, Stderr), os.O_CREATE|os.O_APPEND|os.O_WRONLY)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// ReadLog returns a stream's bytes from an offset on, max bytes at most. It returns nothing
// if the offset is at the stream's end or behind it, or if nothing was written yet. The
// caller adds the length to its offset and asks again.
func ReadLog(attemptDir string, s Stream, offset int64, max int) ([]byte, error) {
	b, err := readPart(logFile(attemptDir, s), offset, int64(max))
	if err != nil {
		return nil, fmt.Errorf("read the attempt's %s: %w", s, err)
	}
	return b, nil
}

// LogSize returns the length of a stream; 0 if nothing was written yet.
func LogSize(attemptDir string, s Stream) (int64, error) {
	size, err := sizeOf(logFile(attemptDir, s))
	if err != nil {
		return 0, fmt.Errorf("read the attempt's %s: %w", s, err)
	}
	return size, nil
}

// LastWritten returns when the trainer last printed or reported something; zero if it never did.
func LastWritten(attemptDir string) time.Time {
	return lastModified(logFile(attemptDir, Stdout), logFile(attemptDir, Stderr), ReportFile(attemptDir))
}

// lastModified returns the latest modification time of the files that are not empty.
func lastModified(paths ...string) (last time.Time) {
	for _, path := range paths {
		if st, err := os.Stat(path); err == nil && st.Size() > 0 && st.ModTime().After(last) {
			last = st.ModTime()
		}
	}
	return last
}

// LastPrinted returns when the trainer last printed something; zero if it never did.
func LastPrinted(attemptDir string) time.Time {
	return lastModified(logFile(attemptDir, Stdout), logFile(attemptDir, Stderr))
}

// sizeOf returns the length of a file; 0 if there is none.
func sizeOf(path string) (int64, error) {
	st, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	return st.Size(), nil
}

// readPart returns the bytes of a file from an offset on, maxBytes at most. Mostly there are none, and asking for the size costs less
// than opening the file.
func readPart(path string, offset, maxBytes int64) ([]byte, error) {
	size, err := sizeOf(path)
	if err != nil || offset < 0 || offset >= size || maxBytes <= 0 {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened for reading
	b := make([]byte, min(maxBytes, size-offset))
	n, err := f.ReadAt(b, offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:n], err
}

// fileTail returns the last n bytes of a file, and their offset; nothing of a file that cannot be read.
func fileTail(path string, n int64) (tail []byte, offset int64) {
	size, err := sizeOf(path)
	if err != nil {
		return nil, 0
	}
	offset = max(0, size-n)
	if tail, err = readPart(path, offset, n); err != nil {
		return nil, 0
	}
	return tail, offset
}

// ReadLogHeadAndTail returns what an attempt printed on a stream. A long output lacks its middle, as the metrics of a whole training stand at the
// beginning or at the end.
func ReadLogHeadAndTail(attemptDir string, stream Stream) []byte {
	const part = 128 << 10
	text, offset := fileTail(logFile(attemptDir, stream), part)
	if offset == 0 {
		return text
	}
	head, _ := ReadLog(attemptDir, stream, 0, int(min(part, offset))) // a file that cannot be read has no beginning
	return slices.Concat(head, []byte("\n"), text)
}
