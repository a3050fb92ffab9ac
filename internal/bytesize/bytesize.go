// Package bytesize formats and parses sizes such as 20GiB. The text is part of the released flags, sweep files and output.
package bytesize

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// Format prints an amount of memory or of disk, as in "10 GiB".
func Format(n int64) string {
	switch {
	case n >= 1<<30:
		return fmt.Sprintf("%.4g GiB", float64(n)/(1<<30))
	case n >= 1<<20:
		return fmt.Sprintf("%.4g MiB", float64(n)/(1<<20))
	case n >= 1<<10:
		return fmt.Sprintf("%.4g KiB", float64(n)/(1<<10))
	default:
		return fmt.Sprintf("%d bytes", n)
	}
}

var (
	byteSize = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?)\s*([A-Za-z]*)$`)
	// byteUnits are the units of memory, in lower case.
	byteUnits = map[string]float64{
		"": 1, "b": 1,
		"k": 1e3, "kb": 1e3, "m": 1e6, "mb": 1e6, "g": 1e9, "gb": 1e9, "t": 1e12, "tb": 1e12,
		"ki": 1 << 10, "kib": 1 << 10, "mi": 1 << 20, "mib": 1 << 20,
		"gi": 1 << 30, "gib": 1 << 30, "ti": 1 << 40, "tib": 1 << 40,
	}
)

// Parse reads a number of bytes, with or without a unit: 10GiB, 512MB, 4096.
func Parse(text string) (int64, error) {
	if m := byteSize.FindStringSubmatch(strings.TrimSpace(text)); m != nil {
		unit, known := byteUnits[strings.ToLower(m[2])]
		x, err := strconv.ParseFloat(m[1], 64)
		if known && err == nil && x*unit < math.MaxInt64 {
			return int64(x * unit), nil
		}
	}
	return 0, fmt.Errorf("%q is not a size such as 10GiB or 512MB", text)
}
