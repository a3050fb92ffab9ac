package tabular

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"
)

// cells measures alike on every machine. By default the library takes the language from the environment, but
// terminals draw boxes and ellipses in one cell in any language.
var cells = &runewidth.Condition{StrictEmojiNeutral: true}

const ellipsis = "…"

// Width is the number of terminal cells that s takes.
func Width(s string) int { return cells.StringWidth(s) }

// Cut shortens s to a width, and replaces the missing end by an ellipsis.
func Cut(s string, width int) string {
	switch {
	case Width(s) <= width:
		return s
	case width < 1:
		return ""
	}
	return cells.Truncate(s, width, ellipsis)
}

// Shorten shortens s to a width, and replaces the missing middle by an ellipsis. Long values, such as paths and
// prompts, often differ at their end. A decimal number is kept or dropped as a whole, because a part of it is misleading.
func Shorten(s string, width int) string {
	if width < 8 || Width(s) <= width {
		return Cut(s, width)
	}
	from := len(s) - len(cells.TruncatePrefix(s, width/3, ""))
	if start, end := numberAround(s, from); Width(s[start:]) < width-1 {
		from = start
	} else {
		from = end
	}
	to, _ := numberAround(s, len(cells.Truncate(s, width-Width(s[from:])-Width(ellipsis), "")))
	return s[:to] + ellipsis + s[from:]
}

var decimal = regexp.MustCompile(`-?\d+(?:\.\d+(?:[eE][-+]?\d+)?|[eE]-\d+)`)

// numberAround returns the bounds of the decimal number that a cut at a byte offset would split, or else the offset twice.
func numberAround(s string, at int) (start, end int) {
	for _, m := range decimal.FindAllStringIndex(s, -1) {
		if m[0] < at && at < m[1] {
			return m[0], m[1]
		}
	}
	return at, at
}

// ShortenAll shortens the texts of a column. If different texts would look the same, it leaves out what the long ones begin with in common.
func ShortenAll(texts []string, width int) []string {
	short, of, lead, alike := make([]string, len(texts)), map[string]string{}, "", false
	for i, s := range texts {
		short[i] = Shorten(s, width)
		if short[i] == s {
			continue
		}
		if before, is := of[short[i]]; is && before != s {
			alike = true
		}
		if of[short[i]] = s; len(of) == 1 && lead == "" {
			lead = s
		}
		n := 0
		for n < min(len(lead), len(s)) && lead[n] == s[n] {
			n++
		}
		lead = lead[:n]
	}
	lead = lead[:strings.LastIndexAny(lead, "/\\ _-.,")+1]
	for i, s := range texts {
		if alike && short[i] != s {
			short[i] = Shorten(ellipsis+strings.TrimPrefix(s, lead), width)
		}
	}
	return short
}

// colours matches the escape sequences that only set colours.
var colours = regexp.MustCompile("\x1b\\[[0-9;:]*m")

// Clean makes one harmless line of s. Line breaks and tabs become spaces, and colours are removed. Other
// control characters, and marks that change the direction of text, are escaped as in Go: \x1b, \u202e.
func Clean(s string) string {
	if clean(s) {
		return s
	}
	var b strings.Builder
	s = colours.ReplaceAllString(s, "")
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1, !harmless(r) && !unicode.IsSpace(r):
			quoted := strconv.QuoteToASCII(s[:n])
			b.WriteString(quoted[1 : len(quoted)-1])
		case harmless(r):
			b.WriteRune(r)
		default:
			b.WriteByte(' ')
		}
		s = s[n:]
	}
	return b.String()
}

func clean(s string) bool {
	for i, r := range s {
		if !harmless(r) || r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)) {
			return false
		}
	}
	return true
}

// harmless reports whether a terminal shows r, or joins its neighbours, and does nothing else.
func harmless(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	return r >= ' ' && r < 0x7f || unicode.IsGraphic(r) || r == nonJoiner || r == joiner
}
