package worker

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"swath/sweeps"
	"swath/worker/exec"
)

// batchesFile lists the positions at which batches of points ended, one JSON line each.
//
// Points come from three files: the report, standard output and standard error. How their
// points mix into one sequence depends on how far each file was written at the moment of
// reading. Another session or agent that reads the files later must get the same sequence.
// Otherwise it would send other points under numbers that the coordinator knows. So if a
// batch has output in it, its end is written to batchesFile before the batch is sent.
// Reading again goes from one such position to the next. The file is not fsynced: it has to
// survive the agent, but not the machine, whose crash also ends the trainer.
const batchesFile = "batches.jsonl"

// pointReader reads an attempt's points. Every read of the same attempt yields them in the same order.
type pointReader struct {
	output          *output
	pos             exec.Position
	journal         *os.File      // batchesFile; nil as long as there is none
	replay          *bufio.Reader // what is in journal; nil when all of it has been read
	completeBytes   int64         // how many bytes of it are whole lines, as far as it was read
	journaledPoints int64         // the number of points up to the last position in journal
	tail            *exec.Tail    // reads the points after the journal; nil while replay lasts
}

// openPoints returns a reader of the points that follow a position.
func (o *output) openPoints(from exec.Position) (*pointReader, error) {
	r := &pointReader{output: o, pos: from}
	if o.dir == "" {
		return r, nil // it never came to run
	}
	f, err := os.OpenFile(r.journalPath(), os.O_RDWR, 0)
	switch {
	case err == nil:
		r.journal = f
		r.replay = bufio.NewReader(f)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("read the order of the data points: %w", err)
	}
	return r, nil
}

func (r *pointReader) journalPath() string { return filepath.Join(r.output.dir, batchesFile) }

// read returns further points, about limit at most; none if nothing is new. ended says that
// the attempt has ended, so that a last line without a newline counts.
func (r *pointReader) read(limit int, ended bool) ([]sweeps.Point, error) {
	if r.output.dir == "" {
		return nil, nil
	}
	for r.replay != nil {
		points, err := r.replayBatch()
		if err != nil || len(points) > 0 {
			return points, err
		}
	}
	if r.tail == nil {
		var err error
		if r.tail, err = r.output.follower.Tail(r.pos); err != nil {
			return nil, err
		}
	}
	if ended {
		r.tail.Finish()
	}
	for {
		b, err := r.tail.Read(limit)
		if err != nil {
			return nil, err
		}
		before := r.pos
		r.pos = b.Next
		r.output.warn(b.Warnings)
		if len(b.Points) > 0 {
			r.writeJournal(before)
			return b.Points, nil
		}
		if _, moved := b.Next.HasMovedSince(before); !moved {
			return nil, nil
		}
	}
}

// replayBatch returns the points up to the next position in the journal, if they were not
// read yet.
func (r *pointReader) replayBatch() ([]sweeps.Point, error) {
	line, err := r.replay.ReadBytes('\n')
	if errors.Is(err, io.EOF) {
		// A last line that a crash cut off is removed, so that new lines can follow.
		r.replay = nil
		if err := r.journal.Truncate(r.completeBytes); err != nil {
			return nil, fmt.Errorf("remove the last, incomplete position from the order of the data points: %w", err)
		}
		_, err := r.journal.Seek(r.completeBytes, io.SeekStart)
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("read the order of the data points: %w", err)
	}
	r.completeBytes += int64(len(line))
	var to exec.Position
	if err := json.Unmarshal(line, &to); err != nil {
		return nil, fmt.Errorf("the order of the data points in %s is damaged: %w", r.journal.Name(), err)
	}
	r.journaledPoints = to.Seq
	if to.Seq <= r.pos.Seq {
		return nil, nil
	}
	b, err := r.output.follower.Reread(r.pos, to)
	if err != nil {
		return nil, err
	}
	r.pos = to
	return b.Points, nil
}

// writeJournal writes the end of the batch to the journal if the order of the points could not be
// reproduced otherwise. It also does so after every pointsBatch points, to bound how much
// replayBatch reads at once.
func (r *pointReader) writeJournal(before exec.Position) {
	if printed, _ := r.pos.HasMovedSince(before); !printed && r.pos.Seq-r.journaledPoints < pointsBatch {
		return
	}
	line, err := json.Marshal(r.pos)
	if err == nil && r.journal == nil {
		r.journal, err = os.OpenFile(r.journalPath(), os.O_CREATE|os.O_RDWR, 0o644)
	}
	if err == nil {
		_, err = r.journal.Write(append(line, '\n'))
	}
	if err != nil {
		// Most likely the disk is full. It is more important that the points arrive.
		r.output.warn([]string{fmt.Sprintf("write the order of the data points: %v", err)})
		return
	}
	r.journaledPoints = r.pos.Seq
}

// position returns how far the points have been read.
func (r *pointReader) position() exec.Position { return r.pos }

func (r *pointReader) close() {
	if r.tail != nil {
		_ = r.tail.Close() // opened for reading
	}
	if r.journal != nil {
		_ = r.journal.Close() // see batchesFile for what it has to survive
	}
}
