package sweeps

import (
	"path"
	"strings"

	"swath/internal/lazyregexp"
)

// Outputs are the paths that are private to each trial: clean glob patterns with slashes, relative to the working directory.
type Outputs []string

// Covers reports whether a clean path with slashes is an output, or is inside one.
func (o Outputs) Covers(name string) bool {
	return o.matchesPrefix(name, func(patternParts, nameParts int) bool { return patternParts <= nameParts })
}

// MayBeInside reports whether an output may be inside the directory at a clean path with slashes.
func (o Outputs) MayBeInside(dir string) bool {
	return o.matchesPrefix(dir, func(patternParts, nameParts int) bool { return patternParts > nameParts })
}

// matchesPrefix reports whether a pattern of a suitable length matches a path in all elements that both have.
func (o Outputs) matchesPrefix(name string, acceptsLength func(patternParts, nameParts int) bool) bool {
	names := strings.Split(name, "/")
	for _, pattern := range o {
		parts := strings.Split(pattern, "/")
		matches := acceptsLength(len(parts), len(names))
		for i := 0; matches && i < min(len(parts), len(names)); i++ {
			matches, _ = path.Match(parts[i], names[i]) // the sweep file has only valid patterns
			matches = matches && (names[i] == "..") == (parts[i] == "..")
		}
		if matches {
			return true
		}
	}
	return false
}

// LiteralPattern returns the entry of outputs for a relative path. It also escapes what a sweep file would take for a list, a macro or an
// absolute path. A backslash becomes a wildcard, because a sweep file reads it as a separator.
func LiteralPattern(name string) string {
	return absolutePrefix().ReplaceAllString(globEscapes.Replace(name), "[$1$2]$3")
}

var (
	globEscapes    = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]", `\`, "?", ", ", "[,] ", "${", "[$]{")
	absolutePrefix = lazyregexp.New(`^(?:(~)|([A-Za-z])(:/))`)
)
