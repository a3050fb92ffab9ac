package results

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestShortFloat(t *testing.T) {
	for f, want := range map[float64]string{
		0: "0", 1: "1", 0.5: "0.5", 0.1234567: "0.12346", 1234.5678: "1234.6", 12345.678: "12346",
		99999.4: "99999", 99999.6: "100000", 123456.7: "123457", 1e14: "100000000000000", 1e15: "1e+15",
		0.999996: "0.999996", 0.99999999999: "1", 99.99996: "99.99996", 0.99994: "0.99994",
		0.0001: "0.0001", 0.00001: "1e-5", 1.23456789e-7: "1.2346e-7", -0.25: "-0.25", 1e-300: "1e-300",
		math.Inf(1): "Infinity", math.Inf(-1): "-Infinity",
	} {
		if got := FormatNumber(f); got != want {
			t.Errorf("FormatNumber(%v) = %s, want %s", f, got, want)
		}
	}
	if got := FormatNumber(math.NaN()); got != "NaN" {
		t.Errorf("NaN prints as %s", got)
	}
}

func TestDecimals(t *testing.T) {
	for _, c := range []struct {
		column []float64
		want   int
	}{
		{[]float64{0.5, 0.123456}, 4},
		{[]float64{1.5, 0.9, math.NaN()}, 4},
		{[]float64{31.25, 2}, 3},
		{[]float64{-1234.5}, 1},
		{[]float64{20000.5, 30000}, 0},
		{[]float64{1, 2, math.Inf(1)}, 0},
		{[]float64{0.5, 0.99996}, 5},
		{[]float64{0.5, 0.99999999999}, 4},
		{[]float64{0.741021, 0.741023, 0.5}, 6},
		{[]float64{0.1, 0.1 + 1e-16}, 4},
		{[]float64{0.05}, 5},
		{[]float64{1, 0.00001}, -1},
		{[]float64{1e-6}, -1},
		{[]float64{1e20}, -1},
		{nil, 0},
	} {
		var values []value
		for _, f := range c.column {
			values = append(values, floatValue(f))
		}
		if got := columnDecimals(values); got != c.want {
			t.Errorf("decimals(%v) = %d, want %d", c.column, got, c.want)
		}
	}
}

func TestFormatSeconds(t *testing.T) {
	for s, want := range map[float64]string{
		0: "0s", 0.12: "0.12s", 12.34: "12.3s", 59.94: "59.9s", 59.97: "1m00s", 83.4: "1m23s",
		3599.6: "1h00m", 3723: "1h02m", 86399: "1d00h", 97200: "1d03h",
	} {
		if got := formatSeconds(s); got != want {
			t.Errorf("formatSeconds(%v) = %s, want %s", s, got, want)
		}
	}
}

func TestSuggest(t *testing.T) {
	names := []string{"learning_rate", "test_accuracy", "test_loss", "heads", "lr"}
	for name, want := range map[string]string{
		"learing_rate": "learning_rate", "laerning_rate": "learning_rate", "Heads": "heads", "head": "heads",
		"accuracy": "test_accuracy", "rl": "lr", "zebra": "", "test_los": "test_loss",
	} {
		if got := closestName(name, names); got != want {
			t.Errorf("suggest(%q) = %q, want %q", name, got, want)
		}
	}
}

// Files have the fewest digits that read as the number again, whichever way they are printed.
func TestFormatExactFloat(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 200_000 {
		f := math.Pow(10, float64(r.IntN(22)-6)) * r.Float64()
		if i%2 == 0 {
			scale := math.Pow(10, float64(r.IntN(9)))
			f = math.Round(f*scale) / scale
		}
		if i%3 == 0 {
			f = -f
		}
		if math.Abs(f) < 1e-6 {
			continue
		}
		if got, want := formatExactFloat(f), strconv.FormatFloat(f, 'f', -1, 64); got != want {
			t.Fatalf("%v prints as %s, want %s", f, got, want)
		}
	}
}
