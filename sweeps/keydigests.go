package sweeps

import (
	"maps"
	"strings"
)

// KeyDigests has a digest of each top-level value of a sweep file. A mapping has one for each member instead, under a key such as
// "parameters.lr". It is immutable.
type KeyDigests map[string]string

// DifferAt reports whether two files differ at a dotted key, in a part of it, or in the value that contains it.
func (d KeyDigests) DifferAt(other KeyDigests, key string) bool {
	both := KeyDigests{}
	maps.Copy(both, d)
	maps.Copy(both, other)
	for name := range both {
		overlaps := strings.HasPrefix(name+".", key+".") || strings.HasPrefix(key, name+".")
		if overlaps && d[name] != other[name] {
			return true
		}
	}
	return false
}
