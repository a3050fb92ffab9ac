package spec

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
)

// Distribution says how a parameter gets its value.
type Distribution string

// The distributions of this version; the names are W&B's, except for Derived.
const (
	Constant    Distribution = "constant"
	Categorical Distribution = "categorical"
	IntUniform  Distribution = "int_uniform"        // integers, both ends included
	Uniform     Distribution = "uniform"            // real numbers
	LogUniform  Distribution = "log_uniform_values" // real numbers, uniform in their logarithm
	Derived     Distribution = "expr"               // computed from other parameters
	Promoted    Distribution = "budget"             // grows when a trial is promoted; see Budget
)

// Space is the search space of a sweep: its parameters and its constraints. It is
// made by [Parse] and never changed.
type Space struct {
	// params are in W&B's order: sorted by name, code point by code point, with a nested group at the place of its
	// own name. It is the order of a grid's digits, the last one fastest.
	params          []*param
	derivedParams   []*param // those with an expression, each after those that it refers to
	constraints     []*expression
	conditional     []int            // the parameters that have a when, as indices into params
	paramOfNode     map[ast.Node]int // the parameters that are named by nodes of expressions, as indices into params
	comparesExactly bool             // rounding errors count in constraints and conditions; see rounding.go
}

// param is one parameter, at any depth of nesting.
type param struct {
	path []string // the names of its groups, then its own
	at   position
	dist Distribution
	role Role // as stated in the file; empty if it is not. See Spec.RoleOf.

	values []any // one for a constant; for a categorical parameter as in the file, with duplicates
	// distinct are a categorical parameter's values without duplicates: one for each group of equal values, at the
	// position of the first. A coupled parameter has a value for each row.
	distinct   []any
	zipRow     *param   // for a coupled parameter: the hidden parameter that has the number of the row
	absentRows []int    // for a coupled parameter: the rows in which it does not exist, in ascending order
	zipMembers []*param // for a hidden parameter: the parameters that follow it, see zip.go

	omitted bool // a constant of the baseline's plan that trials do not get

	includeValues []any        // values that include adds
	excludeValues []paramValue // values that exclude gives a computed or quantized parameter

	lo, hi          float64 // bounds of uniform and log_uniform_values
	intLo, intHi    int64   // bounds of int_uniform
	expr            *expression
	when            *expression // the condition under which it exists; nil for always
	kind            valueKind
	rungs           int    // for the budget's parameter: how many values it has; other code sees a constant
	boundsInFile    string // for display; empty for values that are listed
	mayMeanFraction bool   // see [ParameterInfo]
	hasLogStep      bool   // the values come from a step that multiplies
	unquoted        []UnquotedValue

	mu, sigma, a, b         float64   // parameters of the distributions that have them
	q                       number    // for a distribution with rounding: values are multiples of it
	cumulativeProbabilities []float64 // for Weighted: the cumulative probabilities
}

// isAllowedInGrid reports whether the parameter can be in a grid.
func (p *param) isAllowedInGrid() bool {
	_, _, isContinuous := lookupContinuous(p.dist)
	return p.dist == QUniform || (!isContinuous && p.dist != Weighted)
}

// isComputed reports whether the file gives the parameter an expr. Zipped parameters are also Derived, but have listed values.
func (p *param) isComputed() bool { return p.dist == Derived && p.zipRow == nil }

// isQuantized reports whether the distribution rounds to multiples of q.
func (p *param) isQuantized() bool { return strings.HasPrefix(string(p.dist), roundedPrefix) }

// isChosenByMethod reports whether the search method chooses the parameter's value.
func (p *param) isChosenByMethod() bool { return p.dist != Constant && p.dist != Derived }

// name is the path joined by dots.
func (p *param) name() string { return strings.Join(p.path, ".") }

// gridSize is how many values a grid visits: 1 for a constant and for a derived
// parameter, 0 if the distribution cannot be in a grid or has more values than an
// int64 counts.
func (p *param) gridSize() int64 {
	switch p.dist {
	case Constant, Derived:
		return 1
	case Categorical:
		return int64(len(p.distinct))
	case IntUniform:
		// As unsigned numbers the difference cannot overflow.
		if n := uint64(p.intHi) - uint64(p.intLo); n < math.MaxInt64 {
			return int64(n) + 1
		}
	case QUniform:
		// As in numpy.arange, max is left out, and rounding decides whether the last value is included.
		if n := math.Ceil((p.hi - p.lo) / p.q.f); n < 1<<53 {
			return int64(n)
		}
	}
	return 0
}

// gridValue is the i-th value in a grid, from 0.
func (p *param) gridValue(i int64) any {
	switch p.dist {
	case Categorical:
		return p.distinct[i]
	case IntUniform:
		return p.intLo + i
	case QUniform:
		step := (p.lo + p.q.f) - p.lo // not always q: numpy.arange takes the difference of the first two values
		v := p.lo + float64(i)*step
		if p.q.isInt && p.lo == math.Trunc(p.lo) && p.kind == kindInt {
			return int64(v)
		}
		return v
	default:
		return p.values[0]
	}
}

