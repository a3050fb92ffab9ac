package exec

import (
	"bytes"
	"slices"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

var (
	// bindError matches an exception, and no notice of a program that then takes another port.
	bindError = lazyregexp.New(`(?:Error|Exception)\b.*(?:[Aa]ddress already in use|EADDRINUSE|nly one usage of each socket)`)
	traceback = lazyregexp.New(`Traceback \(most recent call last\)|\n\s+at \S`)
)

// contentionWords are in all lines that FindContentionErrors returns. They are much faster to find than the patterns.
var contentionWords = []string{"already in use", "eaddrinuse", "each socket", "memory", "oom", "resource_exhausted", "alloc"}

// FindContentionErrors returns the first few kinds of lines by which an attempt has logged a port in use, or a GPU without memory.
func FindContentionErrors(attemptDir string) (bindErrors, memoryErrors []string) {
	const chunkSize, overlap, maxKinds = 1 << 20, 16 << 10, 4
	add := func(list []string, line []byte) []string {
		text := oneLine(string(line))
		isKnown := slices.ContainsFunc(list, func(other string) bool { return sweeps.ErrorKind(other) == sweeps.ErrorKind(text) })
		if isKnown || len(list) == maxKinds {
			return list
		}
		return append(list, text)
	}
	for _, stream := range []Stream{Stderr, Stdout} {
		for offset := int64(0); ; offset += chunkSize {
			text, _ := ReadLog(attemptDir, stream, offset, chunkSize+overlap) // the reporter warns of a log that cannot be read
			for _, line := range linesWithContentionWords(text) {
				if bindError().Match(line) && traceback().Match(text) {
					bindErrors = add(bindErrors, line)
				} else if IsGPUMemoryError(string(line)) && isOutOfMemory(string(line), false) {
					memoryErrors = add(memoryErrors, line)
				}
			}
			if len(text) <= chunkSize {
				break
			}
		}
	}
	return bindErrors, memoryErrors
}

func linesWithContentionWords(text []byte) (lines [][]byte) {
	for line := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		lower := bytes.ToLower(line)
		if slices.ContainsFunc(contentionWords, func(word string) bool { return bytes.Contains(lower, []byte(word)) }) {
			lines = append(lines, line)
		}
	}
	return lines
}
