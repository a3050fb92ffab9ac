package results

import (
	"strings"
	"unicode/utf8"

	"swath/internal/suggest"
)

// closestName returns the candidate that name is most likely a misspelling of, or "".
func closestName(name string, candidates []string) string {
	low := strings.ToLower(name)
	best := ""
	bestDistance := 1 + max(1, utf8.RuneCountInString(name)/3)
	for _, c := range candidates {
		lowC := strings.ToLower(c)
		d := suggest.EditDistance(low, lowC)
		if len(low) >= 3 && d > 1 && (strings.HasPrefix(lowC, low) || strings.HasSuffix(lowC, low)) {
			d = 1 // half a name, as in accuracy for test_accuracy
		}
		if d < bestDistance {
			best, bestDistance = c, d
		}
	}
	return best
}

// didYouMean returns the part of an error message that suggests the closest candidate; empty if none is close.
func didYouMean(name string, candidates []string) string {
	if closest := closestName(name, candidates); closest != "" {
		return "; did you mean " + closest + "?"
	}
	return ""
}
