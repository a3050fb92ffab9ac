package scrape

import (
	"slices"
	"strings"
)

// subjectOf returns the words before a value that have letters. They say of what the value is: A in Model: A  Accuracy: 0.9, Ux in
// Solving for Ux, residual = 0.9, and BenchmarkSum in a table of benchmarks. The lines of a loop have the same words. Only the last
// words count: a limit in characters would leave out another word when a number gets a further digit.
func subjectOf(before string) string {
	const maxWords = 8
	var words []string
	for _, field := range slices.Backward(strings.Fields(before[max(0, len(before)-2*maxExcerpt):])) {
		if word := subjectWord(field); word != "" && len(words) < maxWords {
			words = append(words, word+" ")
		}
	}
	slices.Reverse(words)
	return strings.Join(words, "")
}

// subjectWord returns the word of a field that may be the subject; empty if it has none.
func subjectWord(field string) string {
	at := strings.IndexAny(field, "0123456789")
	followsSign := at > 0 && !isLetter(field[at-1]) && field[at-1] != '/'
	if at == 0 || followsSign {
		field = field[:at] // lr=0.1
	}
	word := strings.TrimFunc(field, func(r rune) bool { return !isWordRune(r) })
	word = strings.TrimRight(word, "0123456789")
	if word == "" || isNonFinite(word) || !isDistinctive(normalizeWord(word)) {
		return ""
	}
	return word
}

// isDistinctive reports whether a word of a metric's name tells it apart from most others, as acc does in val_acc.
func isDistinctive(word string) bool {
	return Phase(word) == 0 && !meanWords[word] && !fillerWords[word]
}

// Subject returns the words of the first value's line if the metric's name was found only within other words, or behind its number. It
// returns the name if the program prints exactly that, and nothing if the program does not print it.
func (s Source) Subject(metric string) string {
	switch {
	case s.Values == 0 || s.Kind == Reported || s.Kind <= Logged:
		return ""
	case s.Kind == Other:
		return strings.TrimSpace(subjectOf(s.First.Line))
	}
	return metric
}
