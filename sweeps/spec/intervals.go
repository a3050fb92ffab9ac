package spec

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// This file estimates an expression at many points at once, by interval arithmetic: parameters are ranges of numbers.
// So a constraint can exclude a whole block of a grid. An estimate may be too wide, but never too narrow. An
// expression that the estimate does not understand can have any result.

// interval is a range of numbers, both ends included. The lower end of an unknown interval is NaN.
type interval struct {
	lo, hi    float64
	isInteger bool // whether expressions see integers
}

var unknownInterval = interval{lo: math.NaN()}

func (s interval) isKnown() bool { return s.lo <= s.hi }

// hasUnroundedBounds reports whether the ends are exact: integers above 2^53 were rounded.
func (s interval) hasUnroundedBounds() bool {
	return !s.isInteger || (s.lo >= -maxExact && s.hi <= maxExact)
}

const maxExact = 1 << 53

// enclosingInterval returns the interval of the results at the corners of other intervals. Rounding keeps the order of results, so the
// corners bound everything between them.
func enclosingInterval(isInteger bool, corners ...float64) interval {
	s := interval{slices.Min(corners), slices.Max(corners), isInteger} // NaN if a corner is NaN
	if math.IsInf(s.lo, 0) || math.IsInf(s.hi, 0) || !s.hasUnroundedBounds() {
		return unknownInterval // the expression may fail there
	}
	return s
}

// possibleResults says which results a condition can have at the points of a block.
type possibleResults struct{ mayBeTrue, mayBeFalse, mayFail bool }

var anyResult = possibleResults{true, true, true}

// isAlwaysFalse reports whether the condition is false at every point.
func (v possibleResults) isAlwaysFalse() bool { return !v.mayBeTrue && !v.mayFail }

// branch returns the possible results of v ? ifTrue : ifFalse.
func (v possibleResults) branch(ifTrue, ifFalse possibleResults) possibleResults {
	return possibleResults{
		mayBeTrue:  (v.mayBeTrue && ifTrue.mayBeTrue) || (v.mayBeFalse && ifFalse.mayBeTrue),
		mayBeFalse: (v.mayBeTrue && ifTrue.mayBeFalse) || (v.mayBeFalse && ifFalse.mayBeFalse),
		mayFail:    v.mayFail || (v.mayBeTrue && ifTrue.mayFail) || (v.mayBeFalse && ifFalse.mayFail),
	}
}

// gridRegion is the part of a grid for which an estimate is made. intervals has the interval of each parameter, by its index in
// Space.params. The intervals of derived parameters are estimated on demand.
type gridRegion struct {
	space     *Space
	intervals []interval
}

func (b *gridRegion) estimateParam(i int) interval {
	p := b.space.params[i]
	s := b.intervals[i]
	if p.dist == Derived {
		s = b.estimateNumber(p.expr.tree)
	}
	switch p.kind {
	case kindInt:
		if !s.isInteger {
			return unknownInterval
		}
	case kindFloat:
		s.isInteger = false
	default:
		return unknownInterval
	}
	return s
}

// estimateNumber estimates an expression whose result is a number.
func (b *gridRegion) estimateNumber(n ast.Node) interval {
	switch n := n.(type) {
	case *ast.IntegerNode:
		return enclosingInterval(true, float64(n.Value))
	case *ast.FloatNode:
		return enclosingInterval(false, n.Value)
	case *ast.IdentifierNode, *ast.MemberNode:
		if i, ok := b.space.paramOfNode[n]; ok {
			return b.estimateParam(i)
		}
	case *ast.UnaryNode:
		x := b.estimateNumber(n.Node)
		switch n.Operator {
		case "-":
			return interval{-x.hi, -x.lo, x.isInteger}
		case "+":
			return x
		}
	case *ast.BinaryNode:
		if x, y := b.estimateNumber(n.Left), b.estimateNumber(n.Right); x.isKnown() && y.isKnown() && x.hasUnroundedBounds() && y.hasUnroundedBounds() {
			return intervalArithmetic(n.Operator, x, y)
		}
	case *ast.ConditionalNode:
		switch c := b.estimateCondition(n.Cond); {
		case c.mayFail: // the result is unknown
		case !c.mayBeFalse:
			return b.estimateNumber(n.Exp1)
		case !c.mayBeTrue:
			return b.estimateNumber(n.Exp2)
		}
	case *ast.BuiltinNode:
		if len(n.Arguments) == 1 {
			return roundInterval(n.Name, b.estimateNumber(n.Arguments[0]))
		}
	}
	return unknownInterval
}

