package results

import (
	"math"
	"slices"
	"testing"
)

func TestWideIntervalDoesNotRoundOtherMeans(t *testing.T) {
	for _, c := range []struct {
		around []float64
		want   []string
	}{
		{[]float64{0.01, 0.02, 1.3}, []string{"0.74 ± 0.01", "0.71 ± 0.02", "0.50 ± 1.30"}},
		{[]float64{math.NaN(), math.NaN(), 1.3}, []string{"0.74", "0.71", "0.50 ± 1.30"}},
		{[]float64{1.1, 1.2, 1.3}, []string{"0.74 ± 1.10", "0.71 ± 1.20", "0.50 ± 1.30"}},
	} {
		if got := FormatMeans([]float64{0.74, 0.71, 0.5}, c.around); !slices.Equal(got, c.want) {
			t.Errorf("with the intervals %v: got %q, want %q", c.around, got, c.want)
		}
	}
}

func TestOneWideIntervalKeepsTheDigitsOfTheOthers(t *testing.T) {
	got := FormatMeans([]float64{0.9612, 0.9234, 0.79}, []float64{0.002, 0.003, 0.73})
	if want := []string{"0.961 ± 0.002", "0.923 ± 0.003", "0.790 ± 0.730"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
