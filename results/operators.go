package results

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// compileBoolean compiles an operand of and, or, not and ?:.
func (c *compiler) compileBoolean(n ast.Node) (node, error) {
	operand, err := c.compile(n)
	if err != nil {
		return node{}, err
	}
	if !operand.kind.isComparableTo(boolean) {
		return node{}, c.errorAt(startLocation(n), "%s is used where true or false is needed%s", operand, operand.typeErrorNote)
	}
	if operand.kind == boolean {
		return operand, nil
	}
	eval := operand.eval
	operand.eval = func(r Cursor) value {
		v := eval(r)
		if v.kind == boolean || v.kind == missing || v.kind == fault {
			return v
		}
		return faultValue(invalidf("%s is used where true or false is needed", v.kind))
	}
	operand.kind = boolean
	return operand, nil
}

func (c *compiler) compileUnary(n *ast.UnaryNode) (node, error) {
	switch n.Operator {
	case "not", "!":
		// The parser turns "a not in b" into not (a in b), and gives both nodes the same location.
		if inner, ok := n.Node.(*ast.BinaryNode); ok && n.Location() == inner.Location() {
			return c.compileNegatedOperator(inner)
		}
		operand, err := c.compileBoolean(n.Node)
		if err != nil {
			return node{}, err
		}
		return node{kind: boolean, eval: func(r Cursor) value {
			v := operand.eval(r)
			if v.kind != boolean {
				return v
			}
			return boolValue(!v.isTrue())
		}}, nil
	case "-", "+":
		operand, err := c.compile(n.Node)
		if err != nil {
			return node{}, err
		}
		if !operand.kind.isComparableTo(float) {
			return node{}, c.errorAt(n.Location(), "%s needs a number, not %s%s", n.Operator, operand, operand.typeErrorNote)
		}
		if n.Operator == "+" {
			return operand, nil
		}
		return node{kind: operand.kind, eval: func(r Cursor) value {
			switch v := operand.eval(r); v.kind {
			case integer, float:
				return negate(v)
			case missing, fault:
				return v
			default:
				return faultValue(invalidf("- needs a number, not %s", v.kind))
			}
		}}, nil
	}
	return node{}, c.errorAt(n.Location(), "the operator %s is not available in a filter", n.Operator)
}

// negate returns -v. The negative of the least integer is a float.
func negate(v value) value {
	if v.kind == integer && v.bits != math.MinInt64 {
		return intValue(-v.bits)
	}
	return floatValue(-v.float())
}

// compileNegatedOperator compiles a not in b, and similar operators. It is a comparison, so it is false if a value is missing.
// not (a in b) is true then.
func (c *compiler) compileNegatedOperator(n *ast.BinaryNode) (node, error) {
	left, err := c.compile(n.Left)
	if err != nil {
		return node{}, err
	}
	// If the right side is a name, its value may be missing, too.
	right := constantNode(boolValue(true))
	if nameSegments(n.Right) != nil {
		if right, err = c.compile(n.Right); err != nil {
			return node{}, err
		}
	}
	positive, err := c.compileBinary(n)
	if err != nil {
		return node{}, err
	}
	return node{kind: boolean, eval: func(r Cursor) value {
		a := left.eval(r)
		if a.kind == missing || a.isNaN() || right.eval(r).kind == missing {
			return boolValue(false)
		}
		v := positive.eval(r)
		if v.kind != boolean {
			return v
		}
		return boolValue(!v.isTrue())
	}}, nil
}

func (c *compiler) compileBinary(n *ast.BinaryNode) (node, error) {
	switch n.Operator {
	case "and", "&&", "or", "||":
		return c.compileLogical(n)
	}
	left, err := c.compile(n.Left)
	if err != nil {
		return node{}, err
	}
	if n.Operator == "in" {
		return c.compileIn(n, left)
	}
	right, err := c.compile(n.Right)
	if word, is := n.Right.(*ast.IdentifierNode); is && err != nil && left.kind == text && left.name != "" {
		return node{}, c.errorAt(word.Location(), "unknown name %q\nhint: put strings in quotes, as in %s %s %q", word.Value, left.name, n.Operator, word.Value)
	}
	if err != nil {
		return node{}, err
	}
	switch n.Operator {
	case "==", "!=", "<", "<=", ">", ">=":
		return c.compileComparison(n, left, right)
	case "matches", "contains", "startsWith", "endsWith":
		return c.compileStringOperator(n, left, right)
	case "+", "-", "*", "/", "%", "^", "**":
		return c.compileArithmetic(n, left, right)
	case "??":
		return node{kind: commonKind(left.kind, right.kind), eval: func(r Cursor) value {
			if v := left.eval(r); v.kind != missing {
				return v
			}
			return right.eval(r)
		}}, nil
	}
	return node{}, c.errorAt(n.Location(), "the operator %s is not available in a filter", n.Operator)
}

