package scrape

import (
	"errors"
	"io"
	"slices"

	"swath/trainer/protocol"
)

// Reader follows a file with a program's output, and finds metrics in it with a [Scanner]. It reads
// only when its methods are called. It is not safe for concurrent use.
type Reader struct {
	lines   *protocol.Lines
	scanner *Scanner
	choice  *Choice
	line    int64
	stopped bool     // the limit was reached
	limit   int64    // see StopAfter; negative for none
	final   bool     // nobody writes to the file any more
	at      Position // behind the last line whose values were returned
	behind  []Value  // of the line behind a bar, after the values of the bar were returned
}

// NewReader returns a reader of the file at path that continues at a position. The file need not
// exist yet. The readers of standard output and of standard error share a choice; stderr says which
// of the two the file is.
func NewReader(path string, rules []Rule, from Position, choice *Choice, stderr bool) (*Reader, error) {
	r, err := newReader(protocol.PrintedLines(path, from.Offset), rules, choice, stderr)
	if err != nil {
		return nil, err
	}
	r.scanner.resume(from.Page)
	r.line = from.Line
	r.at = r.end()
	return r, nil
}

func newReader(lines *protocol.Lines, rules []Rule, choice *Choice, stderr bool) (*Reader, error) {
	stream := OnStdout
	if stderr {
		stream = 0
	}
	s, err := NewScanner(rules, stream)
	if err != nil {
		return nil, err
	}
	lines.SplitAt(messageAfterBar)
	return &Reader{lines: lines, scanner: s, choice: choice, limit: -1}, nil
}

// Next returns the points of the next line that has any. It returns io.EOF if no further line
// is complete, or if there is no rule; a later call may find one. Any other error means that the file cannot be read.
func (r *Reader) Next() ([]protocol.Point, error) {
	for !r.Idle() && !r.stopped {
		values := r.behind
		if r.behind = nil; values == nil {
			before := r.end()
			line, restarted, err := r.lines.Next()
			if restarted {
				r.line = 0
			}
			if r.limit >= 0 && !r.final && (errors.Is(err, io.EOF) || err == nil && r.lines.Offset() > r.limit) {
				return r.stop(before, line)
			}
			if errors.Is(err, io.EOF) && r.final && len(r.scanner.held) > 0 {
				values, r.scanner.held, r.at = r.scanner.held, nil, r.end()
				if points := r.choice.Take(values); len(points) > 0 {
					return points, nil
				}
			}
			if err != nil {
				return nil, err
			}
			r.line++
			earlier, now := r.scanner.settle(line, r.scanner.read(line))
			if values = now; len(earlier) > 0 {
				values, r.behind, r.at = earlier, append([]Value{}, now...), before
			}
		}
		if r.behind == nil && len(r.scanner.held) == 0 {
			r.at = r.end()
		}
		if points := r.choice.Take(values); len(points) > 0 {
			return points, nil
		}
	}
	return nil, io.EOF
}

// stop ends the reading at the limit, and returns the points of the values that are held back. A script may save right after it has
// drawn a full bar, so those count even if next, the line after the limit, does not show that the bar is over.
func (r *Reader) stop(at Position, next []byte) ([]protocol.Point, error) {
	values := slices.DeleteFunc(slices.Clone(r.scanner.held), func(v Value) bool { return v.Partial })
	if len(next) > 0 {
		if earlier, _ := r.scanner.settle(next, r.scanner.read(next)); len(earlier) > 0 {
			values = earlier
		}
	}
	r.scanner.state, r.at, r.stopped = at.Page, at, true
	if points := r.choice.Take(values); len(points) > 0 {
		return points, nil
	}
	return nil, io.EOF
}

// end returns the position behind the last line that was read.
func (r *Reader) end() Position {
	return Position{Offset: r.lines.Offset(), Line: r.line, Page: r.scanner.page()}
}

// Finish says that the program writes no more. Next then reads a last line without a line ending,
// too.
func (r *Reader) Finish() {
	r.lines.Finish()
	r.final = true
}

// Until treats an offset as the end of the file, as [protocol.Lines.Until] does.
func (r *Reader) Until(offset int64) {
	r.lines.Until(offset)
	r.final = true
}

// StopAfter makes Next return io.EOF at the first line that ends after an offset. Unlike Until, it does
// not cut a line in two. The reader cannot continue afterward.
func (r *Reader) StopAfter(offset int64) { r.limit = offset }

// Idle reports whether there is no rule, so that no metric can be found.
func (r *Reader) Idle() bool { return r.scanner.Idle() }

// Position is how far a file has been read, with the state that a [Reader] needs to continue from
// there. It is a value to be saved as JSON. The zero Position is the beginning of the file. A
// Position is never changed after it was returned.
type Position struct {
	Offset int64 `json:"offset"` // in bytes, behind the last line read
	Line   int64 `json:"line"`   // the number of lines up to there
	// Steps holds the last step of each metric, where the position is saved for all streams: see
	// [Choice.Steps].
	Steps map[string]int64 `json:"steps,omitempty"`
	// Page is the state that earlier lines leave for later ones.
	Page page `json:"page,omitzero"`
}

// Position returns how far the file has been read: up to the first line whose values are held back. It leaves out the state of
// the choice, which two readers share.
func (r *Reader) Position() Position { return r.at }

// Close closes the file.
func (r *Reader) Close() error { return r.lines.Close() }

// ReadAll finds metrics in the whole output of a program, and returns where each metric is read. The
// result is the same as that of readers that follow the running program.
func ReadAll(rules []Rule, stdout, stderr io.Reader) (points []protocol.Point, sources map[string]Source, err error) {
	choice := &Choice{units: map[string]string{}}
	for _, r := range rules {
		if r.Pattern == "" && r.Unit != "" {
			choice.units[r.Name] = r.Unit
		}
	}
	for i, stream := range []io.Reader{stdout, stderr} {
		r, err := newReader(protocol.StreamedLines(stream), rules, choice, i > 0)
		if err != nil {
			return nil, nil, err
		}
		r.final, r.scanner.ended = true, true
		for ended := false; !ended; {
			line, err := r.Next()
			if ended = errors.Is(err, io.EOF); ended {
				line, err = choice.Take(r.scanner.clear()), nil
			}
			if err != nil {
				return nil, nil, err
			}
			for _, p := range line {
				if p.Anew {
					points = slices.DeleteFunc(points, func(earlier protocol.Point) bool { return earlier.Metric == p.Metric })
					p.Anew = false
				}
				points = append(points, p)
			}
		}
	}
	return points, choice.Sources(), nil
}
