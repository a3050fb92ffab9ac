package scrape

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/trainer/protocol"
)

// Programs that measure choose the unit of each number automatically: 353 nsec, and then 1.2 usec. So the values of a
// series have the unit of its first value, if their units differ only by a prefix.

// unitPrefixes has the factors of units' prefixes, in billionths.
var unitPrefixes = map[rune]float64{'n': 1, 'u': 1e3, 'µ': 1e3, 'μ': 1e3, 'm': 1e6, 'k': 1e12, 'K': 1e12, 'M': 1e15, 'G': 1e18, 'T': 1e21}

// readUnit returns the number that a text begins with, and the unit behind it, such as ms in 12ms, 12 ms and 12 [ms]. The
// unit may be another word. Times such as 353 nsec per loop are returned in seconds.
func readUnit(number float64, text string, end int) (float64, string) {
	if end > 0 && text[end-1] == 's' { // 0m1.250s
		return number, "s"
	}
	rest := text[end:]
	word := strings.TrimLeft(rest, " [")
	length := 0
	for length < len(word) && (isLetter(word[length]) || word[length] == '%' || word[length] == '/' || word[length] >= 0x80) {
		length++
	}
	unit := word[:length]
	if length == 1 && len(word) == len(rest) && strings.IndexByte("kKMGT", unit[0]) >= 0 { // 10.5k
		return number * unitPrefixes[rune(unit[0])] / 1e9, ""
	}
	return number, unit
}

// NoUnit stands for no unit where an empty text has another meaning.
const NoUnit = "1"

// baseUnit matches units without their prefix. The word behind a number may be any other one.
var baseUnit = regexp.MustCompile(`^(?:s|sec|[Bb]|bits?|[Bb]ytes?|[bB]ps|[Hh]z|(?i:flops?)|[JW]|\w*/\w+)$`)

// ScalableUnit returns the unit of the values if it is one that programs print with several prefixes, or %. It is [NoUnit] otherwise, and
// empty if there are no values.
func (s Source) ScalableUnit() string {
	_, base := splitUnitPrefix(s.Unit)
	switch {
	case s.Values == 0:
		return ""
	case s.Unit == "%" || baseUnit.MatchString(base):
		return s.Unit
	}
	return NoUnit
}

// RecordedUnit returns the unit that turns the printed values of the source into recorded ones: [Source.ScalableUnit], or that unit with another
// prefix. It is empty if the values are not from the source, or if they are the same in every unit.
func (s Source) RecordedUnit(printed, recorded []float64) string {
	unit := s.ScalableUnit()
	_, base := splitUnitPrefix(unit)
	candidates := []string{unit, cmp.Or(base, NoUnit), "%", "min", "h"}
	if base != "" {
		for prefix := range strings.FieldsSeq("n u m k M G T Ki Mi Gi Ti") {
			candidates = append(candidates, prefix+base)
		}
	}
	for _, number := range slices.Backward(printed) {
		if number == 0 || math.IsNaN(number) || math.IsInf(number, 0) {
			continue
		}
		for _, value := range slices.Backward(recorded) {
			for _, candidate := range candidates {
				if math.Abs(value/convertUnit(number, unit, candidate)-1) < 1e-12 {
					return candidate
				}
			}
		}
		break
	}
	return ""
}

// convertUnit converts a number from one unit to another. It returns the same number if the units differ by more than a
// prefix.
func convertUnit(number float64, from, to string) float64 {
	if from == to {
		return number
	}
	a, fromBase := splitUnitPrefix(from)
	b, toBase := splitUnitPrefix(to)
	if fromBase != toBase || a == b { // multiplying by 1 could change the last digit
		return number
	}
	return number * a / b
}

// ReadInBaseUnit reads the number that a text begins with. The number is without the prefix of its unit: 350 ms is 0.35. end is where the digits end,
// or the prefix if it stands alone, as in 10.5k.
func ReadInBaseUnit(text string) (number float64, end int) {
	mark := decimalMark('.')
	number, end, r := readNumber(text, &mark)
	if r != validNumber { // a version or a date
		number, end = protocol.ScanNumber(text)
	}
	number, unit := readUnit(number, text, end)
	if scale, base := splitUnitPrefix(unit); len(base) < len(unit) && (base == "" || baseUnit.MatchString(base)) && unit != "%" {
		number *= scale / 1e9
		if base == "" {
			end += len(text[end:]) - len(strings.TrimLeft(text[end:], " [")) + len(unit)
		}
	}
	return number, end
}

// HasValue reports whether a line has a value, in any form in which numbers are read. The value is given in a unit, which may be empty.
func HasValue(line string, value float64, unit string) bool {
	// A dash before a number may be its sign or a separator.
	equals := func(number float64) bool { return math.Abs(number-math.Abs(value)) <= 1e-12*number }
	for i := range len(line) {
		isInside := i > 0 && (isDigit(line[i-1]) || line[i-1] == '.')
		if isInside || (!isDigit(line[i]) && line[i] != '.') {
			continue
		}
		text := withoutSpacedThousands(line[i:])
		if number, n := protocol.ScanNumber(text); n > 0 && equals(number) {
			return true
		}
		for _, mark := range []decimalMark{'.', ','} {
			number, end, r := readValue(text, &mark)
			if r != validNumber {
				continue
			}
			scaled, printedUnit := readUnit(number, text, end)
			if equals(number) || equals(scaled) || equals(convertUnit(scaled, printedUnit, cmp.Or(unit, printedUnit))) {
				return true
			}
		}
	}
	return false
}

// isTimeUnit reports whether a word is a unit of time.
func isTimeUnit(word string) bool {
	_, base := splitUnitPrefix(word)
	return base == "s" || base == "sec"
}

// timeUnitIn returns the unit of time in brackets that a heading ends with, as in Name (time in us).
func timeUnitIn(heading string) string {
	if unit := heading[strings.LastIndexAny(heading, " (")+1:]; strings.HasSuffix(unit, ")") && isTimeUnit(unit[:len(unit)-1]) {
		return unit[:len(unit)-1]
	}
	return ""
}

// splitUnitPrefix splits a unit into its prefix, as a factor in billionths, and the unit without it.
func splitUnitPrefix(unit string) (billionths float64, base string) {
	const one = 1e9
	switch unit {
	case NoUnit:
		return one, ""
	case "%":
		return one / 100, ""
	case "m", "min":
		return one * 60, "s"
	case "h":
		return one * 3600, "s"
	}
	first, size := utf8.DecodeRuneInString(unit)
	billionths, base = unitPrefixes[first], unit[size:]
	if billionths == 0 || (billionths < one && base == "") {
		return one, unit
	}
	if binary, is := strings.CutPrefix(base, "i"); is { // KiB
		base = binary
		for thousands := billionths; thousands > one; thousands /= 1000 {
			billionths *= 1.024
		}
	}
	return billionths, base
}
