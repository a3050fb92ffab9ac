package data

import (
	"strconv"
	"strings"

	"swath/internal/suggest"
)

// formatCount formats a count with commas between thousands.
func formatCount(n int64) string {
	s := strconv.FormatInt(n, 10)
	sign := ""
	if strings.HasPrefix(s, "-") {
		sign, s = "-", s[1:]
	}
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return sign + s
}

// nearestName returns the known name that is closest to an unknown one; "" if none is close enough.
func nearestName(name string, known []string) string {
	best, least := "", len(name)/3+2
	for _, k := range known {
		if len(name) >= 3 && strings.Contains(k, strings.ToLower(name)) {
			return k
		}
		if dist := suggest.EditDistance(strings.ToLower(name), k); dist < least {
			best, least = k, dist
		}
	}
	return best
}
