package scrape

import (
	"errors"
	"io"
	"math"
	"slices"

	"swath/trainer/protocol"
)

// Reader makes points of the values that a [Parser] finds. It reads only when its methods are called. It is not safe for concurrent use.
type Reader struct {
	parser *Parser
	choice *Choice

	lookahead  []lineResult // fetched, but not read yet
	number     int          // of the line result after those
	from       int64        // line results before this offset are skipped
	last       lineResult   // that was read
	offset     int64        // behind the last line whose values were returned
	heldBack   heldValues
	nextValues []Value // of the line behind a bar, after the values of the bar were returned

	limit   int64 // see TruncateAt and StopAfter
	final   bool  // no line follows the end of the file, or the limit
	stopped bool
}

// NewReader returns a reader that continues at a position. The readers of standard output and of standard error share a choice.
func (p *Parser) NewReader(from Position, choice *Choice) (*Reader, error) {
	number, err := p.resultIndexAtOrBefore(from.Offset)
	return &Reader{parser: p, choice: choice, number: number, from: from.Offset, offset: from.Offset, limit: math.MaxInt64}, err
}

// Next returns the points of the next line that has any. It returns io.EOF if no further line
// is complete, or if there is no rule; a later call may find one. Any other error means that the file cannot be read.
func (r *Reader) Next() ([]protocol.Point, error) {
	for !r.HasNoRules() && !r.stopped {
		values := r.nextValues
		r.nextValues = nil
		if values == nil {
			f, parsed, err := r.peek()
			if err != nil {
				return nil, err
			}
			if f == nil || f.Anchor >= r.limit || (f.End > r.limit && !r.final) {
				return r.flushAtEnd(f, parsed)
			}
			earlier, now := r.heldBack.releaseFinal(f)
			values = now
			if len(earlier) > 0 {
				values = earlier
				r.nextValues = append([]Value{}, now...)
				r.offset = r.last.End
			}
			r.last = *f
			r.lookahead = r.lookahead[1:]
		}
		if r.nextValues == nil && len(r.heldBack) == 0 {
			r.offset = r.last.End
		}
		if points := r.choice.SelectPoints(slices.Clone(values)); len(points) > 0 { // readers share the values, and a choice changes them
			return points, nil
		}
	}
	return nil, io.EOF
}

// peek returns the next line result. If there is none yet, it returns the offset up to which the file is parsed.
func (r *Reader) peek() (f *lineResult, parsed int64, err error) {
	for ; ; r.lookahead = r.lookahead[1:] {
		if len(r.lookahead) == 0 {
			if r.lookahead, parsed, err = r.parser.resultsFrom(r.number); errors.Is(err, io.EOF) {
				return nil, parsed, nil
			} else if err != nil {
				return nil, 0, err
			}
			r.number += len(r.lookahead)
		}
		f = &r.lookahead[0]
		if f.Restarted {
			r.from = 0
		}
		if f.Anchor >= r.from {
			return f, 0, nil
		}
	}
}

// flushAtEnd is Next at the limit or at the present end of the file. next is the line result after the limit; nil for none.
func (r *Reader) flushAtEnd(next *lineResult, parsed int64) ([]protocol.Point, error) {
	var values []Value
	switch isLimited := r.limit < math.MaxInt64; {
	case r.final && isLimited: // after TruncateAt
		values = r.heldBack
		r.heldBack = nil
		r.offset = r.limit
	case r.final, !isLimited && len(r.heldBack) == 0: // at the end of the file
		values = r.heldBack
		r.heldBack = nil
		r.offset = max(parsed, r.from)
	case isLimited: // after StopAfter
		// A script may save right after it has drawn a full bar, so its values count even if no line shows that the bar is over.
		values = slices.DeleteFunc(slices.Clone(r.heldBack), func(v Value) bool { return v.Partial })
		if next != nil {
			if earlier, _ := r.heldBack.releaseFinal(next); len(earlier) > 0 {
				values = earlier
			}
		}
		r.offset = r.last.End
		r.stopped = true
	}
	if points := r.choice.SelectPoints(values); len(points) > 0 {
		return points, nil
	}
	return nil, io.EOF
}

