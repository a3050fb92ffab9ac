package loggers

import (
	"os"
	"slices"
	"strings"
	"sync"
)

// hostNames has the names that a machine was seen with. A laptop's name changes with its network, and an event file has the name of
// the moment at which it was created.
type hostNames struct {
	mu    sync.Mutex
	names []string // the longest first, because "mac" is a prefix of "mac.local"
}

var thisHost hostNames

func currentHostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "?"
	}
	return name
}

func (h *hostNames) add(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Contains(h.names, name) {
		h.names = append(h.names, name)
		slices.SortFunc(h.names, func(a, b string) int { return len(b) - len(a) })
	}
}

// cutHostPrefix removes one of the names from the start of a string.
func (h *hostNames) cutHostPrefix(s string) (rest string, found bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range h.names {
		if rest, found := strings.CutPrefix(s, name); found {
			return rest, true
		}
	}
	return s, false
}
