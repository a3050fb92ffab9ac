package sweeps

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Params are the parameters of one trial: name to value. Values are nil, bool, int64, float64, string, []any or, for
// a nested group, map[string]any. A Params is immutable once it has been handed out.
//
// No value of a planned trial is NaN or infinite, and each string is valid UTF-8. So a Params survives the round trip
// through [Params.JSON] and [ParamsFromJSON] unchanged. A float64 stays a float64, because programs that keep types
// distinguish 4.0 from 4. As points of a space the two are equal, as they are to W&B: see [AppendNormalizedJSON].
type Params map[string]any

// JSON returns the canonical JSON of the parameters: keys sorted, no spaces. A float has the fewest digits that parse
// to the same value, with a point or an exponent. It is the form on the wire, in results and in the trainer's file.
// Values that JSON cannot hold (NaN, an infinity, a foreign type) are written as null; no planned trial has one.
func (p Params) JSON() []byte {
	return AppendJSON(nil, map[string]any(p))
}

// ParamsFromJSON reads a JSON object. Integers become int64; other numbers float64. Errors
// wrap [ErrInvalid].
func ParamsFromJSON(b []byte) (Params, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	var m map[string]any
	if err := d.Decode(&m); err != nil {
		return nil, fmt.Errorf("%w: parameters: %w", ErrInvalid, err)
	}
	if m == nil {
		return nil, fmt.Errorf("%w: parameters must be a JSON object, not null", ErrInvalid)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: parameters: unexpected data after the JSON object", ErrInvalid)
	}
	v, err := CanonicalValue(m)
	if err != nil {
		return nil, fmt.Errorf("%w: parameters: %w", ErrInvalid, err)
	}
	return v.(map[string]any), nil
}

// Get returns the value at a dotted path into nested groups: Get("optimizer.lr"). A
// key that literally holds the dots wins over a path.
func (p Params) Get(path string) (any, bool) {
	if v, ok := p[path]; ok {
		return v, true
	}
	for i := len(path) - 1; i > 0; i-- {
		if path[i] != '.' {
			continue
		}
		group, ok := p[path[:i]].(map[string]any)
		if !ok {
			continue
		}
		if v, ok := Params(group).Get(path[i+1:]); ok {
			return v, true
		}
	}
	return nil, false
}

// SeedParam is the seed that swath passes if the sweep file has no other.
const SeedParam = "seed"

// Without returns the parameters without those at the dotted paths, and without the groups that become empty. It copies only the
// maps that change.
func (p Params) Without(paths ...string) Params {
	for _, path := range paths {
		if _, has := p[path]; has {
			p = maps.Clone(p)
			delete(p, path)
			continue
		}
		if _, has := p.Get(path); !has {
			continue
		}
		p = maps.Clone(p)
		for name, v := range p {
			group, isGroup := v.(map[string]any)
			rest, inside := strings.CutPrefix(path, name+".")
			if !isGroup || !inside {
				continue
			}
			group = Params(group).Without(rest)
			p[name] = group
			if len(group) == 0 {
				delete(p, name)
			}
		}
	}
	return p
}

// Leaf is one parameter of a flattened Params.
type Leaf struct {
	Path  string // names joined by dots
	Value any
}

// Leaves returns the parameters with nested groups flattened, sorted by path.
func (p Params) Leaves() []Leaf {
	var out []Leaf
	var walk func(prefix string, m map[string]any)
	walk = func(prefix string, m map[string]any) {
		for k, v := range m {
			if group, ok := v.(map[string]any); ok && len(group) > 0 {
				walk(prefix+k+".", group)
				continue
			}
			out = append(out, Leaf{Path: prefix + k, Value: v})
		}
	}
	walk("", p)
	sort.Slice(out, func(i, j int) bool { return out[i].Path < out[j].Path })
	return out
}

// FormatValue prints a parameter's exact value: a string as it is, a small number with an exponent, as in 2e-5, and
// anything else as canonical JSON.
func FormatValue(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case float64:
		if abs := math.Abs(v); 0 < abs && abs < 1e-4 {
			return string(appendExponent(nil, v))
		}
	}
	return string(AppendJSON(nil, v))
}

// CanonicalValue converts v to the types of Params, with valid UTF-8. It fails for a value that no parameter can have.
func CanonicalValue(v any) (any, error) {
	switch v := v.(type) {
	case nil, bool, int64:
		return v, nil
	case string:
		return strings.ToValidUTF8(v, "\uFFFD"), nil
	case int:
		return int64(v), nil
	case float64:
		return requireFinite(v)
	case json.Number:
		if n, err := strconv.ParseInt(v.String(), 10, 64); err == nil {
			return n, nil
		}
		f, err := strconv.ParseFloat(v.String(), 64)
		if err != nil {
			return nil, fmt.Errorf("number %s is out of range", v)
		}
		return requireFinite(f)
	case []any:
		out := make([]any, len(v))
		for i, x := range v {
			c, err := CanonicalValue(x)
			if err != nil {
				return nil, err
			}
			out[i] = c
		}
		return out, nil
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, x := range v {
			c, err := CanonicalValue(x)
			if err != nil {
				return nil, err
			}
			out[strings.ToValidUTF8(k, "\uFFFD")] = c
		}
		return out, nil
	}
	return nil, fmt.Errorf("a %T cannot be a parameter's value", v)
}

func requireFinite(f float64) (any, error) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, fmt.Errorf("%v cannot be a parameter's value", f)
	}
	return f, nil
}

