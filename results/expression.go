package results

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// resolveExpression resolves a column or a sort key. It is a name, or else an expression in the language of filters, such as acc / duration_s.
// A trial for which the expression makes no sense has no value.
func (f *Fields) resolveExpression(text string) (field, error) {
	named, unknownName := f.lookup(text)
	if unknownName == nil || len(text) > maxExpression {
		return named, unknownName
	}
	tree, err := parseExpression(text)
	if err != nil || (isName(tree.Node) && !strings.HasPrefix(text, "(")) {
		return field{}, unknownName
	}
	c := &compiler{source: text, fields: f, isColumn: true}
	n, err := c.compile(tree.Node)
	switch {
	case err != nil && strings.ContainsAny(text, " +*("): // otherwise it is more likely a misspelled name, such as val/los
		return field{}, err
	case err != nil || len(c.usedFields) == 0:
		return field{}, unknownName
	}
	if n.kind.isNumber() { // an integer that overflows becomes a float
		n.kind = float
	}
	return field{name: text, kind: n.kind, style: styleMetric, operands: c.usedFields, get: func(at Cursor) value {
		if v := n.eval(at); v.kind != fault {
			return v
		}
		return value{}
	}}, nil
}

// isName reports whether an expression only names a field, such as loss.at(5).
func isName(n ast.Node) bool {
	if call, is := n.(*ast.CallNode); is {
		return len(nameSegments(call.Callee)) != 1
	}
	return nameSegments(n) != nil
}

// isTopLevelSumOrDifference reports whether a minus in front of an expression would apply only to its first term.
func isTopLevelSumOrDifference(text string) bool {
	tree, err := parseExpression("-" + text)
	if err != nil {
		return false
	}
	sum, is := tree.Node.(*ast.BinaryNode)
	return is && (sum.Operator == "+" || sum.Operator == "-")
}

// expandExpressions replaces each expression among some columns with the fields that it reads.
func expandExpressions(list []Column) (names []Column) {
	for _, c := range list {
		fields := c.field.operands
		if fields == nil {
			fields = []field{c.field}
		}
		for _, f := range fields {
			if !slices.ContainsFunc(names, func(other Column) bool { return other.field.name == f.name && other.field.key == f.key }) {
				names = append(names, Column{field: f})
			}
		}
	}
	return names
}
