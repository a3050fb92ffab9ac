package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file reads the comments that mark a value as written by swath, and not by the user. A formatter may change their spacing, and move them
// within their entry. Add no more: some tools delete comments.

const (
	runCapComment   = "# --run-cap or --time-limit replaces this"
	baselineComment = "# the values of your line; the summary compares the best trial with them"
	untriedComment  = "# the values of your line, which the grid does not have"
	// guessComment follows outputs that swath has guessed, and precedes the model that gave the guess. The first trials check such outputs.
	guessComment = "# guessed from "
)

// marks is what the comments of a sweep file say about its values.
type marks struct {
	hasSuggestedRunCap bool
	outputsGuess       string // the model from which the outputs were guessed
	lineValues         string // the values of the user's line, as a mapping in one line
	baselineLine       int    // the number of the line where lineValues begin, as the baseline or in a comment
}

// marksOf returns the marks of a file that has no [Spec] yet.
func marksOf(source []byte) marks {
	d := &decoder{intendedKeys: map[string]bool{}}
	root := d.parseDocument(source)
	return readMarks(root, d.lines)
}

// readMarks returns the marks of a parsed file. root may be nil.
func readMarks(root *yaml.Node, lines []string) (m marks) {
	if root == nil {
		return m
	}
	_, m.hasSuggestedRunCap = findMark(root, "run_cap", runCapComment)
	m.outputsGuess, _ = findMark(root, "outputs", guessComment)
	if key, _ := lastEntry(root, "baseline"); key != nil {
		m.lineValues, m.baselineLine = markedBaseline(root), key.Line
		return m
	}

	// Values that the grid lacks are a baseline that is commented out, which belongs to no node.
	for i, line := range lines {
		entry, isBaseline := cutWords(line, "# baseline:")
		var document yaml.Node
		if !isBaseline || line[0] != '#' || decodeYAML(yaml.NewDecoder(strings.NewReader("baseline: "+entry)), &document) != nil {
			continue
		}
		if values := markedBaseline(document.Content[0]); values != "" {
			m.lineValues, m.baselineLine = values, i+1
			break
		}
	}
	return m
}

// markedBaseline returns the baseline of a mapping in one line; empty unless --vary has written it.
func markedBaseline(root *yaml.Node) string {
	_, isBaseline := findMark(root, "baseline", baselineComment)
	_, isUntried := findMark(root, "baseline", untriedComment)
	if !isBaseline && !isUntried {
		return ""
	}
	key, value := lastEntry(root, "baseline")
	if key.Column != 1 || hasAnchor(value) { // its lines cannot be replaced
		return ""
	}
	return marshalNode(flowStyleCopy(value))
}

// lastEntry returns the entry of a key that takes effect; nil if root is no mapping, or lacks the key.
func lastEntry(root *yaml.Node, name string) (key, value *yaml.Node) {
	for i := 0; root.Kind == yaml.MappingNode && i+1 < len(root.Content); i += 2 {
		if root.Content[i].Value == name {
			key, value = root.Content[i], root.Content[i+1]
		}
	}
	return key, value
}

// findMark looks for a comment in a key's entry that begins with the mark, and returns the rest of it. Comments above the key do not count.
func findMark(root *yaml.Node, name, mark string) (rest string, found bool) {
	key, value := lastEntry(root, name)
	if key == nil {
		return "", false
	}
	for _, comment := range append(commentsIn(value), key.LineComment) {
		if rest, found := cutWords(comment, mark); found {
			return rest, true
		}
	}
	return "", false
}

// commentsIn returns the lines of the comments above and beside a value and its parts.
func commentsIn(n *yaml.Node) []string {
	comments := slices.Collect(strings.Lines(n.HeadComment + "\n" + n.LineComment))
	for _, inner := range n.Content {
		comments = append(comments, commentsIn(inner)...)
	}
	return comments
}

// cutWords is [strings.CutPrefix] with any spacing around the words of the prefix.
func cutWords(text, prefix string) (rest string, found bool) {
	for word := range strings.FieldsSeq(prefix) {
		text, found = strings.CutPrefix(strings.TrimSpace(text), word)
		if !found {
			return "", false
		}
	}
	return strings.TrimSpace(text), true
}
