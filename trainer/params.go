package trainer

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/internal/suggest"
)

// Param is one hyperparameter of a trainer.
type Param struct {
	Name string
	// Abbreviation is its usual name in other programs, in lowercase. A sweep file that uses it gets Name suggested.
	Abbreviation string
	// Default is the value of a trial that does not name the parameter. Its type (int, float64, bool or string) is
	// the parameter's type.
	Default any
	Help    string // one line: meaning, unit, what 0 stands for

	// Min and Max bound a number. Both are included unless Open says otherwise. There is no upper bound if Max is
	// not above Min, as when it is unset.
	Min, Max float64
	Open     Bounds

	// Choices are the values that a string may have. If it is empty, any string will do.
	Choices []string

	// Adjustable says that the parameter may change when a training resumes. Neither the number nor the shape of
	// the weights may depend on it.
	Adjustable bool
}

// Bounds says which ends of a range are excluded.
type Bounds int

// The open ends of a range.
const (
	Closed  Bounds = 0
	OpenMin Bounds = 1
	OpenMax Bounds = 2
)

// Values are the parameters of one trial, checked by [Decode].
type Values struct {
	values         map[string]any // each of the type of its default
	explicitValues map[string]any // before the defaults were filled in
}

// IsSet reports whether the trial sets a parameter, for defaults that depend on another parameter.
func (v Values) IsSet(name string) bool {
	_, ok := v.explicitValues[name]
	return ok
}

// CombinationError is an error of parameters that do not fit together.
type CombinationError struct {
	Message    string
	Constraint string // the expression that valid combinations satisfy
}

func (e *CombinationError) Error() string { return e.Message }

// Operand returns an integer parameter for a constraint. A constraint can read only the parameters of the sweep file, so any other
// is written as its default.
func (v Values) Operand(name string) string {
	if v.IsSet(name) {
		return name
	}
	return strconv.Itoa(v.Int(name))
}

// Int returns an integer parameter.
func (v Values) Int(name string) int { return v.values[name].(int) }

// Float returns a real parameter.
func (v Values) Float(name string) float64 { return v.values[name].(float64) }

// String returns a text parameter.
func (v Values) String(name string) string { return v.values[name].(string) }

// Bool returns a parameter that is true or false.
func (v Values) Bool(name string) bool { return v.values[name].(bool) }

// Decode checks the parameters of one trial against those of a trainer, and fills in the defaults. It accepts what
// JSON and YAML parsers produce: any integer type, integral floats for integers, json.Number. The error lists
// everything that is wrong.
func Decode(trainer string, params []Param, given map[string]any) (Values, error) {
	v := Values{values: map[string]any{}, explicitValues: given}
	known := make([]string, len(params))
	for i, p := range params {
		known[i] = p.Name
		v.values[p.Name] = p.Default
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.Index(known, name)
		if i < 0 {
			errs = append(errs, fmt.Errorf("%s: %s has no such parameter%s", name, trainer, suggestName(expandAbbreviation(name, params), known)))
			continue
		}
		value, err := params[i].convert(given[name])
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
			continue
		}
		v.values[name] = value
	}
	return v, Join(errs...)
}

// expandAbbreviation returns the name of the parameter that name abbreviates, or else name.
func expandAbbreviation(name string, params []Param) string {
	for _, p := range params {
		if name != "" && strings.EqualFold(name, p.Abbreviation) {
			return p.Name
		}
	}
	return name
}

// DecodeJSON is [Decode] of a JSON object.
func DecodeJSON(trainer string, params []Param, object []byte) (Values, error) {
	given := map[string]any{}
	if err := json.Unmarshal(object, &given); err != nil {
		return Values{}, fmt.Errorf("reading the trial's parameters: %w", err)
	}
	return Decode(trainer, params, given)
}