// compileLogical compiles the operators "and" and "or". A missing value counts as false.
func (c *compiler) compileLogical(n *ast.BinaryNode) (node, error) {
	left, err := c.compileBoolean(n.Left)
	if err != nil {
		return node{}, err
	}
	right, err := c.compileBoolean(n.Right)
	if err != nil {
		return node{}, err
	}
	decides := n.Operator == "or" || n.Operator == "||" // the value of the left side that decides the result
	return node{kind: boolean, eval: func(r Cursor) value {
		v := left.eval(r)
		if v.kind == fault {
			return v
		}
		if v.isTrue() == decides {
			return boolValue(decides)
		}
		v = right.eval(r)
		if v.kind == fault {
			return v
		}
		return boolValue(v.isTrue())
	}}, nil
}

func (c *compiler) compileComparison(n *ast.BinaryNode, left, right node) (node, error) {
	op := n.Operator
	if isNil(n.Left) || isNil(n.Right) {
		if op != "==" && op != "!=" {
			return node{}, c.errorAt(n.Location(), "nil can only be compared with == and !=")
		}
		operand := left
		if isNil(n.Left) {
			operand = right
		}
		return node{kind: boolean, eval: func(r Cursor) value {
			v := operand.eval(r)
			if v.kind == fault {
				return v
			}
			return boolValue((v.kind == missing) == (op == "=="))
		}}, nil
	}
	c.hintUnknownEnumValue(left, n.Right)
	c.hintUnknownEnumValue(right, n.Left)
	left, right = c.withFinerStates(left, n.Right), c.withFinerStates(right, n.Left)
	left, right = c.coerceTimeLiteral(right, left, n.Left), c.coerceTimeLiteral(left, right, n.Right)
	if !left.kind.isComparableTo(right.kind) {
		return node{}, c.errorAt(n.Location(), "%s cannot be compared with %s%s%s", left, right, left.typeErrorNote, right.typeErrorNote)
	}
	test := equal
	ordered := func(want func(int) bool) func(a, b value) bool {
		return func(a, b value) bool {
			o, ok := compare(a, b)
			if nearlyEqual(a, b) {
				o = 0
			}
			return ok && want(o)
		}
	}
	switch op {
	case "!=":
		test = func(a, b value) bool {
			return a.kind != missing && b.kind != missing && !a.isNaN() && !b.isNaN() && !equal(a, b)
		}
	case "<":
		test = ordered(func(o int) bool { return o < 0 })
	case "<=":
		test = ordered(func(o int) bool { return o <= 0 })
	case ">":
		test = ordered(func(o int) bool { return o > 0 })
	case ">=":
		test = ordered(func(o int) bool { return o >= 0 })
	}
	return comparisonNode(left, right, test), nil
}

// timeLayout is how the times of trials are shown, in UTC. Such texts are in order of time.
const timeLayout = "2006-01-02T15:04:05.000Z"

// coerceTimeLiteral reads a text that is compared with a time, such as "2026-12-20 12:00". Any other node stays as it is.
func (c *compiler) coerceTimeLiteral(column, other node, with ast.Node) node {
	word, is := with.(*ast.StringNode)
	isTime := column.name == columns.Started || column.name == columns.Ended
	if !is || !isTime {
		return other
	}
	if t, is := sweeps.ParseTime(word.Value, "2006-01-02T15:04", "2006-01-02T15", "2006-01", "2006"); is {
		return constantNode(textValue(t.Format(timeLayout)))
	}
	c.hints = append(c.hints, fmt.Sprintf("%q is not a time; write it as in %s > \"2026-12-20 12:00\", in UTC", word.Value, column.name))
	return other
}

