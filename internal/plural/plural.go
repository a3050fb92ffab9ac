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

// List returns the first few names, and counts the others.
func List(names []string) string { return ListFirst(names, 6) }

// ListFirst returns the first n names, and counts the others: "a, b and 3 more".
func ListFirst(names []string, n int) string {
	text := strings.Join(names[:min(n, len(names))], ", ")
	if more := len(names) - n; more > 0 {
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

// Thousands formats 1234567 as 1,234,567.
func Thousands[N int | int64](n N) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
