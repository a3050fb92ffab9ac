package spec

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// This file reads scalars without quotes as PyYAML does, which reads the sweep files of W&B: yes, no, on and off are
// booleans, 017 is 15, 08 is text, 1:30 is 90. W&B's service differs from PyYAML in one point, and so does swath:
// 1e-5 without a point is a number. A number that is infinite or has more than 64 bits cannot be a parameter. It
// becomes the text that Python prints.

var (
	plainNull = lazyregexp.New(`^(?:~|null|Null|NULL|)$`)
	plainBool = lazyregexp.New(`^(?:(yes|Yes|YES|true|True|TRUE|on|On|ON)|no|No|NO|false|False|FALSE|off|Off|OFF)$`)
	plainInt  = lazyregexp.New(`^[-+]?(?:0b[01_]+|0[0-7_]+|0|[1-9][0-9_]*|0x[0-9a-fA-F_]+)$`)
	// plainBase60 is a number in base 60.
	plainBase60 = lazyregexp.New(`^[-+]?(?:[1-9][0-9_]*(?::[0-5]?[0-9])+|[0-9][0-9_]*(?::[0-5]?[0-9])+\.[0-9_]*)$`)
	plainFloat  = lazyregexp.New(`^[-+]?(?:[0-9][0-9_]*\.[0-9_]*|\.[0-9][0-9_]*)(?:[eE][-+]?[0-9]+)?$`)
	// plainExponent is a number to W&B's service, and text to PyYAML.
	plainExponent  = lazyregexp.New(`^[-+]?(?:0|[1-9][0-9_]*)[eE]([-+]?)[0-9]+$`)
	plainNonFinite = lazyregexp.New(`^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$`)
)

// commitLength is the length of the shortest hash that git prints. So 1234e56 is taken for a commit, and 1e5 for a
// number.
const commitLength = 7

// parsePlainScalar returns the value of a scalar without quotes.
func parsePlainScalar(text string) (any, error) {
	digits := strings.ReplaceAll(text, "_", "")
	switch {
	case plainNull().MatchString(text):
		return nil, nil
	case plainBool().MatchString(text):
		trueWord := plainBool().FindStringSubmatch(text)[1]
		return trueWord != "", nil
	case plainInt().MatchString(text):
		return parsePlainInteger(text, digits)
	case plainBase60().MatchString(text):
		return parseBase60(text, digits)
	case plainNonFinite().MatchString(text):
		return strings.ToLower(strings.TrimPrefix(strings.Replace(text, ".", "", 1), "+")), nil
	case plainFloat().MatchString(text): // parsed below
	case plainExponent().MatchString(text):
		if sign := plainExponent().FindStringSubmatch(text)[1]; sign == "" && len(text) >= commitLength {
			return text, nil
		}
	default:
		return text, nil
	}
	f, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return nil, fmt.Errorf("%s is not a finite number; hint: quote it if it is meant as a string", text)
	}
	return f, nil
}

// parsePlainInteger reads an integer: binary after 0b, hexadecimal after 0x, octal after another 0.
func parsePlainInteger(text, digits string) (any, error) {
	n, err := strconv.ParseInt(digits, 0, 64)
	if err == nil {
		return n, nil
	}
	if large, ok := new(big.Int).SetString(digits, 0); ok {
		return large.String(), nil
	}
	return text, nil // 0_ or 0x_: no digit is left
}

// parseBase60 reads 1:30 as 90.
func parseBase60(text, digits string) (any, error) {
	whole, fraction, hasFraction := strings.Cut(strings.TrimLeft(digits, "+-"), ".")
	n := int64(0)
	for part := range strings.SplitSeq(whole, ":") {
		k, err := strconv.ParseInt(part, 10, 64)
		if err != nil || n > (math.MaxInt64-k)/60 {
			return nil, fmt.Errorf("%s is out of the range of 64-bit integers; hint: quote it if it is meant as a string", text)
		}
		n = n*60 + k
	}
	if text[0] == '-' {
		n = -n
	}
	if !hasFraction {
		return n, nil
	}
	f, err := strconv.ParseFloat("0."+fraction+"0", 64)
	return float64(n) + math.Copysign(f, float64(n)), err
}
