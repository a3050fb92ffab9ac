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

// Each line that FindContentionErrors returns has one of these words, which are much faster to find than the patterns.
var (
	bindWords   = []string{"lready in use", "EADDRINUSE", "each socket"}
	memoryWords = []string{
		"ut of memory", "ut of ", "ut Of ", "UT OF ", "OutOfMemory", "OUT_OF_MEMORY", "OOM", "RESOURCE_EXHAUSTED", "ResourceExhausted", "_ALLOC", "MemoryAllocation",
		"CUDACachingAllocator", "desired GPU memory", "allocate ", "not enough memory", "Dst tensor",
	}
)

// FindContentionErrors returns the first few kinds of lines by which an attempt has logged a port in use, or a GPU without memory.
func FindContentionErrors(attemptDir string, hasGPU bool) (bindErrors, memoryErrors []string) {
	const chunkSize, overlap = 1 << 20, 16 << 10
	isMemoryError := func(line string) bool { return isOutOfMemory(line, false) && IsGPUMemoryError(line) }
	for _, stream := range []Stream{Stderr, Stdout} {
		for offset := int64(0); ; offset += chunkSize {
			text, _ := ReadLog(attemptDir, stream, offset, chunkSize+overlap) // the reporter warns of a log that cannot be read
			if lines := linesWith(text, bindWords); lines != nil && traceback().Match(text) {
				bindErrors = appendNewKinds(bindErrors, lines, bindError().MatchString)
			}
			if hasGPU {
				memoryErrors = appendNewKinds(memoryErrors, linesWith(text, memoryWords), isMemoryError)
			}
			if len(text) <= chunkSize {
				break
			}
		}
	}
	return bindErrors, memoryErrors
}

// linesWith returns the first lines with each of some words.
func linesWith(text []byte, words []string) (lines []string) {
	const maxLinesPerWord, maxLength = 200, 1000
	for _, word := range words {
		rest := text
		for range maxLinesPerWord {
			i := bytes.Index(rest, []byte(word))
			if i < 0 {
				break
			}
			start := bytes.LastIndexAny(rest[:i], "\r\n") + 1
			end := len(rest)
			if length := bytes.IndexAny(rest[i:], "\r\n"); length >= 0 {
				end = i + length
			}
			lines, rest = append(lines, string(rest[max(start, i-maxLength):min(end, i+maxLength)])), rest[end:]
		}
	}
	return lines
}

func appendNewKinds(list, lines []string, isError func(string) bool) []string {
	const maxKinds = 4
	for _, line := range lines {
		isSameKind := func(other string) bool { return sweeps.ErrorKind(other) == sweeps.ErrorKind(oneLine(line)) }
		if len(list) < maxKinds && isError(line) && !slices.ContainsFunc(list, isSameKind) {
			list = append(list, oneLine(line))
		}
	}
	return list
}
