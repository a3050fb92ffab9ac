package scrape

import (
	"math"
	"regexp"
	"strings"

	"swath/trainer/protocol"
)

// numberStatus is the result of trying to read a number from a line.
type numberStatus int

const (
	noNumber        numberStatus = iota // something else stands there
	validNumber                         // the number was read
	ambiguousNumber                     // digits that have more than one meaning
)

// decimalMark is the decimal separator that a program prints: '.' or ','. It is 0 until a number of
// the program has shown it.
type decimalMark byte

// readValue reads the value that s begins with, in the forms that humans and programs write. The
// number may be wrapped as tensor(0.31) or np.float64(0.31), be quoted, or have a unit. It is
// read whole or not at all. end is the offset in s after the value.
func readValue(s string, m *decimalMark) (v float64, end int, r numberStatus) {
	rest := trimNumberWrapper(s)
	v, n, r := readNumber(rest, m)
	if r != validNumber {
		return 0, 0, r
	}
	end = len(s) - len(rest) + n
	rest = rest[n:]
	if part, n, is := readFraction(rest, v); is {
		return part, end + n, validNumber
	}
	if seconds, n, is := readDuration(v, rest); is {
		return seconds, end + n, validNumber
	}
	if strings.HasPrefix(rest, "=") {
		return 0, 0, noNumber // a key: 50=68.60%
	}
	if !endsNumber(rest) && !(strings.HasPrefix(rest, "/") && anotherNumber.MatchString(rest) && strings.Contains(s[:end], ".")) {
		return 0, 0, ambiguousNumber
	}
	return v, end, validNumber
}

// anotherNumber matches the others of several numbers, as in 0.33/0.21, or the highest possible one, as in 0.91/1.
var anotherNumber = regexp.MustCompile(`^(?:/[-+]?\d+(?:\.\d+)?)+(?:[^\d./]|$)`)

// durationTail matches the rest of a time behind its first number: 0m1.250s, or 0 hours 1 minutes 12 seconds (72.132 seconds).
var durationTail = regexp.MustCompile(`^(?: hours? +(\d+))?(?:m| minutes?) *(\d+(?:\.\d+)?)(?:s| seconds?)\b(?: \((\d+\.\d+) s)?`)

// readDuration reads the rest of a time that begins with v hours or minutes.
func readDuration(v float64, rest string) (seconds float64, length int, ok bool) {
	if !strings.HasPrefix(rest, "m") && !strings.HasPrefix(rest, " hour") && !strings.HasPrefix(rest, " min") {
		return 0, 0, false
	}
	m := durationTail.FindStringSubmatch(rest)
	if m == nil || (rest[0] == 'm' && !strings.Contains(m[2], ".")) { // 1m30s
		return 0, 0, false
	}
	number := func(text string) float64 { length, _ := protocol.ParseNumber(text); return length }
	minutesAfterHours, totalSeconds := m[1], m[3]
	if totalSeconds != "" {
		return number(totalSeconds), len(m[0]), true
	}
	if minutesAfterHours != "" {
		v = 60*v + number(minutesAfterHours)
	}
	return 60*v + number(m[2]), len(m[0]), true
}

// denominator matches the rest of a fraction such as 9914/10000 or 9914 / 10000.
var denominator = regexp.MustCompile(`^(?: / |/)(\d+)`)

// readFraction reads the denominator of a fraction. part is the numerator.
func readFraction(rest string, part float64) (v float64, length int, ok bool) {
	hasSlash := strings.HasPrefix(rest, "/") || strings.HasPrefix(rest, " / ")
	if !hasSlash || part < 0 || part != math.Trunc(part) {
		return 0, 0, false
	}
	m := denominator.FindStringSubmatch(rest)
	if m == nil || strings.HasPrefix(rest[len(m[0]):], "/") || !endsNumber(rest[len(m[0]):]) {
		return 0, 0, false
	}
	total, _ := protocol.ParseNumber(m[1])
	return part / total, len(m[0]), total >= part && total > 0
}

// numberWrapper matches what programs and Python's libraries print before a number: quotes, and calls such as tensor(0.31) and
// np.float64(0.31).
var numberWrapper = regexp.MustCompile("^(?:(?:[\\w.]*\\.)?(?:[Tt]ensor|(?:Device)?[Aa]rray|b?float|u?int|Decimal)[0-9_]*\\(|<tf\\.[^>]*numpy=)?['\"`* $€£]*")

// trimNumberWrapper returns s without the quote, bracket or call before its number.
func trimNumberWrapper(s string) string {
	if s == "" || isDigit(s[0]) {
		return s
	}
	return unwrapList(s[len(numberWrapper.FindString(s)):])
}

// unwrapList returns s without the bracket of the list that it begins with, if the list has a single
// element.
func unwrapList(s string) string {
	inner := strings.TrimLeft(s, "[ ")
	i := strings.IndexAny(inner, ",]")
	if i < 0 || inner[i] == ',' || strings.Contains(strings.TrimSpace(inner[:i]), " ") {
		return s
	}
	return inner
}

