package sshhosts

import (
	"maps"
	"slices"

	"swath/internal/plural"
)

// hostGroups has the names of the hosts to which each message applies, so that it is printed once.
type hostGroups map[string][]string

func (g hostGroups) add(h hostRecord, message string) { g[message] = append(g[message], h.Host) }

// lines returns each message after its hosts.
func (g hostGroups) lines() (lines []string) {
	for _, message := range slices.Sorted(maps.Keys(g)) {
		lines = append(lines, plural.List(g[message])+": "+message)
	}
	return lines
}
