package query

import (
	"fmt"
	"io"
	"sync"
	"time"

	"swath/results"
	"swath/sweeps/columns"
)

// batchWriter prints trials that arrive by column, in batches. Lines of csv and jsonl do not depend on other lines. So
// several batches are formatted at the same time, and written in order.
type batchWriter struct {
	*results.Writer[results.Cursor] // for formats whose lines depend on each other, and for an answer without trials

	aims  results.Objectives
	lines func(b *columns.Batch, now time.Time, first bool) lines // nil if lines depend on each other
	queue chan chan lines
	begun bool
	ended chan struct{}

	mu  sync.Mutex
	err error // of the first batch that was not written
}

// lines are the formatted trials of a batch.
type lines struct {
	text []byte
	err  error
}

// waitingBatches bounds the batches that wait to be written. With room for several, the coordinator need not wait for
// the output.
const waitingBatches = 16

// newBatchWriter returns a writer of batches to w. aims are those of the sweeps' files.
func newBatchWriter(w io.Writer, format results.Format, layout results.Layout, aims results.Objectives) (*batchWriter, error) {
	rows, err := results.NewWriter(w, format, layout)
	if err != nil {
		return nil, err
	}
	b := &batchWriter{Writer: rows, aims: aims}
	if format != results.CSV && format != results.JSONL {
		return b, nil
	}
	b.lines = func(batch *columns.Batch, now time.Time, first bool) lines {
		text, err := results.Lines(format, layout, aims, batch, now, first)
		return lines{text, err}
	}
	b.queue, b.ended = make(chan chan lines, waitingBatches), make(chan struct{})
	go b.write(w)
	return b, nil
}

// batch prints the trials of a batch. The error may be that of an earlier batch.
func (w *batchWriter) batch(b *columns.Batch, now time.Time) error {
	if w.lines == nil {
		return results.WriteBatch(w.Writer, w.aims, b, now)
	}
	part, first := make(chan lines, 1), !w.begun
	w.begun = true
	w.queue <- part
	go func() { part <- w.lines(b, now, first) }()
	return w.failed(nil)
}

// Close writes what is left, and ends the output. It does not close the underlying writer.
func (w *batchWriter) Close() error {
	if w.lines != nil {
		close(w.queue)
		<-w.ended
		if err := w.failed(nil); err != nil || w.begun {
			return err
		}
	}
	return w.Writer.Close()
}

// write writes the lines of the batches in their order.
func (w *batchWriter) write(to io.Writer) {
	defer close(w.ended)
	for part := range w.queue {
		l := <-part
		if l.err == nil && w.failed(nil) == nil {
			_, l.err = to.Write(l.text)
			if l.err != nil {
				l.err = fmt.Errorf("writing results: %w", l.err)
			}
		}
		_ = w.failed(l.err)
	}
}

// failed records an error, and returns the first error so far.
func (w *batchWriter) failed(err error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = err
	}
	return w.err
}
