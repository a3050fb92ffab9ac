package logmetrics

import (
	"slices"
	"strings"

	"swath/scrape"
)

// Quote returns the line at an offset of some output, with up to around lines on each side, and its index among them. Of the others,
// it leaves out empty lines and what a terminal would have overwritten. It returns no lines unless that line has a value, which is given in a unit.
func Quote(text string, offset, around int, value float64, unit string) (lines []string, own int) {
	start := strings.LastIndexAny(text[:offset], "\r\n") + 1
	end := len(text)
	if n := strings.IndexAny(text[offset:], "\r\n"); n >= 0 {
		end = offset + n
	}
	before, after := shownLines(text[:start]), shownLines(text[end:])
	before, after = before[max(len(before)-around, 0):], after[:min(len(after), around)]
	line := quoteLine(text[start:end])
	if start < offset && offset < end { // otherwise only the line is known, and not which part of it
		line = quoteLine(text[offset:end])
		if isCut := strings.IndexByte(" \t\"'{,", text[offset-1]) < 0; isCut {
			line = "…" + line
		}
	}
	if !scrape.HasValue(line, value, unit) {
		return nil, 0
	}
	return slices.Concat(before, []string{line}, after), len(before)
}

func shownLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		line = quoteLine(line[strings.LastIndexByte(line, '\r')+1:])
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

func quoteLine(line string) string { return scrape.Excerpt(string(scrape.PlainText([]byte(line))), 0) }
