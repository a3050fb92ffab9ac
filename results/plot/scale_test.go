package plot

import (
	"strings"
	"testing"

	"swath/results/tabular"
)

// Labels of an axis are numbers that are distinguishable, and integers are shown as integers. An axis that covers one
// power of ten has labels beside it.
func TestLogarithmicAxisHasSeveralLabels(t *testing.T) {
	s := newScale(Axis{Log: true})
	s.extendTo(4)
	s.extendTo(60)
	s.chooseTicks(100, func(label string) int { return len(label) + 2 })
	var labels []string
	for _, t := range s.ticks {
		labels = append(labels, t.label)
	}
	if got := strings.Join(labels, " "); got != "5 10 20 50" {
		t.Errorf("the labels are %s", got)
	}
}

func TestLabelsOfAxes(t *testing.T) {
	for want, axis := range map[string]Axis{
		"20240115 20240116":                   {Marks: []float64{20240115, 20240116}, IntegerTicks: true},
		"12345 12346":                         {Marks: []float64{12345, 12346}, IntegerTicks: true},
		"1e6 2e6":                             {Marks: []float64{1e6, 2e6}, IntegerTicks: true},
		"0.3333 0.6667":                       {Marks: []float64{1. / 3, 2. / 3}},
		"20240114 20240116 20240118 20240120": {IntegerTicks: true},
		"1.02e7 1.04e7 1.06e7 1.08e7":         {IntegerTicks: true},
	} {
		s := newScale(axis)
		low, high := 20240113.0, 20240121.0
		if len(axis.Marks) > 0 {
			low, high = axis.Marks[0], axis.Marks[1]
		} else if strings.HasPrefix(want, "1.02") {
			low, high = 1.01e7, 1.09e7
		}
		s.extendTo(low)
		s.extendTo(high)
		s.chooseTicks(40, func(label string) int { return tabular.Width(label) + 2 })
		var labels []string
		for _, tick := range s.ticks {
			labels = append(labels, tick.label)
		}
		if got := strings.Join(labels, " "); got != want {
			t.Errorf("from %v to %v: %s, want %s", low, high, got, want)
		}
	}
}
