package search

import (
	_ "embed"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps/search"
)

// vitTable has the results of the training runs that vit.yaml describes: a row each, with its parameters, its loss and its
// state.
//
//go:embed vit.csv
var vitTable string

// recordedViTProblem is a Vision Transformer on CIFAR-10. Between the recorded training runs the loss is interpolated.
func recordedViTProblem() *Problem {
	t := parseResultGrid(vitTable)
	return &Problem{
		Name: "vit",
		Space: search.Space{
			logRange("learning_rate", t.axisMin(0), t.axisMax(0)), logRange("weight_decay", t.axisMin(1), t.axisMax(1)),
			intRange("patch_size", 0, 2), intRange("heads", 0, 1),
		},
		Loss: func(p search.Point) float64 {
			return t.interpolate([]float64{t.logPosition(0, p[0]), t.logPosition(1, p[1]), p[2], p[3]}, 0, 0)
		},
	}
}

// resultGrid is a grid of recorded results.
type resultGrid struct {
	axes  [][]float64 // the values of each parameter, ascending
	value []float64   // the result at each point of the grid, the last parameter fastest; NaN where the training diverged
}

func parseResultGrid(csv string) *resultGrid {
	t := &resultGrid{}
	var rows [][]float64
	for _, line := range strings.Split(strings.TrimSpace(csv), "\n")[1:] {
		fields := strings.Split(line, ",")
		last := len(fields) - 1
		row := make([]float64, last)
		for i, field := range fields[:last] {
			v, err := strconv.ParseFloat(field, 64)
			diverged := i == last-1 && fields[last] != "finished"
			if err != nil || diverged {
				v = math.NaN()
			}
			row[i] = v
		}
		rows = append(rows, row)
	}
	t.axes = make([][]float64, len(rows[0])-1)
	for d := range t.axes {
		for _, row := range rows {
			t.axes[d] = append(t.axes[d], row[d])
		}
		slices.Sort(t.axes[d])
		t.axes[d] = slices.Compact(t.axes[d])
	}
	t.value = make([]float64, len(rows))
	for _, row := range rows {
		t.value[t.flatIndex(row)] = row[len(t.axes)]
	}
	return t
}

func (t *resultGrid) flatIndex(row []float64) (i int) {
	for d, axis := range t.axes {
		i = i*len(axis) + slices.Index(axis, row[d])
	}
	return i
}

func (t *resultGrid) axisMin(d int) float64 { return t.axes[d][0] }
func (t *resultGrid) axisMax(d int) float64 { return t.axes[d][len(t.axes[d])-1] }

// logPosition returns the position of a value on a logarithmic axis: the index in the axis, with a fraction between two values.
func (t *resultGrid) logPosition(d int, v float64) float64 {
	axis := t.axes[d]
	upper := min(max(1, slices.IndexFunc(axis, func(w float64) bool { return w >= v })), len(axis)-1)
	fraction := math.Log(v/axis[upper-1]) / math.Log(axis[upper]/axis[upper-1])
	return min(max(float64(upper-1)+fraction, 0), float64(len(axis)-1))
}

// interpolate interpolates linearly at a position. index is the part of the table's index that the dimensions before d make up.
func (t *resultGrid) interpolate(at []float64, d, index int) float64 {
	if d == len(at) {
		return t.value[index]
	}
	low := int(at[d])
	share := at[d] - float64(low)
	index = index*len(t.axes[d]) + low
	value := t.interpolate(at, d+1, index)
	if share > 0 {
		value = (1-share)*value + share*t.interpolate(at, d+1, index+1)
	}
	return value
}
