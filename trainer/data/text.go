package data

import (
	"strings"

	"swath/internal/suggest"
)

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
