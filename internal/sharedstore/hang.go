package sharedstore

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"time"
)

// A call to a network file system whose server is down may never return, and cannot be interrupted. So each step that touches the
// directory runs in its own goroutine, which the caller abandons after a while. A step that completes later does no harm: it writes or
// deletes only names that are never reused.

// ErrHung says that the file system does not answer. Until it does, all calls for that directory fail at once.
var ErrHung = errors.New("its file system does not respond")

// The limits for a step that reads or changes names, and for one that moves content. Tests shorten them.
var (
	nameTimeout    = 10 * time.Second
	contentTimeout = time.Minute
)

// hungSteps counts the abandoned steps that have not returned, by directory.
var hungSteps = struct {
	sync.Mutex
	steps map[string]int
}{steps: map[string]int{}}

func addHungSteps(dir string, n int) int {
	hungSteps.Lock()
	defer hungSteps.Unlock()
	hungSteps.steps[dir] += n
	return hungSteps.steps[dir]
}

// callWithTimeout returns the result of a step in the shared directory dir, or ErrHung. After ErrHung, the step may still use its variables.
func callWithTimeout[T any](dir string, limit time.Duration, step func() (T, error)) (none T, _ error) {
	if addHungSteps(dir, 0) > 0 {
		return none, ErrHung
	}
	var result T
	var err error
	done := make(chan struct{})
	go func() {
		result, err = step()
		close(done)
	}()
	select {
	case <-done:
		return result, err
	case <-time.After(limit):
	}
	addHungSteps(dir, 1)
	go func() {
		<-done
		addHungSteps(dir, -1)
	}()
	return none, ErrHung
}

// runWithTimeout is callWithTimeout for a step without a result.
func runWithTimeout(dir string, limit time.Duration, step func() error) error {
	_, err := callWithTimeout(dir, limit, func() (struct{}, error) { return struct{}{}, step() })
	return err
}

// Reader reads a file of a store.
type Reader struct {
	dir string
	f   *os.File
}

// read fills a prefix of buf, and returns it; less only at the end of the file. After an error, buf must not be used again.
func (r *Reader) read(buf []byte, offset int64) ([]byte, error) {
	n, err := callWithTimeout(r.dir, contentTimeout, func() (int, error) { return r.f.ReadAt(buf, offset) })
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, withoutPath(err)
	}
	return buf[:n], nil
}

// CopyTo writes up to size bytes of the file to w.
func (r *Reader) CopyTo(ctx context.Context, w io.Writer, size int64) error {
	buf := make([]byte, ChunkSize)
	for offset := int64(0); offset < size && ctx.Err() == nil; {
		data, err := r.read(buf[:min(ChunkSize, size-offset)], offset)
		if len(data) == 0 {
			return err
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
		offset += int64(len(data))
	}
	return ctx.Err()
}

// Close closes the file.
func (r *Reader) Close() { closeFile(r.dir, r.f) }

// closeFile closes a file that has nothing left to write.
func closeFile(dir string, f *os.File) {
	if errors.Is(runWithTimeout(dir, nameTimeout, f.Close), ErrHung) {
		go func() { _ = f.Close() }() // the step may not have begun
	}
}
