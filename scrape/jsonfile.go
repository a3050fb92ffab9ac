package scrape

import (
	"encoding/json"
	"slices"
	"strings"
)

// FromJSONFile returns a JSON file as text to be read like printed output; ok is false if the text is not one object or array. Scripts save
// their learning curves in such files, so a list without labels or steps is marked as a history.
func FromJSONFile(file string) (text string, ok bool) {
	file = strings.TrimSpace(strings.ReplaceAll(file, "\r", "\n"))
	if file == "" || (file[0] != '{' && file[0] != '[') {
		return "", false
	}
	var x syntax
	if end, ok := x.advance(file); !ok || x.Open != "" || end < len(file) {
		return "", false
	}
	root := withHistories(parseDocument(file), "")
	var b strings.Builder
	root.write(&b)
	return b.String() + "\n", true
}

// withHistories rewrites the curves in a node. parent is the key of the object that contains it.
func withHistories(n node, parent string) node {
	isCurve := n.kind == '[' && len(n.children) > 0 && !slices.ContainsFunc(n.children, func(c node) bool { return c.kind != 0 })
	if (isCurve || n.kind == 0) && parent != "" && Phase(n.key) != 0 {
		n.key += "/" + parent // a metric's name has the split first: {accuracy: {test: 0.9}}
	}
	switch {
	case isCurve && n.key != "": // loss: [3, 2] becomes history: [{loss: 3}, {loss: 2}]
		for i, value := range n.children {
			value.key = n.key
			n.children[i] = node{kind: '{', children: []node{value}}
		}
		n.key = "history"
		return n
	case n.kind == '[' && isUnlabelled(&n): // runs: [{…}, {…}] becomes runs: {history: [{…}, {…}]}
		key := n.key
		n.key = "history"
		n = node{key: key, kind: '{', children: []node{n}}
	}
	for i, child := range n.children {
		n.children[i] = withHistories(child, n.key)
	}
	return n
}

// isUnlabelled reports whether a list has records that only their order tells apart.
func isUnlabelled(list *node) bool {
	if len(list.children) < 2 || list.key == "history" || slices.ContainsFunc(list.children, func(c node) bool { return c.kind != '{' }) {
		return false
	}
	records := recordPositions(list, nil)
	keys, _ := labelKeys(list, records)
	repeats := slices.ContainsFunc(list.children[0].children, func(c node) bool { return c.key == "fold" || c.key == "seed" })
	return keys == nil && !records[0].isKnown && !repeats
}

// write prints a node as JSON, with a line for each member.
func (n *node) write(b *strings.Builder) {
	quote := func(text string) {
		var quoted strings.Builder
		encoder := json.NewEncoder(&quoted)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(text) // a string always has an encoding
		b.WriteString(strings.TrimSuffix(quoted.String(), "\n"))
	}
	switch n.kind {
	case 0:
		b.WriteString(n.text)
	case '"':
		quote(n.text)
	default:
		b.WriteByte(n.kind)
		for i := range n.children {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteByte('\n')
			if n.kind == '{' {
				quote(n.children[i].key)
				b.WriteString(": ")
			}
			n.children[i].write(b)
		}
		b.WriteString(map[byte]string{'{': "\n}", '[': "\n]"}[n.kind])
	}
}
