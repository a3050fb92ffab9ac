package scrape

import "bytes"

// Sampler selects the lines that are kept of the omitted middle of a long log, so that metrics without a rule can still be found there.
// Long logs consist of progress bars and of a few lines that repeat with other numbers. So it drops the lines that a terminal would
// overwrite, and thins out each shape of line after its first thousand. It is a value to be saved as JSON.
type Sampler struct {
	Counts map[uint64]int `json:"counts,omitempty"` // by shape
	// Thinned says that it has dropped more than progress bars.
	Thinned bool `json:"thinned,omitempty"`
}

// Append appends the lines of a text that are kept. The first and the last may be parts of longer ones, so they always are.
func (s *Sampler) Append(kept, text []byte) []byte {
	var bar []byte // the last dropped one, which may have the epoch of the next line
	for first := true; ; first = false {
		end := bytes.IndexAny(text, "\r\n") + 1
		if end == 0 {
			return append(kept, text...)
		}
		if bytes.HasPrefix(text[end-1:], []byte("\r\n")) {
			end++
		}
		line := text[:end]
		text = text[end:]
		switch isOverwritten := line[end-1] == '\r' && len(text) > 0; {
		case first:
			kept = append(kept, line...)
		case isBlank(bytes.TrimRight(line, "\r\n")) && isOverwritten: // it only erases a bar
		case isOverwritten && !bytes.Contains(line, []byte("100%")):
			bar = line
		case s.sampleLine(line):
			kept = append(append(kept, bar...), line...)
			bar = nil
		default:
			s.Thinned = true
		}
	}
}

func (s *Sampler) sampleLine(line []byte) (isKept bool) {
	if s.Counts == nil {
		s.Counts = map[uint64]int{}
	}
	key := shapeKey(s.Counts, line)
	n := s.Counts[key]
	s.Counts[key]++
	return n%(1+n/sampledLines) == 0
}
