package results

import (
	"slices"
	"strconv"
	"strings"

	"swath/sweeps/columns"
)

// This file writes names and values as a filter needs them, for programs that suggest or build filters.

// ExpressionNames returns the names of all columns as an expression needs them, such as params["batch-size"].
func (f *Fields) ExpressionNames() []string {
	var names []string
	for _, c := range AllColumns(*f) {
		names = append(names, c.field.spelling())
	}
	return names
}

// spelling returns the field's name in an expression.
func (f *field) spelling() string {
	switch f.key.Space {
	case columns.Param:
		return spellName(nsParams, f.key.Name, f.name)
	case columns.Last:
		return spellName(nsMetrics, f.key.Name, f.name)
	}
	return f.name
}

// spellName returns the column name of a parameter or a metric if the parser reads it as that name, and otherwise quotes it. The parser
// decides, because a name may also be one of its keywords.
func spellName(namespace, name, columnName string) string {
	tree, err := parseExpression(columnName)
	isName := err == nil && !isNil(tree.Node) && strings.Join(nameSegments(tree.Node), ".") == columnName
	first, _, _ := strings.Cut(name, ".")
	if isName && !slices.Contains(namespaces, first) {
		return columnName
	}
	return namespace + "[" + strconv.Quote(name) + "]"
}

// literal returns the value as an expression.
func (v value) literal() string {
	switch v.kind {
	case missing:
		return "nil"
	case text:
		return strconv.Quote(v.str)
	case list:
		items := make([]string, len(v.items()))
		for i, item := range v.items() {
			items[i] = valueOf(item).literal()
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	return v.plainText()
}
