// Package suggest finds the name that a user probably meant, for the "did you mean" hints of error messages.
package suggest

import (
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// DidYouMean returns `; did you mean "x"?` for the candidate that is closest to
// word, or nothing if none is close.
func DidYouMean(word string, candidates []string) string {
	if c := Closest(word, candidates); c != "" {
		return `; did you mean "` + c + `"?`
	}
	return ""
}

// Nearest returns the candidate that a word most likely stands for: the shortest one that begins with the word, or
// else the result of [Closest]. It is empty if the word itself is a candidate.
func Nearest(word string, candidates []string) string {
	if slices.Contains(candidates, word) {
		return ""
	}
	best := ""
	for _, c := range candidates {
		longer := len(word) > 1 && strings.HasPrefix(strings.ToLower(c), strings.ToLower(word))
		isBetter := best == "" || len(c) < len(best) || (len(c) == len(best) && c < best)
		if longer && isBetter {
			best = c
		}
	}
	if best != "" {
		return best
	}
	return Closest(word, candidates)
}

// Closest returns the candidate that is most similar to word. It is empty if none is similar, or if word itself is
// the most similar one.
func Closest(word string, candidates []string) string {
	typed := strings.ToLower(norm.NFKC.String(word)) // NFKC turns the full-width letters of some keyboards into ordinary ones
	best, bestDistance := "", 1+max(1, utf8.RuneCountInString(typed)/3)
	for _, c := range slices.Sorted(slices.Values(candidates)) {
		if d := EditDistance(typed, strings.ToLower(c)); d < bestDistance {
			best, bestDistance = c, d
		}
	}
	if best == word {
		return ""
	}
	return best
}

// EditDistance counts the insertions, deletions, substitutions and swaps of neighbours that turn a into b. Texts of
// more than 64 letters count as far apart: nobody types names that long.
func EditDistance(a, b string) int {
	s, t := []rune(a), []rune(b)
	const farAway = 1 << 20
	if len(s) > 64 || len(t) > 64 {
		return farAway
	}
	var two, one []int // the rows for i-2 and i-1
	row := make([]int, len(t)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(s); i++ {
		two = one
		one = row
		row = make([]int, len(t)+1)
		row[0] = i
		for j := 1; j <= len(t); j++ {
			cost := 1
			if s[i-1] == t[j-1] {
				cost = 0
			}
			row[j] = min(one[j]+1, row[j-1]+1, one[j-1]+cost)
			if i > 1 && j > 1 && s[i-1] == t[j-2] && s[i-2] == t[j-1] {
				row[j] = min(row[j], two[j-2]+1)
			}
		}
	}
	return row[len(t)]
}
