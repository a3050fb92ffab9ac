package results

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// node is a compiled expression. Unless it is a comparison, it evaluates to missing if a value that it needs is
// missing. Any node evaluates to a fault if a value that it needs is a fault.
type node struct {
	kind          kind // of its results, apart from missing and fault
	eval          func(Cursor) value
	name          string // of a field; empty for anything else
	typeErrorNote string // see field.typeErrorNote
}

// String names the node for messages about its kind.
func (n node) String() string {
	if n.name == "" {
		return n.kind.String()
	}
	return n.name + " (" + n.kind.String() + ")"
}

func constantNode(v value) node {
	return node{kind: v.kind, eval: func(Cursor) value { return v }}
}

func (c *compiler) compile(n ast.Node) (node, error) {
	c.nodeCount++
	if c.nodeCount > maxNodes {
		return node{}, invalidf("filter: the expression is too complicated")
	}
	switch n := n.(type) {
	case *ast.NilNode:
		return constantNode(value{}), nil
	case *ast.BoolNode:
		return constantNode(boolValue(n.Value)), nil
	case *ast.IntegerNode:
		return constantNode(intValue(int64(n.Value))), nil
	case *ast.FloatNode:
		return constantNode(floatValue(n.Value)), nil
	case *ast.StringNode:
		return constantNode(textValue(n.Value)), nil
	case *ast.IdentifierNode:
		return c.compileName(n)
	case *ast.MemberNode:
		return c.compileMember(n)
	case *ast.ChainNode:
		return c.compile(n.Node)
	case *ast.UnaryNode:
		return c.compileUnary(n)
	case *ast.BinaryNode:
		return c.compileBinary(n)
	case *ast.ConditionalNode:
		return c.compileConditional(n)
	case *ast.ArrayNode:
		return c.compileArray(n)
	case *ast.BuiltinNode:
		return c.compileCall(n, n.Name, n.Arguments)
	case *ast.CallNode:
		switch callee := n.Callee.(type) {
		case *ast.IdentifierNode:
			return c.compileCall(n, callee.Value, n.Arguments)
		case *ast.MemberNode:
			return c.compileMethodCall(n, callee)
		}
	}
	return node{}, c.errorAt(n.Location(), "this is not available in a filter; a filter compares parameters and metrics, as in: lr < 0.01 and state == \"finished\"")
}

func (c *compiler) compileName(n *ast.IdentifierNode) (node, error) {
	if isNil(n) {
		return constantNode(value{}), nil
	}
	f, err := c.fields.resolveBareName(n.Value)
	if err != nil {
		if suggestion := c.suggestQuotedName(n); suggestion != "" {
			return node{}, c.errorAt(n.Location(), "unknown name %q; write %s", n.Value, suggestion)
		}
		return node{}, c.errorAt(n.Location(), "%w", err)
	}
	return c.fieldNode(f), nil
}

func (c *compiler) fieldNode(f field) node {
	if f.hint != "" {
		c.hints = append(c.hints, f.hint)
	}
	c.usedFields = append(c.usedFields, f)
	if f.isWordList {
		return node{kind: list, eval: func(r Cursor) value { return wordsOf(f.get(r)) }, name: f.name, typeErrorNote: f.typeErrorNote}
	}
	return node{kind: f.kind, eval: f.get, name: f.name, typeErrorNote: f.typeErrorNote}
}

// suggestNameWithSpaces returns how to write a name with spaces that the expression has bare, such as Val Acc; empty if it has none.
func (c *compiler) suggestNameWithSpaces() string {
	return c.firstQualifiedName(func(ns, name string) bool {
		return strings.Contains(name, " ") && strings.Contains(c.source, name) && !strings.Contains(c.source, qualifiedName(ns, name))
	})
}

// suggestQuotedName returns how to write a name that is not an identifier, such as val/loss. Written bare, it was parsed
// as an expression.
func (c *compiler) suggestQuotedName(n *ast.IdentifierNode) string {
	at := min(n.Location().From, len([]rune(c.source)))
	rest := string([]rune(c.source)[at:])
	return c.firstQualifiedName(func(_, name string) bool { return strings.HasPrefix(rest, name) && !dottedIdentifier.MatchString(name) })
}

// firstQualifiedName returns how to write the first parameter or metric that matches; empty if none does.
func (c *compiler) firstQualifiedName(matches func(ns, name string) bool) string {
	for _, list := range []struct {
		ns    string
		names []string
	}{{nsParams, c.fields.params.list}, {nsMetrics, c.fields.metrics.list}} {
		for _, name := range list.names {
			if matches(list.ns, name) {
				return qualifiedName(list.ns, name)
			}
		}
	}
	return ""
}

// compileMember resolves a.b["c"] as one name, and x[0] as an element of a list.
func (c *compiler) compileMember(n *ast.MemberNode) (node, error) {
	if segments := nameSegments(n); segments != nil {
		f, err := c.resolve(segments)
		if err != nil {
			return node{}, c.errorAt(startLocation(n), "%w", err)
		}
		return c.fieldNode(f), nil
	}
	base, err := c.compile(n.Node)
	if err != nil {
		return node{}, err
	}
	index, err := c.compile(n.Property)
	if err != nil {
		return node{}, err
	}
	if !base.kind.isComparableTo(list) || !index.kind.isComparableTo(integer) {
		return node{}, c.errorAt(n.Location(), "%s cannot be indexed with %s", base, index)
	}
	return node{kind: unknown, eval: func(r Cursor) value {
		list := base.eval(r)
		i := index.eval(r)
		if v, ok := faultOrMissing(list, i); ok {
			return v
		}
		items := list.items()
		at := i.bits
		if at < 0 {
			at += int64(len(items)) // as in expr, -1 is the last
		}
		if i.kind != integer || at < 0 || at >= int64(len(items)) {
			return value{}
		}
		return valueOf(items[at])
	}}, nil
}