// IntIfIntegral returns a float64 with an integral value as an int64, if an int64 can hold it. It returns any other v
// unchanged.
func IntIfIntegral(v any) any {
	// 2^63 itself is a float64 but no int64.
	if f, ok := v.(float64); ok && f == math.Trunc(f) && f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return v
}

// AppendJSON appends the canonical JSON of a value, as [Params.JSON] writes it.
func AppendJSON(b []byte, v any) []byte { return AppendValue(b, v, appendFloatLiteral) }

// AppendNormalizedJSON appends the JSON of a value as a point of a space: an integral float is written as an
// integer, so equal points have equal bytes. It is what a [TrialID] hashes.
func AppendNormalizedJSON(b []byte, v any) []byte {
	return AppendValue(b, v, func(b []byte, f float64) []byte {
		if n, ok := IntIfIntegral(f).(int64); ok {
			return strconv.AppendInt(b, n, 10)
		}
		return appendFloatLiteral(b, f)
	})
}

// appendFloatLiteral writes a float so that it is read as a float again, also 4.0.
func appendFloatLiteral(b []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(b, "null"...)
	}
	from := len(b)
	b = AppendFloat(b, f)
	if !bytes.ContainsAny(b[from:], ".e") {
		b = append(b, ".0"...)
	}
	return b
}

// AppendValue appends the JSON of a parameter's value. float writes its floats, because readers differ in what they need. Everything else
// is as encoding/json writes it, at a fraction of the cost, but <, > and & are readable.
func AppendValue(b []byte, v any, float func(b []byte, f float64) []byte) []byte {
	switch v := v.(type) {
	case bool:
		return strconv.AppendBool(b, v)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case float64:
		return float(b, v)
	case string:
		return AppendJSONString(b, v)
	case []any:
		b = append(b, '[')
		for i, x := range v {
			if i > 0 {
				b = append(b, ',')
			}
			b = AppendValue(b, x, float)
		}
		return append(b, ']')
	case Params:
		return AppendValue(b, map[string]any(v), float)
	case map[string]any:
		return AppendMap(b, v, func(b []byte, x any) []byte { return AppendValue(b, x, float) })
	}
	return append(b, "null"...)
}

// AppendMap appends a map as a JSON object, sorted by its keys. add appends the values.
func AppendMap[V any](b []byte, m map[string]V, add func([]byte, V) []byte) []byte {
	b = append(b, '{')
	for i, k := range sortedKeys(m) {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(AppendJSONString(b, k), ':')
		b = add(b, m[k])
	}
	return append(b, '}')
}

// AppendFloat appends a finite float as encoding/json does: the shortest decimal that reads as the same float, with an exponent if it
// is below 1e-6 or from 1e21 on.
func AppendFloat(b []byte, f float64) []byte {
	if abs := math.Abs(f); abs != 0 && (abs < 1e-6 || abs >= 1e21) {
		return appendExponent(b, f)
	}
	if out, ok := appendDecimal(b, f); ok {
		return out
	}
	return strconv.AppendFloat(b, f, 'f', -1, 64)
}

func appendExponent(b []byte, f float64) []byte {
	b = strconv.AppendFloat(b, f, 'e', -1, 64)
	if n := len(b); n >= 4 && b[n-4] == 'e' && b[n-2] == '0' {
		b[n-2] = b[n-1] // e-09 is written e-9
		b = b[:n-1]
	}
	return b
}

// appendDecimal appends a number with at most 6 decimals, as most reported numbers are. It writes the same as
// strconv.AppendFloat at a fifth of the cost. Only one number of at most 15 digits reads as f, so it is the
// shortest.
func appendDecimal(b []byte, f float64) (out []byte, ok bool) {
	const scale = 1_000_000
	n := math.Round(f * scale)
	if n/scale != f || n == 0 || math.Abs(n) >= 1e15 {
		return b, false
	}
	if n < 0 {
		b = append(b, '-')
		n = -n
	}
	b = strconv.AppendInt(b, int64(n)/scale, 10)
	decimals := int64(n) % scale
	if decimals == 0 {
		return b, true
	}
	point := len(b)
	b = strconv.AppendInt(b, scale+decimals, 10) // keeps the zeros behind the point
	b[point] = '.'
	for b[len(b)-1] == '0' {
		b = b[:len(b)-1]
	}
	return b, true
}

// AppendJSONString appends a quoted string.
func AppendJSONString(b []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			return appendEscaped(b, s)
		}
	}
	b = append(b, '"')
	b = append(b, s...)
	return append(b, '"')
}

func appendEscaped(b []byte, s string) []byte {
	var buf bytes.Buffer
	e := json.NewEncoder(&buf)
	e.SetEscapeHTML(false)
	if err := e.Encode(s); err != nil { // no string makes it fail
		return append(b, "null"...)
	}
	return append(b, bytes.TrimSuffix(buf.Bytes(), []byte("\n"))...)
}

// sortedKeys returns the keys of m by code point (which for UTF-8 is by byte).
func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// LeafParams returns a parameter by its name, and each parameter of a group by its path, in order.
func LeafParams(name string, v any) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		group, _ := v.(map[string]any)
		if len(group) == 0 {
			yield(name, v)
			return
		}
		for _, key := range slices.Sorted(maps.Keys(group)) {
			for name, v := range LeafParams(name+"."+key, group[key]) {
				if !yield(name, v) {
					return
				}
			}
		}
	}
}
