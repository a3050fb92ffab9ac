package results

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// FormatSignificant formats a number with so many significant digits, or with more if it would read as a perfect score: 0.99996 is not 1, and
// 99.9996 % are not 100 %.
func FormatSignificant(f float64, digits int) string {
	text := fmt.Sprintf("%.*g", digits, f)
	for more := digits + 1; roundsToPerfectScore(f, text) && more <= digits+maxExtraDigits; more++ {
		text = fmt.Sprintf("%.*g", more, f)
	}
	return text
}

// maxExtraDigits is how many digits are added to distinguish numbers. Smaller differences are rounding errors.
const maxExtraDigits = 5

// roundsToPerfectScore reports whether a number less than a perfect score was rounded to it.
func roundsToPerfectScore(f float64, text string) bool {
	rounded, err := strconv.ParseFloat(text, 64)
	return err == nil && (rounded == 1 || rounded == 100) && f < rounded
}

// FormatDigits is like [FormatSignificant], but does not pad the exponent: 1e-5 instead of 1e-05.
func FormatDigits(f float64, digits int) string {
	return trimExponentZero(FormatSignificant(f, digits))
}

// FormatNumber formats a number for display with five significant digits. Large numbers below 1e15 are printed in full, without an exponent.
func FormatNumber(f float64) string {
	abs := math.Abs(f)
	switch {
	case !isFinite(f):
		return nonFiniteText(f)
	case abs >= 99999.5 && abs < 1e15:
		return strconv.FormatFloat(f, 'f', 0, 64)
	default:
		return FormatDigits(f, 5)
	}
}

// columnDecimals returns how many decimals the numbers of a column get, so that they align. The largest number gets
// four or five significant digits. The result is -1 if the smallest number would lose its digits, or if numbers
// are too large: then each number is rounded on its own.
func columnDecimals(column []value) int {
	largest, smallest := 0.0, math.Inf(1)
	whole := true
	for _, v := range column {
		if !v.kind.isNumber() {
			continue
		}
		abs := math.Abs(v.float())
		if !isFinite(abs) || abs == 0 {
			continue
		}
		largest, smallest = max(largest, abs), min(smallest, abs)
		whole = whole && abs == math.Trunc(abs)
	}
	switch {
	case largest == 0:
		return 0
	case largest >= 1e15 || largest/smallest > 1e4 || largest < 1e-4:
		return -1
	case whole:
		return 0
	}
	digits := 4
	if largest < 1 {
		digits = 3 // 0.1234, but 1.2345
	}
	places := max(0, digits-int(math.Floor(math.Log10(largest))))
	for more := places; more <= places+maxExtraDigits; more++ {
		if areDistinctAtDecimals(column, more) {
			return more
		}
	}
	return places
}

// areDistinctAtDecimals reports whether the first numbers of a column, which are the best ones, differ if they are written with so many
// decimals, and whether none of the column reads as a perfect score that it is not.
func areDistinctAtDecimals(column []value, places int) bool {
	const first = 10
	seen := map[string]float64{}
	for _, v := range column {
		if !v.kind.isNumber() || !isFinite(v.float()) {
			continue
		}
		f := v.float()
		text := strconv.FormatFloat(f, 'f', places, 64)
		if roundsToPerfectScore(f, text) {
			return false
		}
		if other, has := seen[text]; has && other != f {
			return false
		}
		if len(seen) < first {
			seen[text] = f
		}
	}
	return true
}

func formatFixed(f float64, decimals int) string {
	if decimals < 0 || !isFinite(f) {
		return FormatNumber(f)
	}
	return strconv.FormatFloat(f, 'f', decimals, 64)
}

// formatSeconds formats a human-readable duration: 0.12s, 12.3s, 1m23s, 1h02m, 2d03h.
func formatSeconds(s float64) string {
	d := time.Duration(s * float64(time.Second))
	switch {
	case d == 0:
		return "0s"
	case d < time.Second:
		return strconv.FormatFloat(s, 'f', 2, 64) + "s"
	case d < time.Minute-50*time.Millisecond:
		return strconv.FormatFloat(s, 'f', 1, 64) + "s"
	case d < time.Hour-500*time.Millisecond:
		d = d.Round(time.Second)
		return fmt.Sprintf("%dm%02ds", d/time.Minute, d%time.Minute/time.Second)
	case d < 24*time.Hour-30*time.Second:
		d = d.Round(time.Minute)
		return fmt.Sprintf("%dh%02dm", d/time.Hour, d%time.Hour/time.Minute)
	default:
		d = d.Round(time.Hour)
		return fmt.Sprintf("%dd%02dh", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
	}
}
