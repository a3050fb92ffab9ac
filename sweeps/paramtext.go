package sweeps

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

const (
	// shownDigits are the significant digits of a number that a search or an expression computed.
	shownDigits = 5
	// writtenDigits separates the numbers that a user wrote from computed ones, which nearly always have 15 to 17 digits.
	writtenDigits = 12
	exactDigits   = 17
)

// ParamText formats a parameter as name=value, the notation of all text for users. beside is as in [ValueText].
func ParamText(name string, v any, beside ...any) string {
	if v == nil {
		return "no " + name
	}
	return name + "=" + ValueText(v, beside...)
}

// Text formats those of the named parameters that are set, as "lr=0.01, width=128".
func (p Params) Text(names []string) string {
	var parts []string
	for _, name := range names {
		if v, has := p.Get(name); has {
			parts = append(parts, name+"="+strings.TrimSpace(ValueText(v)))
		}
	}
	return strings.Join(parts, ", ")
}

// ValueText formats a parameter's value for reading. It rounds a computed number, but keeps the digits that distinguish it from the values
// beside it. Text that is meant to be copied needs [FormatValue].
func ValueText(v any, beside ...any) string {
	f, ok := v.(float64)
	if !ok {
		return FormatValue(v)
	}
	if roundToDigits(f, writtenDigits) == f {
		return numberText(f)
	}
	digits := shownDigits
	if abs := math.Abs(f); abs >= 1e5 && abs < 1e15 { // zeros in place of digits would look exact
		digits = int(math.Log10(abs)) + 1
	}
	isConfused := func(other any) bool {
		g, ok := other.(float64)
		if n, isInt := other.(int64); isInt {
			g = float64(n)
			ok = true
		}
		return ok && g != f && math.Abs(g-f) <= math.Abs(f)/1000 && roundToDigits(g, digits) == roundToDigits(f, digits)
	}
	for digits < exactDigits && slices.ContainsFunc(beside, isConfused) {
		digits++
	}
	return numberText(roundToDigits(f, digits))
}

func numberText(f float64) string {
	if math.Abs(f) >= 1e15 {
		return strings.Replace(strconv.FormatFloat(f, 'e', -1, 64), "e+", "e", 1)
	}
	return FormatValue(IntIfIntegral(f))
}

// ValueTexts formats a column of values with [ValueText], so that different numbers look different.
func ValueTexts(values []any) []string {
	var sorted []float64
	for _, v := range values {
		switch v := v.(type) {
		case float64:
			sorted = append(sorted, v)
		case int64:
			sorted = append(sorted, float64(v))
		}
	}
	slices.Sort(sorted)
	sorted = slices.Compact(sorted)
	texts := make([]string, len(values))
	for i, v := range values {
		var neighbors []any
		if f, ok := v.(float64); ok {
			at, _ := slices.BinarySearch(sorted, f)
			neighbors = []any{sorted[max(at-1, 0)], sorted[min(at+1, len(sorted)-1)]}
		}
		texts[i] = ValueText(v, neighbors...)
	}
	return texts
}

func roundToDigits(f float64, digits int) float64 {
	r, err := strconv.ParseFloat(strconv.FormatFloat(f, 'e', digits-1, 64), 64)
	if err != nil { // the largest numbers round to infinity
		return f
	}
	return r
}

// ConfigPrefix begins the name of a column that has the values of a config file's key.
const ConfigPrefix = "config."

// ShortName returns the shortest end of a dotted name that stands for no other of some names: layers for model.encoder.layers.
func ShortName(name string, names []string) string {
	for at := strings.LastIndexByte(name, '.'); at > 0; at = strings.LastIndexByte(name[:at], '.') {
		end := name[at+1:]
		isIndex := end == "" || ('0' <= end[0] && end[0] <= '9')
		if !isIndex && FullName(end, names) == name {
			return end
		}
	}
	return name
}

// FullName returns the only one of some names that ends with a short name. Otherwise it returns the short name.
func FullName(short string, names []string) string {
	full := short
	for _, name := range names {
		matches := strings.HasSuffix(name, "."+short)
		isAmbiguous := matches && full != short && full != name
		if name == short || isAmbiguous {
			return short
		}
		if matches {
			full = name
		}
	}
	return full
}
