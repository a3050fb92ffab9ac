package results

import (
	"math"
	"strconv"

	"swath/sweeps"
)

// JSON is written by hand for two reasons: encoding/json refuses NaN and infinities, which metrics may have,
// and it exports a million rows more slowly. Package sweeps writes everything else.

// AppendJSON appends the row as one JSON object, the jsonl form. Its keys are a contract with the programs that
// read it; further values are available as columns. NaN and infinities are the strings "NaN", "Infinity" and
// "-Infinity".
func (r *Row) AppendJSON(b []byte) []byte {
	b = append(b, '{')
	if r.Sweep != "" {
		b = append(sweeps.AppendJSONString(append(b, `"sweep":`...), r.Sweep), ',')
	}
	b = append(b, `"trial":`...)
	b = sweeps.AppendJSONString(b, string(r.Trial))
	b = append(b, `,"index":`...)
	b = strconv.AppendInt(b, r.Index, 10)
	b = append(b, `,"state":`...)
	b = sweeps.AppendJSONString(b, string(r.State))
	if r.IsStoppedEarly() { // its state is that of a complete trial
		b = sweeps.AppendJSONString(append(b, `,"class":`...), string(r.Class))
	}
	b = append(b, `,"params":`...)
	b = sweeps.AppendValue(b, r.Params, appendTypedFloat)
	b = append(b, `,"metrics":`...)
	b = sweeps.AppendMap(b, r.Metrics, appendFloat)
	b = append(b, `,"best":`...)
	b = sweeps.AppendMap(b, r.Best, appendFloat)
	if r.ViolatedConstraints != nil {
		b = appendStrings(append(b, `,"breaks":`...), r.ViolatedConstraints)
	}
	b = append(b, `,"attempts":`...)
	b = strconv.AppendInt(b, int64(r.Attempts), 10)
	b = append(b, `,"worker":`...)
	b = sweeps.AppendJSONString(b, r.Worker)
	b = append(b, `,"duration_s":`...)
	b = appendFloat(b, roundedSeconds(r.Duration))
	if len(r.Tags) > 0 {
		b = appendStrings(append(b, `,"tags":`...), r.Tags)
	}
	if r.Note != "" {
		b = sweeps.AppendJSONString(append(b, `,"note":`...), r.Note)
	}
	return append(b, '}')
}

// MarshalJSON returns the row in its jsonl form.
func (r Row) MarshalJSON() ([]byte, error) { return r.AppendJSON(nil), nil }

// AppendJSON appends a parameter or metric value as JSON. NaN and infinities become strings, as in [Row.AppendJSON].
func AppendJSON(b []byte, v any) []byte { return sweeps.AppendValue(b, v, appendFloat) }

// Number is a number in JSON that may be NaN or infinite.
type Number float64

// MarshalJSON returns the number as rows have it.
func (n Number) MarshalJSON() ([]byte, error) { return appendFloat(nil, float64(n)), nil }

// appendFloat appends a float as encoding/json does. NaN and infinities become strings, because JSON has no such numbers.
func appendFloat(b []byte, f float64) []byte {
	if !isFinite(f) {
		b = append(b, '"')
		b = append(b, nonFiniteText(f)...)
		return append(b, '"')
	}
	return sweeps.AppendFloat(b, f)
}

// appendTypedFloat keeps the decimal point of an integral float, because libraries such as scikit-learn treat 1 and 1.0 differently.
func appendTypedFloat(b []byte, f float64) []byte {
	if !isFinite(f) {
		return appendFloat(b, f)
	}
	return sweeps.AppendJSON(b, f)
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

// nonFiniteText names NaN and the infinities, the same in every format.
func nonFiniteText(f float64) string {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case f > 0:
		return "Infinity"
	default:
		return "-Infinity"
	}
}

// formatExactFloat prints a finite float with as many digits as identify it.
func formatExactFloat(f float64) string { return string(sweeps.AppendFloat(nil, f)) }

// trimExponentZero drops the zero that pads an exponent: 1e-05 is 1e-5.
func trimExponentZero(s string) string {
	if n := len(s); n >= 4 && s[n-2] == '0' && (s[n-3] == '-' || s[n-3] == '+') && s[n-4] != '.' {
		return s[:n-2] + s[n-1:]
	}
	return s
}

func appendStrings(b []byte, list []string) []byte {
	b = append(b, '[')
	for i, s := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = sweeps.AppendJSONString(b, s)
	}
	return append(b, ']')
}
