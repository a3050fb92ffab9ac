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

// pointReader yields an attempt's points, in the same order whenever it is read.
type pointReader struct {
	of        *output
	pos       exec.Position
	journal   *os.File      // batchesFile; nil as long as there is none
	replay    *bufio.Reader // what is in journal; nil when all of it has been read
	whole     int64         // how many bytes of it are whole lines, as far as it was read
	journaled int64         // the number of points up to the last position in journal
	tail      *exec.Tail    // reads the points after the journal; nil while replay lasts
}

// openSource opens the points from a position on.
func (o *output) openSource(from exec.Position) (*pointReader, error) {
	s := &pointReader{of: o, pos: from}
	if o.dir == "" {
		return s, nil // it never came to run
	}
	f, err := os.OpenFile(s.journalPath(), os.O_RDWR, 0)
	switch {
	case err == nil:
		s.journal, s.replay = f, bufio.NewReader(f)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("read the order of the points: %w", err)
	}
	return s, nil
}

func (s *pointReader) journalPath() string { return filepath.Join(s.of.dir, batchesFile) }

// read returns further points, about limit at most; none if nothing is new. ended says that
// the attempt has ended, so that a last line without a newline counts.
func (s *pointReader) read(limit int, ended bool) ([]sweeps.Point, error) {
	if s.of.dir == "" {
		return nil, nil
	}
	for s.replay != nil {
		points, err := s.readAgain()
		if err != nil || len(points) > 0 {
			return points, err
		}
	}
	if s.tail == nil {
		var err error
		if s.tail, err = exec.OpenTail(s.of.dir, s.of.rules, s.pos); err != nil {
			return nil, err
		}
	}
	if ended {
		s.tail.Finish()
	}
	for {
		b, err := s.tail.Read(limit)
		if err != nil {
			return nil, err
		}
		before := s.pos
		s.pos = b.Next
		s.of.warn(b.Warnings)
		if len(b.Points) > 0 {
			s.writeJournal(before)
			return b.Points, nil
		}
		if _, any := b.Next.Moved(before); !any {
			return nil, nil
		}
	}
}

// readAgain returns the points up to the next position in the journal, if they were not
// read yet.
func (s *pointReader) readAgain() ([]sweeps.Point, error) {
	line, err := s.replay.ReadBytes('\n')
	if errors.Is(err, io.EOF) {
		// A last line that a crash cut off is removed, so that new lines can follow.
		s.replay = nil
		if err := s.journal.Truncate(s.whole); err != nil {
			return nil, fmt.Errorf("remove the last, incomplete position from the order of the points: %w", err)
		}
		_, err := s.journal.Seek(s.whole, io.SeekStart)
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("read the order of the points: %w", err)
	}
	s.whole += int64(len(line))
	var to exec.Position
	if err := json.Unmarshal(line, &to); err != nil {
		return nil, fmt.Errorf("the order of the points in %s is damaged: %w", s.journal.Name(), err)
	}
	s.journaled = to.Seq
	if to.Seq <= s.pos.Seq {
		return nil, nil
	}
	b, err := exec.Reread(s.of.dir, s.of.rules, s.pos, to)
	if err != nil {
		return nil, err
	}
	s.pos = to
	return b.Points, nil
}

// writeJournal writes the end of the batch to the journal if the order of the points could not be
// reproduced otherwise. It also does so after every pointsBatch points, to bound how much
// readAgain reads at once.
func (s *pointReader) writeJournal(before exec.Position) {
	if printed, _ := s.pos.Moved(before); !printed && s.pos.Seq-s.journaled < pointsBatch {
		return
	}
	line, err := json.Marshal(s.pos)
	if err == nil && s.journal == nil {
		s.journal, err = os.OpenFile(s.journalPath(), os.O_CREATE|os.O_RDWR, 0o644)
	}
	if err == nil {
		_, err = s.journal.Write(append(line, '\n'))
	}
	if err != nil {
		// Most likely the disk is full. It is more important that the points arrive.
		s.of.warn([]string{fmt.Sprintf("write the order of the points: %v", err)})
		return
	}
	s.journaled = s.pos.Seq
}

// position returns how far the points have been read.
func (s *pointReader) position() exec.Position { return s.pos }

func (s *pointReader) close() {
	if s.tail != nil {
		_ = s.tail.Close() // opened for reading
	}
	if s.journal != nil {
		_ = s.journal.Close() // see batchesFile for what it has to survive
	}
}
