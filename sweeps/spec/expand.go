package spec

import (
	"bytes"
	"encoding/csv"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// This file writes into a sweep file what it takes from other files: points from a table, and the names of files as values. So the sweep's
// record has all values, and whoever plans it needs no disk.

// Expand returns a sweep file with the values that it takes from other files. list returns the files that match a pattern, and read returns the
// text of a file.
func Expand(source []byte, file string, list func(pattern string) ([]string, error), read func(file string) ([]byte, error)) ([]byte, error) {
	text := Decoded(source)
	if !strings.Contains(text, "glob:") && !strings.Contains(text, ".csv") && !strings.Contains(text, ".tsv") {
		return source, nil
	}
	keys := topLevel(source)
	given := keys["parameters"]
	if given == nil {
		return source, nil
	}
	fail := func(format string, args ...any) ([]byte, error) {
		return nil, FileErrors{newFileError(file, placeOf(given), format, args...)}
	}
	if given.Kind == yaml.ScalarNode && slices.Contains([]string{".csv", ".tsv"}, strings.ToLower(path.Ext(given.Value))) {
		if keys["zip"] != nil {
			return fail("the rows of a table are points: remove zip")
		}
		b, err := read(given.Value)
		if err != nil {
			return fail("parameters: %v", err)
		}
		columns, names, problem := table(b)
		if problem != "" {
			return fail("parameters: %s: %s", given.Value, problem)
		}
		source = withKey(source, "parameters", onLine(columns))
		if len(names.Content) > 1 {
			source = withKey(source, "zip", onLine(names))
		}
		return source, nil
	}
	all := inFlow(given)
	found, err := globs(all, list)
	if err != nil {
		return fail("parameters: %v", err)
	}
	if found {
		source = withKey(source, "parameters", onLine(all))
	}
	return source, nil
}

// globs replaces the patterns in a group of parameters by lists of files. It reports whether there were any.
func globs(group *yaml.Node, list func(string) ([]string, error)) (found bool, err error) {
	for i := 1; i < len(group.Content) && err == nil; i += 2 {
		p := group.Content[i]
		if inner := entryOf(p, "parameters"); inner != nil && inner.Kind == yaml.MappingNode {
			within, innerErr := globs(inner, list)
			found, err = found || within, innerErr
			continue
		}
		pattern := entryOf(p, "glob")
		if pattern == nil || pattern.Kind != yaml.ScalarNode {
			continue
		}
		files, listErr := list(pattern.Value)
		values := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, file := range files {
			values.Content = append(values.Content, textNode(file))
		}
		p.Content[slices.Index(p.Content, pattern)-1].Value = "values"
		*pattern = *values
		found, err = true, listErr
	}
	return found, err
}

// table reads points, one in each row. It returns the columns as parameters, and their names. problem says what is wrong.
func table(text []byte) (columns, names *yaml.Node, problem string) {
	decoded := Decoded(text)
	header, _, _ := strings.Cut(decoded, "\n")
	r := csv.NewReader(bytes.NewReader([]byte(decoded)))
	for _, c := range "\t;" {
		if strings.Count(header, string(c)) > strings.Count(header, string(r.Comma)) {
			r.Comma = c
		}
	}
	rows, err := r.ReadAll()
	if err != nil {
		return nil, nil, err.Error()
	}
	if len(rows) < 2 {
		return nil, nil, "want a line with the names of the parameters, and a line for each point"
	}
	columns, names = inFlow(nil), &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for i, name := range rows[0] {
		if name = sweeps.ColumnName(strings.TrimSpace(name)); name == "" { // the numbers of the rows
			continue
		}
		values := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, row := range rows[1:] {
			cell := strings.TrimSpace(row[i])
			if r.Comma == ';' && decimalComma().MatchString(cell) {
				cell = strings.Replace(cell, ",", ".", 1)
			}
			if cell == "" {
				return nil, nil, "a point has no value for " + name
			}
			values.Content = append(values.Content, inFlow(nodeOf(cell)))
		}
		setEntry(columns, name, &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: []*yaml.Node{textNode("values"), values}})
		names.Content = append(names.Content, textNode(name))
	}
	return columns, names, ""
}

func textNode(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}
