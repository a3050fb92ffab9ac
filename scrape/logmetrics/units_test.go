package logmetrics_test

import (
	"strings"
	"testing"

	"swath/scrape/logmetrics"
	"swath/sweeps"
)

func TestRecordedUnits(t *testing.T) {
	for _, c := range []struct {
		output   string
		recorded []float64
		want     string
	}{
		{"cost: 350ms\n", []float64{350}, "ms"},
		{"cost: 1.2s\n", []float64{1.2}, "s"},
		{"cost: 1.2s\n", []float64{1200}, "ms"},
		{"cost: 350ms\ncost: 1.2s\n", []float64{0.35, 1.2}, "s"},
		{"cost: 1.5 GiB\n", []float64{1536}, "MiB"},
		{"cost: 50%\n", []float64{0.5}, "1"},
		{"cost: 3\n", []float64{3}, "1"},
		{"cost: 2s\ncost: 0s\n", []float64{2000, 0}, "ms"},
		{"cost: 0s\n", []float64{0}, ""},
		{"cost: 1.2s\n", []float64{1.2345}, ""}, // the script has reported it
		{"nothing\n", []float64{1}, ""},
	} {
		units, err := logmetrics.RecordedUnits([]sweeps.MetricRule{{Name: "cost"}}, strings.NewReader(c.output), strings.NewReader(""), map[string][]float64{"cost": c.recorded})
		if units["cost"] != c.want || err != nil {
			t.Errorf("%q recorded as %v: got %q, %v; want %q", c.output, c.recorded, units["cost"], err, c.want)
		}
	}
}
