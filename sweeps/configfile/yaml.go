package configfile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
	"swath/sweeps/pyformat"
)

// This file writes YAML so that Python reads the intended values.

// encodeYAML writes documents that were read, and avoids the forms whose values the encoder changes.
func encodeYAML(documents []*yaml.Node) ([]byte, error) {
	nodes := slices.Clone(documents)
	for i := 0; i < len(nodes); i++ {
		nodes = append(nodes, nodes[i].Content...)
	}
	// The encoder may move a comment between a later key and the tag or anchor of its group, which makes the file invalid.
	dropsComments := slices.ContainsFunc(nodes, func(n *yaml.Node) bool {
		hasProperties := n.Style&yaml.TaggedStyle != 0 || n.Anchor != ""
		return hasProperties && len(n.Content) > 0
	})
	for _, n := range nodes {
		if n.Style&yaml.FoldedStyle != 0 { // an indented line would gain a line break
			n.Style = n.Style&^yaml.FoldedStyle | yaml.LiteralStyle
		}
		if n.Tag == "!!null" && n.Value == "" { // between braces, it would become ''
			n.Value = "null"
		}
		if dropsComments {
			n.LineComment = ""
		}
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	for _, document := range documents {
		if err := encoder.Encode(document); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}

// yamlNode writes a value so that Python's reader of YAML finds its type: to it, 1e-05 is a text.
func yamlNode(v any) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode}
	switch v := v.(type) {
	case float64:
		node.Tag, node.Value = "!!float", pyformat.Str(v)
		if digits, exponent, has := strings.Cut(node.Value, "e"); has && !strings.Contains(digits, ".") {
			node.Value = digits + ".0e" + exponent
		}
	case []any:
		node.Kind, node.Style = yaml.SequenceNode, yaml.FlowStyle
		for _, item := range v {
			node.Content = append(node.Content, yamlNode(item))
		}
	case map[string]any:
		node.Kind = yaml.MappingNode
		for _, name := range slices.Sorted(maps.Keys(v)) {
			node.Content = append(node.Content, yamlNode(name), yamlNode(v[name]))
		}
	case string:
		_ = node.Encode(v) // a text can always be encoded
	default:
		node.Tag, node.Value = "", pyformat.JSON(v)
	}
	return node
}

// ParamsYAML formats parameters as a YAML mapping, in which Python's readers find the same types. With asParameters, it is the key
// parameters of a sweep file, and each parameter is a constant.
func ParamsYAML(params sweeps.Params, asParameters bool) ([]byte, error) {
	root := yamlNode(map[string]any(params))
	if asParameters {
		for i := 1; i < len(root.Content); i += 2 {
			root.Content[i] = &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: []*yaml.Node{yamlNode("value"), root.Content[i]}}
		}
		root = &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{yamlNode("parameters"), root}}
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(root), encoder.Close()); err != nil {
		return nil, fmt.Errorf("format the parameters as YAML: %w", err)
	}
	return out.Bytes(), nil
}
