package columns

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"swath/sweeps"
)

// A number is the one that strconv reads, to the last bit.
func TestParseDecimal(t *testing.T) {
	read := func(token string) (ok bool) {
		got, n := parseDecimal([]byte(token))
		ok = n == len(token)
		if want, err := strconv.ParseFloat(token, 64); ok && (err != nil || got != want) {
			t.Errorf("%s is %v, want %v, error %v", token, got, want, err)
		}
		return ok
	}
	for _, token := range []string{
		"0.1", "-0.1", "1.0", "0.5", "0.000001", "9007199254740993.0", "9007199254740992.5", "9007199254740993.5", "0.30000000000000004",
		"1.7976931348623157", "18446744073709551.61", "0.00000000000000000000000001",
	} {
		if !read(token) {
			t.Errorf("%s is left to strconv", token)
		}
	}
	for _, token := range []string{"0.0", "-0.0", "1e-7", "1.5e300", "123456789012345678901234.5", "1", "1.2.3", "-", "."} {
		if read(token) {
			t.Errorf("%s is not left to strconv", token)
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 100_000 {
		f := math.Exp(30 * (r.Float64() - 0.4))
		if r.IntN(2) == 0 { // halfway between two floats, and next to that
			read(strconv.FormatFloat(f, 'f', 1+r.IntN(12), 64) + "5")
		}
		read(string(sweeps.AppendJSON(nil, f)))
	}
}