// hintUnknownEnumValue adds a hint if a column that has only a few words is compared with another word.
func (c *compiler) hintUnknownEnumValue(column node, with ast.Node) {
	var possible []string
	switch column.name {
	case columns.State:
		for _, s := range append(sweeps.TrialStates(), sweeps.TrialWaiting) {
			possible = append(possible, string(s))
		}
		possible = append(possible, finerStates...)
	case columns.Class:
		for _, class := range sweeps.Classes() {
			possible = append(possible, string(class))
		}
	default:
		return
	}
	for _, word := range literalWords(with) {
		isShortForm := column.name == columns.State && word == string(sweeps.ClassStopped)
		if word != "" && !isShortForm && !slices.Contains(possible, word) {
			c.hints = append(c.hints, fmt.Sprintf("no trial has the %s %q: it is one of %s", column.name, word, strings.Join(possible, ", ")))
		}
	}
}

// literalWords returns the strings of a constant, or of a list of constants.
func literalWords(n ast.Node) (words []string) {
	v, _ := literalValue(n)
	items, is := v.([]any)
	if !is {
		items = []any{v}
	}
	for _, item := range items {
		if word, is := item.(string); is {
			words = append(words, word)
		}
	}
	return words
}

// comparisonNode returns a comparison of two nodes. It evaluates to a fault if one of the values is a fault. test has
// to return false for missing values.
func comparisonNode(left, right node, test func(a, b value) bool) node {
	return node{kind: boolean, eval: func(r Cursor) value {
		a := left.eval(r)
		if a.kind == fault {
			return a
		}
		b := right.eval(r)
		if b.kind == fault {
			return b
		}
		return boolValue(test(a, b))
	}}
}

func isNil(n ast.Node) bool {
	if name, is := n.(*ast.IdentifierNode); is {
		return name.Value == "null" || name.Value == "None" // as YAML, JSON and Python write nil
	}
	_, is := n.(*ast.NilNode)
	return is
}

// compileIn compiles x in [a, b], x in a list parameter, and x in 1..5.
func (c *compiler) compileIn(n *ast.BinaryNode, left node) (node, error) {
	if rng, ok := n.Right.(*ast.BinaryNode); ok && rng.Operator == ".." {
		return c.compileInRange(rng, left)
	}
	right, err := c.compile(n.Right)
	if err != nil {
		return node{}, err
	}
	if !right.kind.isComparableTo(list) || right.kind == missing {
		return node{}, c.errorAt(n.Location(), "in needs a list on its right, as in [2, 4], not %s", right)
	}
	c.hintUnknownEnumValue(left, n.Right)
	left = c.withFinerStates(left, n.Right)
	if set, ok := literalValue(n.Right); ok {
		return c.compileInLiteral(left, set), nil
	}
	return comparisonNode(left, right, func(a, b value) bool {
		for _, item := range b.items() {
			if equal(a, valueOf(item)) {
				return true
			}
		}
		return false
	}), nil
}

// compileInLiteral is in for a list of constants, which are converted once.
func (c *compiler) compileInLiteral(left node, set any) node {
	items, _ := set.([]any)
	values := make([]value, len(items))
	for i, item := range items {
		values[i] = valueOf(item)
	}
	return node{kind: boolean, eval: func(r Cursor) value {
		a := left.eval(r)
		if a.kind == fault {
			return a
		}
		for _, b := range values {
			if equal(a, b) {
				return boolValue(true)
			}
		}
		return boolValue(false)
	}}
}

// compileInRange compiles x in from..to, which is true for integers only.
func (c *compiler) compileInRange(rng *ast.BinaryNode, left node) (node, error) {
	from, err := c.compile(rng.Left)
	if err != nil {
		return node{}, err
	}
	to, err := c.compile(rng.Right)
	if err != nil {
		return node{}, err
	}
	if !from.kind.isComparableTo(integer) || !to.kind.isComparableTo(integer) {
		return node{}, c.errorAt(rng.Location(), "a range needs two numbers, as in 1..5, not %s and %s", from, to)
	}
	return node{kind: boolean, eval: func(r Cursor) value {
		x := left.eval(r)
		lo := from.eval(r)
		hi := to.eval(r)
		if v, ok := faultOrMissing(x, lo, hi); ok {
			if v.kind == fault {
				return v
			}
			return boolValue(false)
		}
		below, ok1 := compare(lo, x)
		above, ok2 := compare(x, hi)
		whole := x.kind == integer || (x.kind == float && x.float() == math.Trunc(x.float()))
		return boolValue(ok1 && ok2 && whole && below <= 0 && above <= 0)
	}}, nil
}

