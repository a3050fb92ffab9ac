package sweeps

import (
	"path"
	"slices"
	"strconv"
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

// StartingModelHints returns the two answers to whether trials should start from some models of the user's. entries make these private, and
// data is what the sweep file lists already.
func StartingModelHints(data []Data, models []string, entries Outputs) string {
	all := slices.Clone(entries)
	entries = slices.DeleteFunc(slices.Clone(all), func(entry string) bool {
		return slices.ContainsFunc(all, func(other string) bool { return other != entry && Outputs{other}.Covers(entry) })
	})
	var listed []string
	for _, d := range data {
		listed = append(listed, d.Path)
	}
	for _, model := range models {
		if dir := path.Dir(model); entries.Covers(dir) { // a checkpoint that is a directory
			model = dir
		}
		listed = append(listed, model)
	}
	return EntryHint("if it is a leftover, run the sweep file again with this line", entries.Line()) + "; hint: " +
		EntryHint("if each trial should start from its own copy of it, also set", "data: "+quotedList(listed))
}

// quotedList returns texts as a list in one line of a sweep file, without repetitions.
func quotedList(texts []string) string {
	var quoted []string
	for _, text := range texts {
		if !slices.Contains(quoted, strconv.Quote(text)) {
			quoted = append(quoted, strconv.Quote(text))
		}
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// Line returns the entries as a line of a sweep file.
func (o Outputs) Line() string { return "outputs: " + quotedList(o) }

// LiteralPattern returns the entry of outputs for a relative path. It also escapes what a sweep file would take for a list, a macro or an
// absolute path. A backslash becomes a wildcard, because a sweep file reads it as a separator.
func LiteralPattern(name string) string {
	return absolutePrefix().ReplaceAllString(globEscapes.Replace(name), "[$1$2]$3")
}

var (
	globEscapes    = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]", `\`, "?", ", ", "[,] ", "${", "[$]{")
	absolutePrefix = lazyregexp.New(`^(?:(~)|([A-Za-z])(:/))`)
)