// numeral matches a number in all the ways in which programs write it: its sign, a word such as nan, or else its digits with
// their separators, the word with which old Windows runtimes end 1.#INF, and its exponent.
var numeral = regexp.MustCompile(`^([-+−–﹣－]?)(?:([A-Za-z]+)|(\d+(?:[.,'’٫\x{a0}\x{2009}\x{202f}]\d+)+|\d+\.?|\.\d+(?:[.,]\d+)*)(?:#([A-Z]+)\d*)?([eE][-+−–﹣－]?\d+|[dD][-+−–﹣－]\d+)?)`)

// readNumber reads the number that s begins with. n is its length in bytes.
func readNumber(s string, m *decimalMark) (v float64, n int, r numberStatus) {
	if v, n, is := readPlainNumber(s, m); is {
		return v, n, validNumber
	}
	found := numeral.FindStringSubmatch(s)
	if found == nil {
		return 0, 0, noNumber
	}
	sign := found[1]
	word := found[2]
	special := found[4]
	exponent := found[5]
	if strings.HasPrefix(special, "INF") {
		word = "inf"
	} else if special != "" {
		word = "nan" // 1.#IND, 1.#QNAN
	}
	v, is := protocol.ParseNumber(word) // NaN or an infinity
	if word == "" {
		digits, r := normalizeDigits(found[3], m)
		if r != validNumber {
			return 0, 0, r
		}
		if exponent != "" {
			digits += "e" + asciiMinus.Replace(exponent[1:])
		}
		v, is = protocol.ParseNumber(digits)
	}
	if !is {
		return 0, 0, noNumber
	}
	if asciiMinus.Replace(sign) == "-" {
		v = -v
	}
	return v, len(found[0]), validNumber
}

// isNonFinite reports whether a word is NaN or an infinity. Such a word stands where a number would.
func isNonFinite(word string) bool {
	word = strings.TrimPrefix(word, "-")
	return strings.EqualFold(word, "nan") || strings.EqualFold(word, "inf") || strings.EqualFold(word, "infinity")
}

// asciiMinus replaces the characters that typesetting puts in place of a minus.
var asciiMinus = strings.NewReplacer("−", "-", "–", "-", "﹣", "-", "－", "-")

// readPlainNumber is the fast path for the usual case: a number as most languages print it, and behind it a character that cannot
// belong to the number.
func readPlainNumber(s string, m *decimalMark) (v float64, length int, ok bool) {
	v, length = protocol.ScanNumber(s)
	hasSuffix := length < len(s) && strings.IndexByte(" )]};|%\"\t,", s[length]) < 0
	continuesAfterComma := length+1 < len(s) && s[length] == ',' && isDigit(s[length+1])
	if hasSuffix || continuesAfterComma {
		return 0, 0, false
	}
	if point := strings.IndexByte(s[:length], '.'); point >= 0 && point+1 < length { // 5. does not show the decimal separator
		if *m == ',' {
			return 0, 0, false
		}
		*m = '.'
	}
	return v, length, length > 0
}

var (
	// thousandsGroups matches digits in groups of thousands, and separator what stands between them.
	thousandsGroups = regexp.MustCompile(`^[1-9]\d{0,2}(?:(?:\.\d{3})*|(?:,\d{3})*|(?:['’\x{a0}\x{2009}\x{202f}]\d{3})*)$`)
	separator       = regexp.MustCompile(`\D`)
)

// normalizeDigits returns digits with separators in the syntax of strconv. It stores the decimal separator in m.
func normalizeDigits(s string, m *decimalMark) (digits string, r numberStatus) {
	marks := separator.FindAllStringIndex(s, -1)
	if len(marks) == 0 || strings.HasSuffix(s, ".") {
		return s, validNumber
	}
	last := marks[len(marks)-1][0]
	head := s[:last]
	mark := decimalMark(s[last])
	single := len(marks) == 1
	mayBeDecimalMark := (mark == '.' || mark == ',') && (*m == 0 || *m == mark)
	fraction := mayBeDecimalMark && (single || (thousandsGroups.MatchString(head) && strings.IndexByte(head, s[last]) < 0))
	thousands := thousandsGroups.MatchString(s) && *m != mark && (single || mark != '.' || *m == ',') // 1.234.567 may be a version
	switch {
	case fraction && (!thousands || mark == '.'):
		*m = mark
		return separator.ReplaceAllString(head, "") + "." + s[last+1:], validNumber
	case thousands && !fraction:
		return separator.ReplaceAllString(s, ""), validNumber
	}
	return "", ambiguousNumber // 1,234 may be 1.234 or 1234
}

// endsNumber reports whether a number may end where rest begins. It may end at a unit of
// letters, at punctuation or at the end of the line, but not inside a word, a version, a time or
// a date.
func endsNumber(rest string) bool {
	percent := strings.HasPrefix(rest, "%")
	rest = strings.TrimLeftFunc(rest, func(r rune) bool {
		return (r < 0x80 && isLetter(byte(r))) || r == '%' || r == 'µ' || r == 'μ'
	})
	if rest == "" || (percent && rest[0] == '/') { // 12.5%/80.1%
		return true
	}
	if isDigit(rest[0]) || rest[0] == '_' {
		return false
	}
	joins := rest[0] == '.' || rest[0] == ':' || rest[0] == '-' || rest[0] == '/' || rest[0] == ','
	return !joins || len(rest) < 2 || !isDigit(rest[1])
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
