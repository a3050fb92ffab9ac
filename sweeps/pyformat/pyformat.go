// Package pyformat prints the values of parameters as Python does. W&B builds a script's arguments with Python's str and json.dumps, so scripts
// expect these forms.
package pyformat

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// Str prints v as Python's str(v).
func Str(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	return Repr.Format(v)
}

// JSON prints v as Python's json.dumps(v).
func JSON(v any) string {
	return pythonJSON.Format(v)
}

// Style is a way of printing nested values; both put a space after colon and comma.
type Style struct {
	Null, True, False string
	Quote             func(string) string
}

var (
	// Repr prints values as Python's repr does.
	Repr       = Style{"None", "True", "False", pyQuote}
	pythonJSON = Style{"null", "true", "false", asciiJSON}
)

// Format prints a value.
func (st Style) Format(v any) string {
	var b strings.Builder
	st.write(&b, v)
	return b.String()
}

func (st Style) write(b *strings.Builder, v any) {
	switch v := v.(type) {
	case bool:
		if v {
			b.WriteString(st.True)
		} else {
			b.WriteString(st.False)
		}
	case int64:
		b.WriteString(strconv.FormatInt(v, 10))
	case float64:
		b.WriteString(pyFloat(v))
	case string:
		b.WriteString(st.Quote(v))
	case []any:
		b.WriteByte('[')
		for i, x := range v {
			if i > 0 {
				b.WriteString(", ")
			}
			st.write(b, x)
		}
		b.WriteByte(']')
	case sweeps.Params:
		st.write(b, map[string]any(v))
	case map[string]any:
		b.WriteByte('{')
		for i, k := range slices.Sorted(maps.Keys(v)) {
			if i > 0 {
				b.WriteString(", ")
			}
			b.WriteString(st.Quote(k))
			b.WriteString(": ")
			st.write(b, v[k])
		}
		b.WriteByte('}')
	default:
		b.WriteString(st.Null)
	}
}

// pyFloat prints f as Python's repr does: the shortest digits that read back, with an exponent below 1e-4 and from
// 1e16, and with .0 after an integer.
func pyFloat(f float64) string {
	s := strconv.FormatFloat(f, 'e', -1, 64)
	_, exponent, _ := strings.Cut(s, "e")
	if e, err := strconv.Atoi(exponent); err == nil && e >= -4 && e < 16 {
		s = strconv.FormatFloat(f, 'f', -1, 64)
		if !strings.Contains(s, ".") {
			s += ".0"
		}
	}
	return s
}

// pyQuote prints s as Python's repr does.
func pyQuote(s string) string {
	quote := '\''
	if strings.ContainsRune(s, '\'') && !strings.ContainsRune(s, '"') {
		quote = '"'
	}
	var b strings.Builder
	b.WriteRune(quote)
	for _, r := range s {
		switch {
		case r == quote || r == '\\':
			b.WriteString(`\` + string(r))
		case r == '\n' || r == '\r' || r == '\t':
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		case unicode.IsPrint(r):
			b.WriteRune(r)
		case r < 0x100:
			fmt.Fprintf(&b, `\x%02x`, r)
		case r < 0x10000:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
	}
	b.WriteRune(quote)
	return b.String()
}

// asciiJSON quotes s for JSON with everything outside ASCII escaped.
func asciiJSON(s string) string {
	var quoted, b strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(s) // a text can always be encoded
	for _, r := range strings.TrimSpace(quoted.String()) {
		if r < 0x7f {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// StringLiteral matches a string in double or single quotes. Each kind has a group for its content.
var StringLiteral = lazyregexp.New(`"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'`)
