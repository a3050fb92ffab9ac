package results

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"swath/sweeps"
)

// kind is the kind of a value. Values of different kinds sort in the order of the kinds from boolean to list.
type kind uint8

const (
	missing kind = iota // the row lacks it, or it is null
	boolean
	integer
	float
	text
	list
	fault   // evaluating failed; the value carries the error
	unknown // for static kinds only: any of the above
)

// String names the kind for messages.
func (k kind) String() string {
	switch k {
	case missing:
		return "nothing"
	case boolean:
		return "true or false"
	case integer, float:
		return "a number"
	case text:
		return "a string"
	case list:
		return "a list"
	default:
		return "a value"
	}
}

func (k kind) isNumber() bool { return k == integer || k == float }

// isComparableTo reports whether values of the two kinds may be comparable. Unknown and missing kinds may be
// comparable with all others.
func (k kind) isComparableTo(l kind) bool {
	matchesAnyKind := k == unknown || l == unknown || k == missing || l == missing
	return k == l || matchesAnyKind || (k.isNumber() && l.isNumber())
}

// value is a parameter, a metric or an intermediate result of a filter. It is a struct
// and not an interface so that evaluating a filter allocates nothing.
type value struct {
	kind kind
	bits int64 // the integer, the float's bits, or 1 for true
	str  string
	ref  any // []any of a list, error of a fault
}

func boolValue(b bool) value {
	v := value{kind: boolean}
	if b {
		v.bits = 1
	}
	return v
}

func intValue(i int64) value     { return value{kind: integer, bits: i} }
func floatValue(f float64) value { return value{kind: float, bits: int64(math.Float64bits(f))} }
func textValue(s string) value   { return value{kind: text, str: s} }
func faultValue(err error) value { return value{kind: fault, ref: err} }

// valueOf converts v to a value. Parameters that went through JSON or YAML may have types that the domain does
// not use, so all types of numbers are accepted.
func valueOf(v any) value {
	switch v := v.(type) {
	case nil:
		return value{}
	case bool:
		return boolValue(v)
	case int:
		return intValue(int64(v))
	case int64:
		return intValue(v)
	case float64:
		return floatValue(v)
	case string:
		return textValue(v)
	case []any:
		return value{kind: list, ref: v}
	case int32:
		return intValue(int64(v))
	case uint64:
		if v > math.MaxInt64 {
			return floatValue(float64(v))
		}
		return intValue(int64(v))
	case float32:
		return floatValue(float64(v))
	case json.Number:
		if i, err := v.Int64(); err == nil {
			return intValue(i)
		}
		if f, err := v.Float64(); err == nil {
			return floatValue(f)
		}
		return textValue(v.String())
	case map[string]any:
		// The filter language cannot name a whole group, so this group is inside a list.
		return textValue(string(AppendJSON(nil, v)))
	}
	return textValue(fmt.Sprint(v))
}

func (v value) isTrue() bool { return v.kind == boolean && v.bits != 0 }

// float returns a number as a float.
func (v value) float() float64 {
	if v.kind == integer {
		return float64(v.bits)
	}
	return math.Float64frombits(uint64(v.bits))
}

func (v value) items() []any {
	items, _ := v.ref.([]any)
	return items
}

func (v value) isNaN() bool { return v.kind == float && math.IsNaN(v.float()) }

// compare orders two values of the same kind, or two numbers; ok is false if they have no order: different
// kinds, lists, NaN, missing values.
func compare(a, b value) (order int, ok bool) {
	switch {
	case a.kind.isNumber() && b.kind.isNumber():
		if a.isNaN() || b.isNaN() {
			return 0, false
		}
		return compareNumbers(a, b), true
	case a.kind != b.kind:
		return 0, false
	case a.kind == text:
		return cmp.Compare(a.str, b.str), true
	case a.kind == boolean:
		return cmp.Compare(a.bits, b.bits), true
	}
	return 0, false
}

// compareNumbers is exact, also between integers and floats beyond 2^53. This keeps the order transitive.
func compareNumbers(a, b value) int {
	switch {
	case a.kind == integer && b.kind == integer:
		return cmp.Compare(a.bits, b.bits)
	case a.kind == float && b.kind == float:
		return cmp.Compare(a.float(), b.float())
	case a.kind == integer:
		return compareIntFloat(a.bits, b.float())
	default:
		return -compareIntFloat(b.bits, a.float())
	}
}

func compareIntFloat(i int64, f float64) int {
	switch {
	case f >= 1<<63:
		return -1
	case f < -(1 << 63):
		return 1
	}
	whole := math.Trunc(f)
	if c := cmp.Compare(i, int64(whole)); c != 0 {
		return c
	}
	return cmp.Compare(0, f-whole)
}

// equal reports whether two values are the same. NaN and missing values are not equal to any value, but lists may contain null.
func equal(a, b value) bool {
	if a.kind == list && b.kind == list {
		return slices.EqualFunc(a.items(), b.items(), func(x, y any) bool { return (x == nil && y == nil) || equal(valueOf(x), valueOf(y)) })
	}
	order, ok := compare(a, b)
	return (ok && order == 0) || nearlyEqual(a, b)
}

// nearlyEqual reports whether two numbers differ only by rounding errors. Integers have none.
func nearlyEqual(a, b value) bool {
	return a.kind.isNumber() && b.kind.isNumber() && sweeps.NearlyEqual(a.float(), b.float())
}

// plainText formats the value with full precision and no decoration, as CSV needs it. A missing value is an empty string.
func (v value) plainText() string {
	switch v.kind {
	case boolean:
		return strconv.FormatBool(v.isTrue())
	case integer:
		return strconv.FormatInt(v.bits, 10)
	case float:
		if f := v.float(); isFinite(f) {
			return formatExactFloat(f)
		}
		return nonFiniteText(v.float())
	case text:
		return v.str
	case list:
		return string(AppendJSON(nil, v.ref))
	default:
		return ""
	}
}

// appendJSON appends the value as JSON. A missing value is null.
func (v value) appendJSON(b []byte) []byte {
	switch v.kind {
	case boolean, integer:
		return append(b, v.plainText()...)
	case float:
		return appendFloat(b, v.float())
	case text:
		return sweeps.AppendJSONString(b, v.str)
	case list:
		return AppendJSON(b, v.ref)
	default:
		return append(b, "null"...)
	}
}

// AsNumber returns a parameter value as a float. ok is false if the value is not a number.
func AsNumber(v any) (f float64, ok bool) {
	x := valueOf(v)
	return x.floatOrNaN(), x.kind.isNumber()
}

// PlainText formats a parameter value as CSV prints it: with full precision and without quotes. Null is the empty string.
func PlainText(v any) string { return valueOf(v).plainText() }
