package objective

import (
	"math"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
	"swath/scrape"
)

// A token is a word or a number of a line.
type token struct {
	text       string // a word in lower case, and a number as it is printed
	start, end int
	number     bool
	value      float64 // without the prefix of its unit: 350 ms is 0.35
}

var (
	// rIndex matches the numbers that R prints before its lines, as in [1] 0.105
	rIndex = lazyregexp.New(`^\[\d+\]`)
	// numericSuffix matches digits behind a sign that belong to a word, as in top-1 and acc@5.
	numericSuffix = lazyregexp.New(`^(?:-\d{1,2}(?:[^\d.e]|$)|@\d)`)
)

func isUnit(r rune) bool { return unicode.IsLetter(r) || r == '/' || r == '%' }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// tokenize cuts a line into words and numbers.
func tokenize(s string, into []token) []token {
	out := into[:0]
	for at := len(rIndex().FindString(s)); ; {
		start, end := scrape.NextWord(s, at)
		if start == end {
			return out
		}
		if !isDigit(s[start]) {
			for end < len(s) && (s[end] == '-' || s[end] == '@') && numericSuffix().MatchString(s[end:]) {
				_, end = scrape.NextWord(s, end)
			}
			t := token{text: strings.ToLower(s[start:end]), start: start, end: end}
			switch t.text {
			case "nan", "inf", "infinity":
				t.number = start > 0 && strings.IndexByte(" =:[(-", s[start-1]) >= 0
				t.value = math.NaN()
			}
			out = append(out, t)
			at = end
			continue
		}
		for (start > at+1 || start == 1) && strings.IndexByte("-+.", s[start-1]) >= 0 { // 3-5 has no sign
			start--
		}
		value, length := scrape.ReadInBaseUnit(s[start:])
		rest := s[start+max(length, 1):]
		end = len(s) - len(strings.TrimLeftFunc(rest, isUnit))
		if !strings.HasPrefix(rest, "%|") && !strings.HasPrefix(rest, "% ━") { // of a bar
			out = append(out, token{text: s[start:end], start: start, end: end, number: true, value: value})
		}
		at = end
	}
}

// isAssigned reports whether a colon or an equals sign ties a number to the name before it.
func isAssigned(line string, number token) bool {
	before := strings.TrimRight(line[:number.start], " ")
	return strings.HasSuffix(before, ":") || strings.HasSuffix(before, "=")
}

// isErrorBar reports whether the number that follows a token is the token's uncertainty: 0.9 ± 0.1.
func isErrorBar(line string, after token) bool {
	rest := strings.TrimLeft(line[after.end:], " (")
	return strings.HasPrefix(rest, "±") || strings.HasPrefix(rest, "+/-") || strings.HasPrefix(rest, "+-")
}

// areInDifferentCells reports whether two places of a line are in different cells.
func areInDifferentCells(line string, from, to int) bool {
	between := line[from:max(from, to)]
	return strings.ContainsAny(between, "|\t│┃") || strings.Contains(between, "  ")
}
