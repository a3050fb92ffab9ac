package scrape

import (
	"bytes"

	"swath/trainer/protocol"
)

// LineScanner scans text without a file, for tests.
type LineScanner struct {
	*Scanner
	choice Choice
	held   heldValues
}

func NewLineScanner(rules []Rule) (*LineScanner, error) {
	s, err := NewScanner(rules, OnStdout)
	return &LineScanner{Scanner: s}, err
}

// Line returns the metrics on a line, without times: first those found by name, from left to
// right, then those of each pattern. The line may hold carriage returns, and need not be text.
func (s *LineScanner) Line(line []byte) []protocol.Point {
	var points []protocol.Point
	for part := range bytes.FieldsFuncSeq(line, func(r rune) bool { return r == '\r' || r == '\n' }) {
		before, now := s.held.releaseFinal(new(s.scanLine(part, 0, 0)))
		points = append(append(points, s.choice.SelectPoints(before)...), s.choice.SelectPoints(now)...)
	}
	points = append(points, s.choice.SelectPoints(s.held)...)
	s.held = nil
	return points
}

// NewReader returns a reader with a parser of its own.
func NewReader(path string, rules []Rule, from Position, choice *Choice, stderr bool) (*Reader, error) {
	p, err := NewParser(path, rules, stderr, func() Memory { return Memory{} })
	if err != nil {
		return nil, err
	}
	if from.Offset > 0 { // as after a restart of the worker, the scanner's state comes from the journal
		if _, err := p.Save(from.Offset); err != nil {
			return nil, err
		}
		p, _ = NewParser(path, rules, stderr, p.memory)
	}
	return p.NewReader(from, choice)
}