func intervalArithmetic(operator string, x, y interval) interval {
	isInteger := x.isInteger && y.isInteger
	switch operator {
	case "+":
		return enclosingInterval(isInteger, x.lo+y.lo, x.hi+y.hi)
	case "-":
		return enclosingInterval(isInteger, x.lo-y.hi, x.hi-y.lo)
	case "*":
		return enclosingInterval(isInteger, x.lo*y.lo, x.lo*y.hi, x.hi*y.lo, x.hi*y.hi)
	case "/":
		if y.lo > 0 || y.hi < 0 {
			return enclosingInterval(false, x.lo/y.lo, x.lo/y.hi, x.hi/y.lo, x.hi/y.hi)
		}
	case "%":
		if !isInteger || x.lo < 0 || y.lo <= 0 {
			return unknownInterval
		}
		if x.hi < y.lo {
			return x
		}
		if m := y.lo; m == y.hi && math.Floor(x.lo/m) == math.Floor(x.hi/m) {
			return enclosingInterval(true, math.Mod(x.lo, m), math.Mod(x.hi, m))
		}
		return enclosingInterval(true, 0, min(x.hi, y.hi-1))
	case "**", "^":
		if x.lo > 0 {
			s := enclosingInterval(false, math.Pow(x.lo, y.lo), math.Pow(x.lo, y.hi), math.Pow(x.hi, y.lo), math.Pow(x.hi, y.hi))
			const slack = 1e-12 // a power may be off by its last digits
			return interval{s.lo - slack*math.Abs(s.lo), s.hi + slack*math.Abs(s.hi), false}
		}
	}
	return unknownInterval
}

// roundInterval estimates the functions that convert or round a number.
func roundInterval(function string, x interval) interval {
	if !x.isKnown() || !x.hasUnroundedBounds() {
		return unknownInterval
	}
	switch function {
	case "int":
		return enclosingInterval(true, math.Trunc(x.lo), math.Trunc(x.hi))
	case "float":
		return enclosingInterval(false, x.lo, x.hi)
	case "floor":
		return enclosingInterval(false, math.Floor(x.lo), math.Floor(x.hi))
	case "ceil":
		return enclosingInterval(false, math.Ceil(x.lo), math.Ceil(x.hi))
	case "round":
		return enclosingInterval(false, math.Round(x.lo), math.Round(x.hi))
	}
	return unknownInterval
}

// estimateCondition estimates an expression whose result is true or false.
func (b *gridRegion) estimateCondition(n ast.Node) possibleResults {
	switch n := n.(type) {
	case *ast.BoolNode:
		return possibleResults{mayBeTrue: n.Value, mayBeFalse: !n.Value}
	case *ast.UnaryNode:
		if n.Operator == "not" || n.Operator == "!" {
			v := b.estimateCondition(n.Node)
			return possibleResults{v.mayBeFalse, v.mayBeTrue, v.mayFail}
		}
	case *ast.BinaryNode:
		switch n.Operator {
		case "and", "&&":
			x, y := b.estimateCondition(n.Left), b.estimateCondition(n.Right)
			return x.branch(y, possibleResults{mayBeFalse: true})
		case "or", "||":
			x, y := b.estimateCondition(n.Left), b.estimateCondition(n.Right)
			return x.branch(possibleResults{mayBeTrue: true}, y)
		case "in":
			return b.estimateMembership(b.estimateNumber(n.Left), n.Right)
		}
		x, y := b.estimateNumber(n.Left), b.estimateNumber(n.Right)
		if !b.space.comparesExactly && !(x.isInteger && y.isInteger) {
			x = x.withRoundingMargin()
		}
		return compareIntervals(n.Operator, x, y)
	case *ast.ConditionalNode:
		return b.estimateCondition(n.Cond).branch(b.estimateCondition(n.Exp1), b.estimateCondition(n.Exp2))
	}
	return anyResult
}

func compareIntervals(operator string, x, y interval) possibleResults {
	if !x.isKnown() || !y.isKnown() {
		return anyResult
	}
	below, above := x.hi < y.lo, x.lo > y.hi
	exact := x.hasUnroundedBounds() && y.hasUnroundedBounds()
	switch operator {
	case "<":
		return possibleResults{mayBeTrue: !above && !(exact && x.lo >= y.hi), mayBeFalse: !below}
	case "<=":
		return possibleResults{mayBeTrue: !above, mayBeFalse: !below && !(exact && x.hi <= y.lo)}
	case ">":
		return compareIntervals("<", y, x)
	case ">=":
		return compareIntervals("<=", y, x)
	case "==":
		return possibleResults{mayBeTrue: !below && !above, mayBeFalse: !(exact && x.lo == x.hi && y.lo == y.hi && x.lo == y.lo)}
	case "!=":
		v := compareIntervals("==", x, y)
		return possibleResults{mayBeTrue: v.mayBeFalse, mayBeFalse: v.mayBeTrue}
	}
	return anyResult
}

// estimateMembership estimates whether a number is one of a list, or in a range such as 1..5.
func (b *gridRegion) estimateMembership(x interval, list ast.Node) possibleResults {
	var items []ast.Node
	switch list := list.(type) {
	case *ast.ArrayNode:
		items = list.Nodes
	case *ast.BinaryNode:
		if list.Operator != ".." {
			return anyResult
		}
		from, to := b.estimateNumber(list.Left), b.estimateNumber(list.Right)
		if x.isKnown() && from.isKnown() && to.isKnown() && (x.hi < from.lo || x.lo > to.hi) {
			return possibleResults{mayBeFalse: true}
		}
		return anyResult
	default:
		return anyResult
	}
	for _, item := range items {
		if v := compareIntervals("==", x, b.estimateNumber(item)); v.mayBeTrue {
			return anyResult
		}
	}
	return possibleResults{mayBeFalse: true}
}
