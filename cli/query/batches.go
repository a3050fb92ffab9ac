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

	objectives  results.Objectives
	formatBatch func(b *columns.Batch, now time.Time, first bool) formattedBatch // nil if lines depend on each other
	queue       chan chan formattedBatch                                         // one channel per batch, in output order
	hasBatches  bool
	done        chan struct{}

	mu  sync.Mutex
	err error // of the first batch that was not written
}

// formattedBatch are the formatted trials of a batch.
type formattedBatch struct {
	text []byte
	err  error
}

// maxQueuedBatches bounds the batches that wait to be written. With room for several, the coordinator need not wait for
// the output.
const maxQueuedBatches = 16

// newBatchWriter returns a writer of batches to w. objectives are those of the sweeps' files.
func newBatchWriter(w io.Writer, format results.Format, layout results.Layout, objectives results.Objectives) (*batchWriter, error) {
	rows, err := results.NewWriter(w, format, layout)
	if err != nil {
		return nil, err
	}
	b := &batchWriter{Writer: rows, objectives: objectives}
	if format != results.CSV && format != results.JSONL {
		return b, nil
	}
	b.formatBatch = func(batch *columns.Batch, now time.Time, first bool) formattedBatch {
		text, err := results.FormatBatch(format, layout, objectives, batch, now, first)
		return formattedBatch{text, err}
	}
	b.queue = make(chan chan formattedBatch, maxQueuedBatches)
	b.done = make(chan struct{})
	go b.drainQueue(w)
	return b, nil
}

// writeBatch prints the trials of a batch. The error may be that of an earlier batch.
func (w *batchWriter) writeBatch(b *columns.Batch, now time.Time) error {
	if w.formatBatch == nil {
		return results.WriteBatch(w.Writer, w.objectives, b, now)
	}
	result := make(chan formattedBatch, 1)
	first := !w.hasBatches
	w.hasBatches = true
	w.queue <- result
	go func() { result <- w.formatBatch(b, now, first) }()
	return w.firstError()
}

// Close writes what is left, and ends the output. It does not close the underlying writer.
func (w *batchWriter) Close() error {
	if w.formatBatch != nil {
		close(w.queue)
		<-w.done
		if err := w.firstError(); err != nil || w.hasBatches {
			return err
		}
	}
	return w.Writer.Close()
}

// drainQueue writes the lines of the batches in their order.
func (w *batchWriter) drainQueue(to io.Writer) {
	defer close(w.done)
	for result := range w.queue {
		batch := <-result
		if batch.err == nil && w.firstError() == nil {
			_, batch.err = to.Write(batch.text)
			if batch.err != nil {
				batch.err = fmt.Errorf("writing results: %w", batch.err)
			}
		}
		w.recordError(batch.err)
	}
}

// recordError keeps err unless there was an earlier error.
func (w *batchWriter) recordError(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = err
	}
}

func (w *batchWriter) firstError() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}