// convert returns x as the type of the default. It fails if x is of another type or out of range.
func (p *Param) convert(x any) (any, error) {
	switch p.Default.(type) {
	case bool:
		if b, ok := x.(bool); ok {
			return b, nil
		}
		return nil, fmt.Errorf("expected true or false, not %s", formatValue(x))
	case string:
		s, ok := x.(string)
		if !ok {
			return nil, fmt.Errorf("expected a string, not %s", formatValue(x))
		}
		if len(p.Choices) > 0 && !slices.Contains(p.Choices, s) {
			return nil, fmt.Errorf("%q is not one of %s%s", s, strings.Join(p.Choices, ", "), suggestName(s, p.Choices))
		}
		return s, nil
	case int:
		f, ok := toFloat(x)
		if !ok || f != math.Trunc(f) || math.Abs(f) > 1<<53 {
			return nil, fmt.Errorf("expected an integer, not %s", formatValue(x))
		}
		return int(f), p.checkRange(f)
	default:
		f, ok := toFloat(x)
		if !ok || math.IsNaN(f) || math.IsInf(f, 0) {
			return nil, fmt.Errorf("expected a number, not %s", formatValue(x))
		}
		return f, p.checkRange(f)
	}
}

// checkRange returns an error for a number outside the parameter's range.
func (p *Param) checkRange(f float64) error {
	low := f < p.Min || (p.Open&OpenMin != 0 && f == p.Min)
	bounded := p.Max > p.Min
	high := bounded && (f > p.Max || (p.Open&OpenMax != 0 && f == p.Max))
	if !low && !high {
		return nil
	}
	from, to := "at least", "at most"
	if p.Open&OpenMin != 0 {
		from = "more than"
	}
	if p.Open&OpenMax != 0 {
		to = "less than"
	}
	if !bounded {
		return fmt.Errorf("%s is out of range: expected %s %s", formatValue(f), from, formatValue(p.Min))
	}
	return fmt.Errorf("%s is out of range: expected %s %s and %s %s", formatValue(f), from, formatValue(p.Min), to, formatValue(p.Max))
}

// toFloat converts x to a float64 if it is a number of any type.
func toFloat(x any) (float64, bool) {
	switch n := x.(type) {
	case int:
		return float64(n), true
	case int32:
		return float64(n), true
	case int64:
		return float64(n), true
	case uint64:
		return float64(n), true
	case float32:
		return float64(n), true
	case float64:
		return n, true
	case json.Number:
		f, err := n.Float64()
		return f, err == nil
	}
	return 0, false
}

// formatValue formats a parameter's value for a message.
func formatValue(x any) string {
	switch x := x.(type) {
	case string:
		return strconv.Quote(x)
	case float64:
		return strconv.FormatFloat(x, 'g', -1, 64)
	case nil:
		return "nothing (null)"
	}
	return fmt.Sprint(x)
}

// suggestName suggests the known name that an unknown one may stand for. That is the nearest name by edit distance, or
// names that have the unknown one as a word (patch for patch_size) or as initials (lr for learning_rate). If no
// name comes near, it lists all.
func suggestName(name string, known []string) string {
	name = strings.ToLower(name)
	best, distance := "", 1+max(2, len(name)/3)
	var abbreviated []string
	for _, k := range known {
		if d := suggest.EditDistance(name, k); d < distance && d < len(name) {
			best, distance = k, d
		}
		words, initials := strings.Split(k, "_"), ""
		for _, w := range words {
			initials += w[:min(1, len(w))]
		}
		if slices.Contains(words, name) || (len(words) > 1 && initials == name) {
			abbreviated = append(abbreviated, strconv.Quote(k))
		}
	}
	switch {
	case len(abbreviated) > 0 && distance > 1:
		return fmt.Sprintf("; did you mean %s?", strings.Join(abbreviated, " or "))
	case best != "":
		return fmt.Sprintf("; did you mean %q?", best)
	}
	return "; it has " + strings.Join(known, ", ")
}

// errorList joins several errors on one line, because sweep file errors and logs need a single line.
type errorList []error

func (p errorList) Error() string {
	texts := make([]string, len(p))
	for i, err := range p {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "; ")
}

func (p errorList) Unwrap() []error { return p }

// Join is errors.Join with the messages on one line. It returns nil if every error is nil.
func Join(errs ...error) error {
	var p errorList
	for _, err := range errs {
		if err != nil {
			p = append(p, err)
		}
	}
	if len(p) == 0 {
		return nil
	}
	return p
}