// quantile is the inverse of the cumulative distribution, as W&B's engine computes
// it; x lies between 0 and 1, both excluded.
func (p *param) quantile(x float64) any {
	switch p.dist {
	case Categorical:
		n := len(p.values)
		i := int(math.Ceil(x*float64(n))) - 1
		return p.values[min(max(i, 0), n-1)]
	case IntUniform:
		v := math.Ceil(x*(float64(p.intHi)-float64(p.intLo)+1)+float64(p.intLo)) - 1
		// Large bounds are not exact as float64, so v may have been rounded past them.
		switch {
		case v <= float64(p.intLo):
			return p.intLo
		case v >= float64(p.intHi):
			return p.intHi
		default:
			return int64(v)
		}
	case Weighted:
		return p.weightedQuantile(x)
	case Constant, Derived:
		return p.values[0]
	default:
		return p.continuousQuantile(x)
	}
}

// clampToBounds clamps a drawn number to the bounds, which rounding may have passed, and makes it canonical.
func (p *param) clampToBounds(v float64) any {
	v = min(max(v, p.lo), p.hi)
	c, err := sweeps.CanonicalValue(v)
	if err != nil { // impossible: the bounds are finite
		return p.lo
	}
	return c
}

// ParameterInfo describes one parameter for display.
type ParameterInfo struct {
	Name         string // nested names joined by dots
	Distribution Distribution
	// Size is the number of values in a grid; 1 for a constant and for a derived
	// parameter; 0 where there is no such number, as for uniform.
	Size int64
	When string // the condition under which it exists; empty for always
	// Text is the values, the bounds or the expression: "4, 8, 16", "0.1 to 0.5".
	Text string
	// MayMeanFraction says that its range is 0 to 1, and has only these two values because the bounds lack a decimal point.
	MayMeanFraction bool
	Unquoted        []UnquotedValue
}

// PossibleInputFiles returns the values that may name files which trials read. If all trials get the name of one JSON file, they more likely write it.
func (s *Space) PossibleInputFiles() (list []any) {
	for _, p := range s.params {
		values := slices.Concat(p.values, p.distinct, p.includeValues)
		if len(values) == 1 && path.Ext(fmt.Sprint(values[0])) == ".json" {
			continue
		}
		list = append(list, values...)
	}
	return list
}

// Parameters describes the parameters in the order of the grid's digits, the last of
// which changes fastest.
func (s *Space) Parameters() []ParameterInfo {
	out := make([]ParameterInfo, 0, len(s.params))
	for _, p := range s.params {
		if p.zipMembers != nil {
			continue
		}
		info := ParameterInfo{Name: p.name(), Distribution: p.dist, Size: p.gridSize(), MayMeanFraction: p.mayMeanFraction, Unquoted: p.unquoted}
		if p.when != nil {
			info.When = p.when.source
		}
		if p.zipRow != nil {
			info.Distribution = Categorical
			info.Size = p.zipRow.gridSize()
		}
		if p.rungs > 0 {
			info.Distribution = Promoted
			info.Size = int64(p.rungs)
		}
		switch {
		case p.zipRow != nil && p.boundsInFile == "":
			info.Text = joinValues(slices.DeleteFunc(slices.Clone(p.distinct), func(v any) bool { return v == nil && p.absentRows != nil }))
		case p.boundsInFile != "":
			info.Text = p.boundsInFile
		case p.dist == Derived:
			info.Text = p.expr.source
		default:
			values := p.values
			if p.dist != Constant {
				values = p.distinct
			}
			info.Text = joinValues(values)
		}
		if len(p.includeValues) > 0 {
			info.Text += ", " + joinValues(p.includeValues)
			info.Size += int64(len(p.includeValues))
			if p.dist == Constant {
				info.Distribution = Categorical
			}
		}
		out = append(out, info)
	}
	return out
}

// Bounds returns the range of a parameter that is sampled from a continuous interval, or rounded on a log scale.
func (s *Space) Bounds(name string) (low, high float64, bounded bool) {
	for _, p := range s.params {
		if p.name() == name && (p.dist == Uniform || p.dist == LogUniform || p.dist == roundedPrefix+LogUniform) {
			return p.lo, p.hi, true
		}
	}
	return 0, 0, false
}

// joinValues lists values.
func joinValues(values []any) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = sweeps.FormatValue(v)
	}
	return strings.Join(texts, ", ")
}

// Constraints returns the constraints as the file has them.
func (s *Space) Constraints() []string {
	out := []string{}
	for _, c := range s.constraints {
		if c.conditionalParam == nil {
			out = append(out, c.source)
		}
	}
	return out
}

// names returns the dotted names of all parameters.
func (s *Space) names() []string {
	var out []string
	for _, p := range s.params {
		if p.zipMembers == nil {
			out = append(out, p.name())
		}
	}
	return out
}

// buildParams returns the Params with the parameters that are known.
func (s *Space) buildParams(values []any, known []bool) sweeps.Params {
	out := sweeps.Params{}
	for i, p := range s.params {
		if !known[i] || p.zipMembers != nil || p.omitted {
			continue
		}
		setNested(map[string]any(out), p.path, values[i])
	}
	return out
}

// describePoint prints the values that an expression saw, for messages.
func describePoint(params []*param, values []any) string {
	texts := make([]string, len(params))
	for i, p := range params {
		texts[i] = fmt.Sprintf("%s = %s", p.name(), shorten(sweeps.FormatValue(values[i])))
	}
	return strings.Join(texts, ", ")
}
