package coordinator

import (
	"math"
	"slices"
	"testing"

	"swath/sweeps"
)

func TestThinKeepsWhatIsSeen(t *testing.T) {
	var points []sweeps.Point
	for i := range 100_000 {
		points = append(points, sweeps.Point{Metric: "loss", Step: int64(i), Value: math.Sin(float64(i) / 9000)})
	}
	points[31_415].Value = 7 // a spike of one step
	points[60_000].Value = math.NaN()
	points = append(points, sweeps.Point{Metric: "short", Step: 1, Value: 2}, sweeps.Point{Metric: "short", Step: 2, Value: 3})
	got := Downsample(slices.Values(points), 400)
	if len(got) < 202 || len(got) > 402 {
		t.Errorf("%d points are left of %d, want 200 to 400 and the short series", len(got), len(points))
	}
	spike, last := false, int64(-1)
	for _, p := range got[:len(got)-2] {
		spike = spike || p.Value == 7
		if p.Step <= last {
			t.Fatalf("step %d follows step %d", p.Step, last)
		}
		last = p.Step
	}
	if !spike || got[0].Step != 0 || last != 99_999 {
		t.Errorf("the spike is there: %t; the steps are %d to %d", spike, got[0].Step, last)
	}
	if got[len(got)-1] != points[len(points)-1] || got[len(got)-2] != points[len(points)-2] {
		t.Error("a short series has lost points")
	}
}

// A program may count its steps anew in each epoch, and most of the points may lie at the first steps.
func TestThinHoldsLittle(t *testing.T) {
	for name, step := range map[string]func(i int) int64{
		"steps that begin again": func(i int) int64 { return int64(i % 1000) },
		"one step":               func(int) int64 { return 0 },
		"a dense beginning":      func(i int) int64 { return int64(max(i/1000, 100*(i-99_000))) },
	} {
		got := Downsample(func(yield func(sweeps.Point) bool) {
			for i := range 100_000 {
				if !yield(sweeps.Point{Metric: "loss", Step: step(i), Value: float64(i)}) {
					return
				}
			}
		}, 400)
		if n := len(got); n < 2 || n > 400 || got[0].Value != 0 || got[n-1].Value != 99_999 {
			t.Errorf("%s: %d points are left, from %v to %v", name, n, got[0], got[n-1])
		}
	}
}
