package spec

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ParseYAMLAsStrings reads a YAML mapping in which every value is text, as written: 3.10 and 007 are no numbers. Values are
// strings, nil for an empty value, and lists and mappings of them. It reads config files.
func ParseYAMLAsStrings(source []byte) (map[string]any, error) {
	d := &decoder{}
	text, ok := d.toUTF8(source)
	if !ok {
		return nil, d.errs[0]
	}
	var doc yaml.Node
	err := decodeYAML(yaml.NewDecoder(strings.NewReader(text)), &doc)
	if errors.Is(err, io.EOF) || (err == nil && isNull(doc.Content[0])) {
		return map[string]any{}, nil
	}
	if err != nil {
		d.lines = strings.Split(lineEnds.Replace(text), "\n")
		d.reportSyntaxError(err)
		return nil, d.errs[0]
	}
	root := doc.Content[0]
	x := &nodeCounter{sizes: map[*yaml.Node]int{}, visiting: map[*yaml.Node]bool{}}
	if x.countExpanded(root) > maxNodes || x.loop != nil {
		return nil, fmt.Errorf("the aliases form a cycle")
	}
	m, ok := d.decodeAsStrings(root).(map[string]any)
	switch {
	case !ok:
		return nil, fmt.Errorf("it is %s", describeNode(root))
	case len(d.errs) > 0:
		return nil, d.errs[0]
	case len(d.warnings) > 0: // a key given twice
		return nil, d.warnings[0]
	}
	return m, nil
}

func (d *decoder) decodeAsStrings(n *yaml.Node) any {
	n = resolveAlias(n)
	switch {
	case n.Kind == yaml.MappingNode:
		entries, _ := d.decodeMapping(n, "a setting")
		m := map[string]any{}
		for _, e := range entries {
			m[e.key] = d.decodeAsStrings(e.value)
		}
		return m
	case n.Kind == yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, c := range n.Content {
			list[i] = d.decodeAsStrings(c)
		}
		return list
	case isNull(n):
		return nil
	default:
		return n.Value
	}
}
