package sweeps_test

import (
	"slices"
	"testing"

	"swath/sweeps"
)

func curveAt(steps ...int64) (points []sweeps.Point) {
	for _, step := range steps {
		points = append(points, sweeps.Point{Step: step, Value: float64(step)})
	}
	return points
}

func TestValueAt(t *testing.T) {
	epochs := sweeps.Span{First: 1, Last: 6, Count: 6}
	for name, c := range map[string]struct {
		curve     []sweeps.Point
		objective sweeps.Span
		want      float64 // 0 for none
	}{
		"same steps":        {curveAt(1, 2, 3, 4, 5, 6), epochs, 3},
		"epochs from 0":     {curveAt(0, 1, 2, 3, 4, 5), epochs, 2},
		"objective from 0":  {curveAt(1, 2, 3, 4, 5, 6), sweeps.Span{First: 0, Last: 5, Count: 6}, 4},
		"before training":   {curveAt(0, 1, 2, 3, 4, 5, 6), epochs, 3},
		"once":              {curveAt(6), epochs, 6},
		"every other epoch": {curveAt(2, 4, 6), epochs, 2},
		"later epochs":      {curveAt(4, 5, 6), epochs, 0},
		"on improvement":    {curveAt(2, 3), epochs, 3},
		"batches":           {curveAt(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12), epochs, 0},
		"fewer steps":       {curveAt(1, 2), epochs, 0},
		"final objective":   {curveAt(1, 2, 3, 4), sweeps.Span{First: 3, Last: 3, Count: 1}, 4},
		"no values":         {nil, epochs, 0},
	} {
		if p, ok := sweeps.ValueAt(slices.Values(c.curve), c.objective, 3); ok != (c.want != 0) || ok && p.Value != c.want {
			t.Errorf("%s: got %v, %t; want %v", name, p.Value, ok, c.want)
		}
	}
}

func TestThinEvenly(t *testing.T) {
	for _, n := range []int64{1001, 1999, 54321} {
		var points []sweeps.Point
		for step := range n {
			points = append(points, sweeps.Point{Step: step})
		}
		kept := sweeps.ThinEvenly(points, 777)
		if len(kept) < 990 || len(kept) > sweeps.MaxUnlistedPoints {
			t.Fatalf("%d points are thinned to %d, want 990 to %d", n, len(kept), sweeps.MaxUnlistedPoints)
		}
		if first, last := kept[0].Step, kept[len(kept)-1].Step; first != 0 || last != n-1 {
			t.Errorf("kept the steps %d to %d, want 0 to %d", first, last, n-1)
		}
		if !slices.Contains(kept, points[777]) {
			t.Errorf("thinning %d points dropped step 777, want it kept", n)
		}
	}
}

func TestValidationPrecedesTest(t *testing.T) {
	for _, name := range []string{"vali_loss", "va_loss", "evaluation_loss", "Validating/loss"} {
		if o := sweeps.LikelyObjective([]string{"train_loss", "test_acc", "test_loss", name}); o.Name != name {
			t.Errorf("the objective is %s, want %s", o.Name, name)
		}
	}
}
