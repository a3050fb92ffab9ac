package scrape

import (
	"bytes"

	"swath/trainer/protocol"
)

// LineScanner scans text without a file, for tests.
type LineScanner struct {
	*Scanner
	choice Choice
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
		before, now := s.settle(part, s.read(part))
		points = append(append(points, s.choice.Take(before)...), s.choice.Take(now)...)
	}
	points = append(points, s.choice.Take(s.held)...)
	s.held = nil
	return points
}
