package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
)

// HintEntries is the entries for a sweep file that a warning's fix contains.
type HintEntries struct {
	keys       []entry // top-level; each is a remedy of its own
	parameters []entry // together, they are one remedy
}

// entryStart matches what may begin an entry within a line of text.
var entryStart = lazyregexp.New("(?:^|[ `])([\\w.-]+: )")

// ParseHintEntries finds the entries in a fix. An entry is YAML that extends to the end of its line, as [sweeps.EntryHint] writes it,
// or that is in backquotes.
func ParseHintEntries(fix string) (a HintEntries) {
	for line := range strings.SplitSeq(fix, "\n") {
		for from := 0; ; {
			at := entryStart().FindStringSubmatchIndex(line[from:])
			if at == nil {
				break
			}
			keyStart, valueStart := from+at[2], from+at[3]
			text := line[keyStart:]
			if isInBackquotes := strings.Count(line[:keyStart], "`")%2 == 1; isInBackquotes {
				text, _, _ = strings.Cut(text, "`")
			}
			from = valueStart - 1 // the space may precede the next candidate
			if a.addIfEntry(text) {
				break
			}
		}
	}
	return a
}

// addIfEntry adds a text if it is an entry, and reports whether it is.
func (a *HintEntries) addIfEntry(text string) bool {
	for key, value := range topLevelValues([]byte(text)) {
		if slices.Contains(keyNames, key) {
			a.keys = append(a.keys, entry{key: key, value: value})
			return true
		}
		if isMapping(value) {
			a.parameters = append(a.parameters, entry{key: key, value: value})
			return true
		}
	}
	return false
}

// AppliedIn reports whether a sweep file has one of the remedies, and whether that remedy is a change of parameters.
func (a HintEntries) AppliedIn(source []byte) (followed, byParameters bool) {
	if len(a.keys)+len(a.parameters) == 0 {
		return false, false
	}
	file := topLevelValues(source)
	if slices.ContainsFunc(a.keys, func(e entry) bool {
		return sameNode(file[e.key], e.value) || (e.key != "command" && containsNode(file[e.key], e.value))
	}) {
		return true, false
	}
	if len(a.parameters) == 0 || !isMapping(file["parameters"]) {
		return false, false
	}
	_, parameters := mappingMembers(resolveAlias(file["parameters"]))
	followed = !slices.ContainsFunc(a.parameters, func(e entry) bool { return !containsNode(parameters[e.key], e.value) })
	return followed, followed
}

// containsNode reports whether a value has everything that part has.
func containsNode(whole, part *yaml.Node) bool {
	if whole == nil {
		return false
	}
	whole, part = resolveAlias(whole), resolveAlias(part)
	switch {
	case isMapping(whole) && isMapping(part):
		names, wanted := mappingMembers(part)
		_, have := mappingMembers(whole)
		return !slices.ContainsFunc(names, func(name string) bool { return !containsNode(have[name], wanted[name]) })
	case whole.Kind == yaml.SequenceNode && part.Kind == yaml.SequenceNode:
		return !slices.ContainsFunc(part.Content, func(item *yaml.Node) bool { return !containsNode(whole, item) })
	case whole.Kind == yaml.SequenceNode:
		return slices.ContainsFunc(whole.Content, func(item *yaml.Node) bool { return containsNode(item, part) })
	}
	return sameNode(whole, part)
}