// compileStringOperator compiles the comparisons of strings. They are false for values that are not strings.
func (c *compiler) compileStringOperator(n *ast.BinaryNode, left, right node) (node, error) {
	if !left.kind.isComparableTo(text) || !right.kind.isComparableTo(text) {
		return node{}, c.errorAt(n.Location(), "%s needs strings, not %s and %s%s", n.Operator, left, right, left.typeErrorNote)
	}
	if n.Operator == "matches" {
		return c.compileMatches(n, left)
	}
	test := map[string]func(s, t string) bool{
		"contains":   strings.Contains,
		"startsWith": strings.HasPrefix,
		"endsWith":   strings.HasSuffix,
	}[n.Operator]
	return comparisonNode(left, right, func(a, b value) bool {
		return a.kind == text && b.kind == text && test(a.str, b.str)
	}), nil
}

// compileMatches requires a constant pattern. So the pattern is compiled once, and a bad pattern is found before the first row.
func (c *compiler) compileMatches(n *ast.BinaryNode, left node) (node, error) {
	pattern, ok := n.Right.(*ast.StringNode)
	if !ok {
		return node{}, c.errorAt(startLocation(n.Right), "the pattern of matches must be written as a string, as in: optimizer matches \"^adam\"")
	}
	re, err := regexp.Compile(pattern.Value)
	if err != nil {
		return node{}, c.errorAt(pattern.Location(), "%v", err)
	}
	return node{kind: boolean, eval: func(r Cursor) value {
		a := left.eval(r)
		if a.kind == fault {
			return a
		}
		return boolValue(a.kind == text && re.MatchString(a.str))
	}}, nil
}

// compileArithmetic compiles + - * / % ^ **; + also joins strings. As in expr, / always gives a float. Integers that
// would overflow become floats. An operation without a result gives NaN, so that comparisons with it are false.
func (c *compiler) compileArithmetic(n *ast.BinaryNode, left, right node) (node, error) {
	op := n.Operator
	joins := op == "+" && left.kind.isComparableTo(text) && right.kind.isComparableTo(text)
	if !joins && (!left.kind.isComparableTo(float) || !right.kind.isComparableTo(float)) {
		return node{}, c.errorAt(n.Location(), "%s cannot be applied to %s and %s%s%s", op, left, right, left.typeErrorNote, right.typeErrorNote)
	}
	result := float
	switch {
	case left.kind == text || right.kind == text:
		result = text
	case op == "+" && (left.kind == unknown || right.kind == unknown):
		result = unknown
	}
	return node{kind: result, eval: func(r Cursor) value {
		a := left.eval(r)
		b := right.eval(r)
		if v, ok := faultOrMissing(a, b); ok {
			return v
		}
		if a.kind.isNumber() && b.kind.isNumber() {
			return calculate(op, a, b)
		}
		if op == "+" && a.kind == text && b.kind == text {
			return textValue(a.str + b.str)
		}
		return faultValue(invalidf("%s cannot be applied to %s and %s", op, a.kind, b.kind))
	}}, nil
}

func calculate(op string, a, b value) value {
	if a.kind == integer && b.kind == integer {
		if v, ok := calculateInt(op, a.bits, b.bits); ok {
			return intValue(v)
		}
	}
	x := a.float()
	y := b.float()
	switch op {
	case "+":
		return floatValue(x + y)
	case "-":
		return floatValue(x - y)
	case "*":
		return floatValue(x * y)
	case "/":
		return floatValue(x / y)
	case "%":
		return floatValue(math.Mod(x, y))
	default:
		return floatValue(math.Pow(x, y))
	}
}

// calculateInt returns results that are exact integers, and false for others.
func calculateInt(op string, a, b int64) (int64, bool) {
	switch op {
	case "+":
		s := a + b
		return s, (s > a) == (b > 0)
	case "-":
		d := a - b
		return d, (d < a) == (b > 0)
	case "*":
		if a == 0 || b == 0 {
			return 0, true
		}
		p := a * b
		return p, p/b == a && (a != -1 || b != math.MinInt64) && (b != -1 || a != math.MinInt64)
	case "%":
		if b == 0 || b == -1 { // -1 always divides, and overflows for the least integer
			return 0, b != 0
		}
		return a % b, true
	}
	return 0, false
}
