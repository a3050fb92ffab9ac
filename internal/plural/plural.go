// Package plural writes a number with its noun, so that messages never say "1 trials".
package plural

import (
	"fmt"
	"strings"
)

// Count returns the number followed by the noun, which must form its plural with an s.
func Count[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// List returns the first names, and counts the others.
func List(names []string) string {
	const maxNames = 6
	text := strings.Join(names[:min(maxNames, len(names))], ", ")
	if more := len(names) - maxNames; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// JoinAtMost joins at most limit items with commas. If there are more, the last one counts the rest: "a, b, 3 more".
func JoinAtMost(items []string, limit int) string {
	if len(items) > limit {
		items = append(items[:limit-1:limit-1], fmt.Sprintf("%d more", len(items)-limit+1))
	}
	return strings.Join(items, ", ")
}
