package scrape

import (
	"errors"
	"io"
	"slices"
	"sync"

	"swath/trainer/protocol"
)

// lineResult is what a scanner has found on a line, with the context that a [Reader] needs.
type lineResult struct {
	// Anchor is the offset of the line's first value in the stream, or else that of the line. End is behind the line.
	Anchor, End int64
	// Restarted says that the file was truncated, so that offsets count from zero again.
	Restarted bool
	Blank     bool
	Redrawn   bool    // see [Scanner.mayBeRedrawn]
	Text      bool    // see [scanState.HasText]
	Reached   float64 // see [scanState.ExactEpoch]
	Habits    streamConventions

	values []Value
}

// scanLine scans a line that lies between two offsets. Its values are valid until the next call.
func (s *Scanner) scanLine(line []byte, start, end int64) lineResult {
	f := lineResult{Anchor: start, End: end, Blank: isBlank(line), values: s.findValues(line)}
	f.Redrawn = s.mayBeRedrawn
	f.Text = s.state.HasText
	f.Reached = s.state.ExactEpoch
	f.Habits = s.state.conventions()
	for i := range f.values {
		f.values[i].End = end
	}
	if len(f.values) > 0 {
		f.Anchor = min(start+int64(f.values[0].At), end-1)
	}
	return f
}

// Parser follows a file with a program's output, and scans each line once. It keeps the values with their offsets in a [journal], from
// which any number of [Reader]s make points. So what has been parsed and saved may be removed from the file. It is safe for concurrent use.
type Parser struct {
	path   string
	stderr bool
	memory func() Memory

	mu       sync.Mutex
	lines    *protocol.Lines // nil until the journal is loaded
	scanner  *Scanner
	journal  journal
	previous lineResult // the last one in the journal
	finished bool
}

// NewParser returns a parser of the file at path, which need not exist yet. It continues where an earlier parser of the file has saved.
// memory returns what the attempt has inherited. It is called when the first line is there.
func NewParser(path string, rules []Rule, stderr bool, memory func() Memory) (*Parser, error) {
	scanner, err := NewScanner(rules, streamForm(stderr))
	return &Parser{path: path, stderr: stderr, memory: memory, scanner: scanner, journal: journal{path: path + ".values"}}, err
}

func streamForm(stderr bool) Form {
	if stderr {
		return 0
	}
	return OnStdout
}

// open loads the journal, once. The caller holds mu.
func (p *Parser) open() error {
	if p.lines != nil {
		return nil
	}
	last, err := p.journal.load()
	if err != nil {
		return err
	}
	p.scanner.restoreState(last.Page)
	p.previous.Redrawn = last.Offset > 0 // a reader may hold values back until the next line
	p.lines = protocol.PrintedLines(p.path, last.Offset)
	p.lines.SplitAt(messageOffsetAfterBar)
	return nil
}

// parseLine scans the next line. It returns io.EOF if no further line is complete. The caller holds mu.
func (p *Parser) parseLine() error {
	if p.finished {
		p.lines.Finish()
	}
	start := p.lines.Offset()
	line, restarted, err := p.lines.Next()
	if restarted {
		p.journal.add(lineResult{Restarted: true, Blank: true, Habits: p.previous.Habits})
	}
	if err != nil {
		return err
	}
	if restarted {
		start = 0
	} else if start == 0 {
		p.previous.Habits = p.memory().conventions(p.stderr)
		p.scanner.state.restoreConventions(p.previous.Habits)
	}
	f := p.scanner.scanLine(line, start, p.lines.Offset())
	if !f.Redrawn {
		f.values = p.scanner.state.withoutOutranked(f.values)
	}
	mayEndBar := p.previous.Redrawn && !f.Blank
	if len(f.values) == 0 && !mayEndBar && f.Habits == p.previous.Habits {
		return nil
	}
	p.previous = f
	f.values = slices.Clone(f.values)
	p.journal.add(f)
	if p.journal.isFull() {
		_ = p.journal.flushBlock(p.lines.Offset(), p.scanner.saveState()) // the block stays in memory, and Save reports the error
	}
	return nil
}

// withoutOutranked drops the values on progress bars once the stream has had a better kind of that metric. No choice would take them, and
// they would fill the journal.
func (p *scanState) withoutOutranked(values []Value) []Value {
	return slices.DeleteFunc(values, func(v Value) bool {
		isOutranked := slices.Contains(p.AboveBars, v.Metric)
		if v.Kind > Running && !isOutranked {
			p.AboveBars = append(slices.Clip(p.AboveBars), v.Metric)
		}
		return v.Kind == Running && isOutranked
	})
}

// resultsFrom returns some line results, from the one with a number on. If there are none yet, it returns the offset up to which the file is parsed.
func (p *Parser) resultsFrom(number int) (found []lineResult, parsed int64, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for err == nil && number >= p.journal.count {
		err = p.parseLine()
	}
	if number < p.journal.count {
		found, err = p.journal.resultsFrom(number)
	}
	return found, p.lines.Offset(), err
}

// resultIndexAtOrBefore returns the number of a line result that is not after the first one at an offset.
func (p *Parser) resultIndexAtOrBefore(offset int64) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.open()
	return p.journal.seek(offset), err
}

// parseTo parses the complete lines up to an offset. The caller holds mu.
func (p *Parser) parseTo(offset int64) error {
	err := p.open()
	for err == nil && p.lines.Offset() < offset {
		err = p.parseLine()
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// Save parses the file up to an offset, and writes the journal to disk. It returns the offset up to which no parser needs the file again.
func (p *Parser) Save(offset int64) (int64, error) {
	if p.scanner.HasNoRules() {
		return offset, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.parseTo(offset); err != nil {
		return 0, err
	}
	return p.lines.Offset(), errors.Join(p.journal.flushBlock(p.lines.Offset(), p.scanner.saveState()), p.lines.Close())
}

// catchUpTo makes the parser go as far as the reader of an earlier process did. If that was beyond the last line ending, the program had ended.
func (p *Parser) catchUpTo(offset int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.parseTo(offset)
	hadEnded := err == nil && p.lines.Offset() < offset && !p.journal.wasTruncated()
	p.finished = p.finished || hadEnded
	return err
}

func (p *Parser) finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished = true
}

// positionAt returns the position of a reader at an offset, with what the parser has skipped so far.
func (p *Parser) positionAt(offset int64) Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Position{Offset: offset, AmbiguousLine: p.scanner.state.AmbiguousLine, TooManyNames: p.scanner.state.TooManyNames}
}

// closeFile closes the file until it is read again.
func (p *Parser) closeFile() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lines.Close()
}
