package figures_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/results"
	"swath/results/analysis"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
)

func flatCurves(trials []*results.Row) (map[int64][]plot.Point, error) {
	points := map[int64][]plot.Point{}
	for _, r := range trials {
		points[r.Index] = []plot.Point{{X: 1, Y: r.Metrics["loss"]}, {X: 2, Y: r.Metrics["loss"]}}
	}
	return points, nil
}

// A report draws many figures from one Data. No figure may change what the next one shows, even if it has no room for all parameters.
func TestFiguresAreIndependent(t *testing.T) {
	names := strings.Fields("a b c d e f g h")
	file := "parameters:\n"
	for _, name := range names {
		file += "  " + name + ": {values: [0, 1]}\n"
	}
	fresh := func() figures.Data {
		d := data(t, file, func(p sweeps.Params) (loss float64) {
			for i, name := range names {
				loss -= float64(p[name].(int64) << i)
			}
			return loss
		})
		d.Conclusion = analysis.Conclude(d.File, d.Rows)
		return d
	}
	curves := func(d figures.Data) figures.Figure {
		f, err := d.Curves(nil, flatCurves)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	shared := fresh().WithCache()
	for range 2 {
		for i, draw := range []func(figures.Data) figures.Figure{
			figures.Data.ParallelCoordinates, curves, figures.Data.Importance,
			func(d figures.Data) figures.Figure { return d.Scatter("a", "b") },
			func(d figures.Data) figures.Figure { return d.HeatMap("a", "b") },
			func(d figures.Data) figures.Figure { d.Rows = d.Rows[:100]; return d.Scatter("a", "b") },
		} {
			if want, got := fmt.Sprint(draw(fresh())), fmt.Sprint(draw(shared)); got != want {
				t.Errorf("figure %d depends on the figures before it", i)
			}
		}
	}
	if diff := cmp.Diff(names, shared.Conclusion.VaryingParams); diff != "" {
		t.Errorf("the parameters of the summary (-want +got):\n%s", diff)
	}
}

func TestSampledCurves(t *testing.T) {
	d := data(t, grid, lossOf) // 9 trials for each opt
	for most, want := range map[int]int{4: 8, 9: 18, 0: 18} {
		d.MaxTrialsPerCurve = most
		read := 0
		f, err := d.Curves([]string{"opt"}, func(trials []*results.Row) (map[int64][]plot.Point, error) {
			read += len(trials)
			return flatCurves(trials)
		})
		if err != nil {
			t.Fatal(err)
		}
		if read != want || strings.Contains(f.Caption, "random sample of at most 4 trials") != (most == 4) {
			t.Errorf("limit %d: read %d trials, want %d; caption %q", most, read, want, f.Caption)
		}
	}
}