// Finish says that the program writes no more. Next then reads a last line without a line ending, too.
func (r *Reader) Finish() {
	r.parser.finish()
	r.final = true
}

// TruncateAt treats an offset as the end of the file. A line that crosses it counts if its first value begins before it.
func (r *Reader) TruncateAt(offset int64) { r.limit, r.final = offset, true }

// ReplayTo is TruncateAt for the position of an earlier reader, which may have been in another process.
func (r *Reader) ReplayTo(to Position) error {
	r.TruncateAt(to.Offset)
	return r.parser.catchUpTo(to.Offset)
}

// StopAfter makes Next return io.EOF at the first line that ends after an offset. The reader cannot continue afterward.
func (r *Reader) StopAfter(offset int64) { r.limit = offset }

// HasNoRules reports whether there is no rule, so that no metric can be found.
func (r *Reader) HasNoRules() bool { return r.parser.scanner.HasNoRules() }

// Position is how far a file has been read. It is a value to be saved as JSON, and is never changed after it was returned. The zero
// Position is the beginning of the file.
type Position struct {
	Offset int64 `json:"offset"` // in bytes, behind the last line read
	// Steps holds the last step of each metric, where the position is saved for all streams: see [Choice.Steps].
	Steps map[string]int64 `json:"steps,omitempty"`
	// AmbiguousLine is the first line with an ambiguous number.
	AmbiguousLine string `json:"doubt,omitempty"`
	// TooManyNames says that a name was ignored because of [MaxDiscovered].
	TooManyNames bool `json:"too_many_names,omitempty"`
}

// Position returns how far the file has been read: up to the first line whose values are held back. It leaves out the state of
// the choice, which two readers share.
func (r *Reader) Position() Position {
	return r.parser.positionAt(r.offset)
}

// Close closes the file. Other readers of the parser open it again.
func (r *Reader) Close() error { return r.parser.closeFile() }

// ReadAll finds metrics in the whole output of a program, and returns where each metric is read. The
// result is the same as that of readers that follow the running program.
func ReadAll(rules []Rule, stdout, stderr io.Reader) (points []protocol.Point, sources map[string]Source, err error) {
	choice := &Choice{units: map[string]string{}}
	for _, r := range rules {
		if r.Pattern == "" && r.Unit != "" {
			choice.units[r.Name] = r.Unit
		}
	}
	take := func(values []Value) {
		for _, p := range choice.SelectPoints(values) {
			if p.Anew {
				points = slices.DeleteFunc(points, func(earlier protocol.Point) bool { return earlier.Metric == p.Metric })
				p.Anew = false
			}
			points = append(points, p)
		}
	}
	for i, stream := range []io.Reader{stdout, stderr} {
		s, err := NewScanner(rules, streamForm(i > 0))
		if err != nil || s.HasNoRules() {
			return nil, nil, err
		}
		s.hasWholeOutput = true
		var held heldValues
		err = eachLine(stream, func(line []byte, start, end int64) {
			f := s.scanLine(line, start, end)
			earlier, now := held.releaseFinal(&f)
			take(earlier)
			take(now)
		})
		if err != nil {
			return nil, nil, err
		}
		take(held)
		take(s.resolveAmbiguous())
	}
	return points, choice.Sources(), nil
}

// eachLine visits the lines of a whole stream, each with the offsets between which it lies.
func eachLine(r io.Reader, visit func(line []byte, start, end int64)) error {
	lines := protocol.StreamedLines(r)
	lines.SplitAt(messageOffsetAfterBar)
	for {
		start := lines.Offset()
		line, _, err := lines.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		visit(line, start, lines.Offset())
	}
}