// compileMethodCall resolves loss.at(5).
func (c *compiler) compileMethodCall(n *ast.CallNode, callee *ast.MemberNode) (node, error) {
	segments := nameSegments(&ast.MemberNode{Node: callee.Node, Property: callee.Property})
	if len(segments) < 2 {
		return node{}, c.errorAt(n.Location(), "only a metric has values at steps, as in loss.at(5)")
	}
	var args []string
	for _, arg := range n.Arguments {
		if v, ok := literalValue(arg); ok {
			args = append(args, valueOf(v).plainText())
		} else if name := nameSegments(arg); name != nil {
			args = append(args, strings.Join(name, "."))
		} else {
			return node{}, c.errorAt(arg.Location(), "the step must be a constant, as in loss.at(5)")
		}
	}
	segments[len(segments)-1] += "(" + strings.Join(args, ", ") + ")"
	f, err := c.resolve(segments)
	if err != nil {
		return node{}, c.errorAt(startLocation(n), "%w", err)
	}
	return c.fieldNode(f), nil
}

// nameSegments returns the segments of a chain of names, or nil for other expressions.
func nameSegments(n ast.Node) []string {
	switch n := n.(type) {
	case *ast.IdentifierNode:
		return []string{n.Value}
	case *ast.ChainNode:
		return nameSegments(n.Node)
	case *ast.MemberNode:
		property, ok := n.Property.(*ast.StringNode)
		if !ok || n.Method {
			return nil
		}
		if base := nameSegments(n.Node); base != nil {
			return append(base, property.Value)
		}
	}
	return nil
}

func (c *compiler) resolve(segments []string) (field, error) {
	if slices.Contains(namespaces, segments[0]) {
		return c.fields.resolveQualifiedName(segments[0], strings.Join(segments[1:], "."))
	}
	return c.fields.resolveBareName(strings.Join(segments, "."))
}

func (c *compiler) compileConditional(n *ast.ConditionalNode) (node, error) {
	cond, err := c.compileBoolean(n.Cond)
	if err != nil {
		return node{}, err
	}
	yes, err := c.compile(n.Exp1)
	if err != nil {
		return node{}, err
	}
	no, err := c.compile(n.Exp2)
	if err != nil {
		return node{}, err
	}
	return node{kind: commonKind(yes.kind, no.kind), eval: func(r Cursor) value {
		v := cond.eval(r)
		switch {
		case v.kind == fault:
			return v
		case v.isTrue():
			return yes.eval(r)
		default:
			return no.eval(r)
		}
	}}, nil
}

// commonKind returns the static kind of an expression that gives either a or b.
func commonKind(a, b kind) kind {
	switch {
	case a == b || b == missing:
		return a
	case a == missing:
		return b
	case a.isNumber() && b.isNumber():
		return float
	default:
		return unknown
	}
}

func (c *compiler) compileArray(n *ast.ArrayNode) (node, error) {
	items := make([]any, len(n.Nodes))
	for i, item := range n.Nodes {
		v, ok := literalValue(item)
		if !ok {
			return node{}, c.errorAt(item.Location(), "a list in a filter holds constants only, as in: heads in [2, 4] or state in [\"failed\", \"running\"]")
		}
		items[i] = v
	}
	return constantNode(value{kind: list, ref: items}), nil
}

// literalValue returns the value of a constant, possibly negative, possibly a list.
func literalValue(n ast.Node) (any, bool) {
	switch n := n.(type) {
	case *ast.NilNode:
		return nil, true
	case *ast.BoolNode:
		return n.Value, true
	case *ast.IntegerNode:
		return int64(n.Value), true
	case *ast.FloatNode:
		return n.Value, true
	case *ast.StringNode:
		return n.Value, true
	case *ast.ArrayNode:
		items := make([]any, len(n.Nodes))
		for i, item := range n.Nodes {
			v, ok := literalValue(item)
			if !ok {
				return nil, false
			}
			items[i] = v
		}
		return items, true
	case *ast.UnaryNode:
		v, ok := literalValue(n.Node)
		if !ok || (n.Operator != "-" && n.Operator != "+") {
			return nil, false
		}
		switch x := v.(type) {
		case int64:
			if n.Operator == "-" {
				x = -x
			}
			return x, true
		case float64:
			if n.Operator == "-" {
				x = -x
			}
			return x, true
		}
	}
	return nil, false
}

// faultOrMissing returns the first fault among the values, or else missing if one is missing. It reports whether there was either.
func faultOrMissing(vs ...value) (value, bool) {
	anyMissing := false
	for _, v := range vs {
		switch v.kind {
		case fault:
			return v, true
		case missing:
			anyMissing = true
		}
	}
	return value{}, anyMissing
}
