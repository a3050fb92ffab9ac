package plot

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/results/tabular"
)

// A pair of values of which all trials diverged does not look like one that nobody tried.
func TestHeatMapTellsDivergedFromUntried(t *testing.T) {
	h := HeatMap{
		X: Axis{Label: "lr", Names: []string{"0.1", "1", "10"}}, Y: Axis{Label: "opt", Names: []string{"sgd"}}, Label: "mean loss",
		Values: [][]float64{{0.5, math.NaN(), math.NaN()}}, Diverged: [][]bool{{false, true, false}},
	}
	if got := h.Draw(Size{Width: 60})[1]; !strings.Contains(got, "0.500") || strings.Count(got, "div.") != 1 || strings.Contains(got, "–") {
		t.Errorf("the row is %q", got)
	}
	var with, without strings.Builder
	for out, diverged := range map[*strings.Builder][][]bool{&with: h.Diverged, &without: nil} {
		h.Diverged = diverged
		if _, err := Write(out, h, "svg", Column); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(with.String(), ">div.<") || strings.Count(with.String(), "<path") <= strings.Count(without.String(), "<path")+3 {
		t.Error("the cell of trials that diverged is not hatched")
	}
}

func TestDraw(t *testing.T) {
	for _, c := range []struct {
		name string
		Figure
		want string
	}{
		{"a line that NaN interrupts", Figure{
			X: Axis{Label: "step"}, Y: Axis{Label: "loss"},
			Series: []Series{{Label: "a", Line: true, Points: []Point{{0, 0}, {4, 4}, {5, math.NaN()}, {6, 4}, {10, 0}}}},
		}, `
  loss
4┤     ⡰⠁  ⠈⢆
 │    ⡰⠁    ⠈⢆
 │   ⡰⠁      ⠈⢆
2┤  ⡰⠁        ⠈⢆
 │ ⡰⠁          ⠈⢆
0┤⡰⠁            ⠈⢆ a
 └┬───────┬──────┬
  0       5     10
              step`},
		{"dots on a logarithmic scale", Figure{
			X: Axis{Label: "lr", Log: true}, Y: Axis{Label: "loss"},
			Series: []Series{{Points: []Point{{0.001, 1}, {0.01, 2}, {0.1, 3}, {0, 100}}}},
		}, `
  loss
3┤                 ⠛
 │
 │
2┤         ⠛
 │
1┤⣤
 └┬────────┬───────┬
  0.001  0.01    0.1
                  lr`},
		{"names", Figure{
			X: Axis{Label: "opt", Names: []string{"adam", "sgd"}}, Y: Axis{Label: "loss"},
			Series: []Series{{Points: []Point{{0, 1}, {1, 1}}}},
		}, `
  loss
 │
 │
 │
1┤    ⠘⠃       ⠛
 │
 │
 └────┬────────┬────
    adam      sgd
                 opt`},
	} {
		got := "\n" + strings.Join(c.Draw(Size{Width: 21, Height: 9}), "\n")
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s\n%s", c.name, diff, got)
		}
	}
	if lines := (Figure{Series: []Series{{Points: []Point{{math.NaN(), 1}}}}}).Draw(Size{80, 20, false}); lines != nil {
		t.Errorf("a figure without points is %q", lines)
	}
}

// Whatever the numbers and the room, a figure is drawn, and fits where there is room for one.
func TestDrawFits(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	extremes := []float64{0, -1, 1, 1e-300, 1e300, -1e308, 1e308, 5e-324, 1e15, 1e15 + 1, math.NaN(), math.Inf(1)}
	for range 3000 {
		f := Figure{X: Axis{Label: "学習率 of everything", Log: random.IntN(2) == 0}, Y: Axis{Label: "loss", Log: random.IntN(2) == 0}}
		for range random.IntN(5) {
			s := Series{Label: "trial 12", Line: random.IntN(2) == 0}
			for range random.IntN(5) {
				s.Points = append(s.Points, Point{extremes[random.IntN(len(extremes))], extremes[random.IntN(len(extremes))] * random.Float64()})
			}
			f.Series = append(f.Series, s)
		}
		size := Size{Width: 40 + random.IntN(100), Height: 8 + random.IntN(30)}
		lines := f.Draw(size)
		if len(lines) > size.Height+1 {
			t.Fatalf("%d lines for a height of %d", len(lines), size.Height)
		}
		for _, l := range lines {
			if tabular.Width(l) > size.Width {
				t.Fatalf("a line of %d cells for a width of %d: %q\n%+v", tabular.Width(l), size.Width, l, f)
			}
		}
	}
}

func TestNarrowHeatMapShowsAllColumns(t *testing.T) {
	h := HeatMap{X: Axis{Names: []string{"a", "b", "c"}}, Y: Axis{Names: []string{"y"}}, Values: [][]float64{{1, 2, 3}}}
	got := strings.Join(h.Draw(Size{Width: 20}), "\n")
	for _, want := range []string{"1.00", "2.00", "3.00", "a", "b", "c"} {
		if strings.Count(got, want) != 1 {
			t.Errorf("want %q once in:\n%s", want, got)
		}
	}
}

func TestRowLabelsLoseTheirLastValues(t *testing.T) {
	f := Figure{
		Y:      Axis{Names: []string{"#1, 0.001, adam, 1024, 0.00035671", "#2, 0.001, adam, 2048, 0.00012011"}},
		Series: []Series{{Points: []Point{{X: 1, Y: 0}, {X: 2, Y: 1}}}},
	}
	if got := strings.Join(f.Draw(Size{Width: 40, Height: 12}), "\n"); strings.Count(got, "0.001, adam,…┤") != 2 {
		t.Errorf("want whole values in:\n%s", got)
	}
}
