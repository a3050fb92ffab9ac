package columns

import (
	"math"
	"math/bits"
)

// powersOfFive are the powers of five that 64 bits hold.
var powersOfFive = func() (p [28]uint64) {
	p[0] = 1
	for i := range len(p) - 1 {
		p[i+1] = 5 * p[i]
	}
	return p
}()

// parseDecimal parses the number at the beginning of p, and returns its length too. It equals strconv.ParseFloat for the
// usual form of floats: with a point, without an exponent, and with digits that fit in 64 bits. For anything else the
// length is 0.
func parseDecimal(p []byte) (f float64, n int) {
	digits := uint64(0)
	point := -1
	negative := len(p) > 0 && p[0] == '-'
	if negative {
		n = 1
	}
	for ; n < len(p); n++ {
		if d := uint64(p[n]) - '0'; d < 10 && digits < math.MaxUint64/10 {
			digits = 10*digits + d
		} else if p[n] == '.' && point < 0 {
			point = n
		} else {
			break
		}
	}
	places := n - 1 - point
	hasSuffix := n < len(p) && p[n] != ',' && p[n] != '}'
	if point < 0 || digits == 0 || places >= len(powersOfFive) || hasSuffix {
		return 0, 0
	}
	// The number is digits / 5^places / 2^places. The quotient has at least 63 bits. Its last bit is set if there is
	// a remainder. That is enough to round it correctly.
	above, below := bits.LeadingZeros64(digits), bits.LeadingZeros64(powersOfFive[places])
	digits <<= above
	quotient, rest := bits.Div64(digits>>1, digits<<63, powersOfFive[places]<<below)
	if rest != 0 {
		quotient |= 1
	}
	f = math.Ldexp(float64(quotient), below-above-places-63)
	if negative {
		f = -f
	}
	return f, n
}
