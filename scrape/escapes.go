package scrape

import (
	"bytes"
	"regexp"
)

// escape matches an escape sequence of terminals: ESC [ with parameters, ESC ] up to a bell or ESC \, and the others, of two
// bytes or more.
var escape = regexp.MustCompile(`(?s:\x1b(?:\[[0-?]*[ -/]*.?|\][^\x07\x1b]*(?:\x07|\x1b\\)?|[ -/]*.?))`)

// PlainText returns the line without terminal escape sequences (colours, cursor movements, titles and links) and backspaces.
// It returns the line itself if it has none.
func PlainText(line []byte) []byte {
	if bytes.IndexByte(line, 0x1b) >= 0 {
		line = escape.ReplaceAll(line, nil)
	}
	if bytes.IndexByte(line, '\b') >= 0 {
		line = bytes.ReplaceAll(line, []byte("\b"), nil)
	}
	return line
}
