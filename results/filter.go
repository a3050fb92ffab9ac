package results

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"

	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/results/tabular"
)

// maxExpression limits the length of an expression, and so the depth of the parser's recursion.
const maxExpression = 16 << 10

// maxNodes limits the size of a compiled expression, and so the time for a row. The middle of a < b < c is
// compiled twice, so each nested comparison could double the size.
const maxNodes = 10_000

// maxQuotedExpression limits how much of an expression an error repeats.
const maxQuotedExpression = 500

// Filter is a compiled expression that a trial matches or not. Several goroutines may use it at once.
//
// The language is that of expr-lang/expr: comparisons, and or not, in and not in, matches, contains,
// startsWith, endsWith, arithmetic, ??, ?:, lists, nil, and the functions that [Functions] lists. The library
// parses an expression, but this package evaluates it, because a trial may lack values. A comparison with a
// missing value or NaN is false, even "!=" and "not in". Arithmetic and functions return nothing for a missing
// value. x == nil and x ?? y test for one.
type Filter struct {
	source     string
	test       func(Cursor) value
	hints      []string
	usedFields []field

	columnConditions []columnCondition // parts that are evaluated by column, before the other parts
	isFullyColumnar  bool              // columnConditions has all parts
}

// String returns the expression as it was given.
func (f *Filter) String() string { return f.source }

// match reports whether the trial matches. An error means that the expression makes no sense for the trial's
// values, such as a product of texts. Missing values are not errors.
func (f *Filter) match(c Cursor) (bool, error) {
	switch v := f.test(c); v.kind {
	case boolean:
		return v.isTrue(), nil
	case missing:
		return false, nil
	case fault:
		err, _ := v.ref.(error)
		return false, fmt.Errorf("filter %q on trial %d: %w", tabular.Cut(f.source, maxQuotedExpression), c.Index, err)
	default:
		return false, invalidf("filter %q on trial %d: the expression gives %s instead of true or false", tabular.Cut(f.source, maxQuotedExpression), c.Index, v.kind)
	}
}

// Hints returns the hints of the columns that the expression names; see [Column.Hint].
func (f *Filter) Hints() []string { return f.hints }

// Compile compiles an expression over the names of fields. Its errors name the column
// in the expression.
func Compile(source string, fields Fields) (*Filter, error) {
	if len(source) > maxExpression {
		return nil, invalidf("filter: the expression has %d bytes, at most %d are allowed", len(source), maxExpression)
	}
	c := &compiler{source: source, fields: &fields}
	if strings.TrimSpace(source) == "" {
		return nil, invalidf("filter: the expression is empty\nhint: write a condition, such as state == \"finished\"")
	}
	tree, err := parseExpression(source)
	if err != nil {
		return nil, c.parseError(err)
	}
	n, err := c.compile(tree.Node)
	if err != nil {
		return nil, err
	}
	if n.kind != boolean && n.kind != unknown {
		return nil, c.errorAt(startLocation(tree.Node), "the expression gives %s instead of true or false\nhint: compare it with a value", n.kind)
	}
	f := &Filter{source: source, test: n.eval, hints: c.hints, usedFields: c.usedFields}
	f.columnConditions, f.isFullyColumnar = splitColumnConditions(tree.Node, source, &fields)
	return f, nil
}

// parseExpression calls expr's parser. The input may be hostile, so a panic of the parser becomes an error.
func parseExpression(source string) (tree *parser.Tree, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("cannot be parsed: %v", r)
		}
	}()
	tree, err = parser.Parse(source)
	if err == nil && tree.Node == nil {
		err = errors.New("cannot be parsed")
	}
	return tree, err
}

// compiler turns a syntax tree into closures.
type compiler struct {
	source     string
	fields     *Fields
	isColumn   bool // the expression is a column or a sort key, not a filter
	nodeCount  int  // nodes compiled so far
	hints      []string
	usedFields []field // the fields that the expression reads
}

// parseError turns a parser's error into one line, and adds a hint for common mistakes.
func (c *compiler) parseError(err error) error {
	var e *file.Error
	if !errors.As(err, &e) {
		return invalidf("filter %q: %v", tabular.Cut(c.source, maxQuotedExpression), err)
	}
	problem := strings.ReplaceAll(e.Message, "\n", " ")
	hint := ""
	if m := unexpectedToken().FindStringSubmatch(problem); m != nil {
		problem = "unexpected " + m[1]
	} else if strings.Contains(problem, "token EOF") || strings.Contains(problem, "end of expression") {
		problem = "the expression ends too early"
	}
	if spaced := c.suggestNameWithSpaces(); spaced != "" {
		hint = "\nhint: write " + spaced
	} else if fixed, why := c.suggestRepair(); fixed != "" {
		hint = fmt.Sprintf("\nhint: %s, so write %s", why, shell.Quote(fixed))
	}
	return c.errorAt(e.Location, "%s%s", problem, hint)
}

var unexpectedToken = lazyregexp.New(`^unexpected token \w+\((".*")\)$`)

// errorAt returns an error about a place in the expression.
func (c *compiler) errorAt(loc file.Location, format string, args ...any) error {
	line, column := 1, 1
	for i, r := range []rune(c.source) {
		if i >= loc.From {
			break
		}
		column++
		if r == '\n' {
			line++
			column = 1
		}
	}
	place := fmt.Sprintf("column %d", column)
	if strings.Contains(strings.TrimSpace(c.source), "\n") {
		place = fmt.Sprintf("line %d, column %d", line, column)
	}
	if c.isColumn {
		return invalidf("expression %q: %s: %w", tabular.Cut(c.source, maxQuotedExpression), place, fmt.Errorf(format, args...))
	}
	return invalidf("filter %q: %s: %w", tabular.Cut(c.source, maxQuotedExpression), place, fmt.Errorf(format, args...))
}

// startLocation returns where an expression begins. The node of an operator has the location of the operator, and the
// node of a member has the location of the last name.
func startLocation(n ast.Node) file.Location {
	switch n := n.(type) {
	case *ast.BinaryNode:
		return startLocation(n.Left)
	case *ast.MemberNode:
		return startLocation(n.Node)
	case *ast.CallNode:
		return startLocation(n.Callee)
	case *ast.ConditionalNode:
		return startLocation(n.Cond)
	default:
		return n.Location()
	}
}

// JoinFilters returns a filter for the trials that match all of these. An empty filter matches every trial.
func JoinFilters(filters []string) string {
	filters = slices.DeleteFunc(slices.Clone(filters), func(f string) bool { return strings.TrimSpace(f) == "" })
	if len(filters) < 2 {
		return strings.Join(filters, "")
	}
	for i, filter := range filters {
		if _, err := parseExpression(filter); err != nil {
			return filter // its error then quotes what the user wrote
		}
		if strings.Contains(filter, "//") {
			filters[i] += "\n" // ends a comment
		}
	}
	return "(" + strings.Join(filters, ") && (") + ")"
}
