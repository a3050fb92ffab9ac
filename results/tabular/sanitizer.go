package tabular

import (
	"io"
	"regexp"
	"strconv"
	"unicode/utf8"
)

// NewSanitizer returns a writer that passes a program's output on to a terminal. It removes escape sequences, such
// as colors, cursor movements and titles, and escapes other control characters. Tabs, line breaks, and the
// returns and backspaces of progress bars stay.
func NewSanitizer(w io.Writer) io.Writer { return &sanitizer{w: w} }

type sanitizer struct {
	w            io.Writer
	pendingBytes []byte // the beginning of a sequence or character that the next write completes
}

var (
	// escapeSequence is an escape sequence of ECMA-48: CSI, a string such as a title, or a short one.
	escapeSequence = regexp.MustCompile("\x1b(?:\\[[0-?]*[ -/]*[@-~]|[\\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\\\)|[ -/]+[0-~]|[0-OQ-WYZ\\\\`-~])")
	// partialSequence matches an unfinished sequence at the end of a write, which the next write may complete.
	partialSequence = regexp.MustCompile("\x1b(?:\\[[0-?]*[ -/]*|[\\]PX^_][^\x07\x1b]*\x1b?|[ -/]*)$")
)

// maxPendingBytes limits how much of an unfinished sequence is held back.
const maxPendingBytes = 4 << 10

func (s *sanitizer) Write(b []byte) (int, error) {
	text := append(s.pendingBytes, b...)
	s.pendingBytes = nil
	text = escapeSequence.ReplaceAll(text, nil)
	if at := partialSequence.FindIndex(text); at != nil && len(text)-at[0] < maxPendingBytes {
		s.pendingBytes = append(s.pendingBytes, text[at[0]:]...)
		text = text[:at[0]]
	}
	out := make([]byte, 0, len(text))
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && n == 1 && !utf8.FullRune(text) && s.pendingBytes == nil:
			s.pendingBytes = append(s.pendingBytes, text...)
			n = len(text)
		case r == utf8.RuneError && n == 1, isPrintable(r), r == '\n', r == '\t', r == '\r', r == '\b':
			out = append(out, text[:n]...)
		case r != '\x1b' && r != '\a':
			quoted := strconv.QuoteRuneToASCII(r)
			out = append(out, quoted[1:len(quoted)-1]...)
		}
		text = text[n:]
	}
	if _, err := s.w.Write(out); err != nil {
		return 0, err
	}
	return len(b), nil
}
