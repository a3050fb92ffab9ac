package search

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps/search"
)

// TestMain answers as a rival where a test has started it as one.
func TestMain(m *testing.M) {
	if os.Getenv("SWATH_TEST_RIVAL") != "" {
		answer()
		return
	}
	testutil.Main(m)
}

// answer proposes the best told point again, or at first the lower ends. Its method middle starts in the middle.
func answer() {
	var space []rivalDimension
	var best []*float64
	lowest := math.Inf(1)
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var m struct {
			Methods, Ask bool
			Method       string
			Space        []rivalDimension
			Tell         []*float64
			Value        *float64
			Report       *float64
		}
		if err := json.Unmarshal(in.Bytes(), &m); err != nil {
			panic(err)
		}
		switch {
		case m.Methods:
			fmt.Println(`{"methods": [{"name": "lowest", "seeds": 1}]}`)
		case m.Report != nil:
			fmt.Printf("{\"stop\": %t}\n", *m.Report > 9)
		case m.Space != nil:
			space, best, lowest = m.Space, nil, math.Inf(1)
			if m.Method == "middle" {
				for _, d := range space {
					best = append(best, new((d.Low+d.High)/2))
				}
			}
		case m.Tell != nil && m.Value != nil && *m.Value < lowest:
			best, lowest = m.Tell, *m.Value
		case m.Ask:
			point := best
			if point == nil {
				for i := range space {
					point = append(point, &space[i].Low)
				}
			}
			b, err := json.Marshal(map[string]any{"point": point})
			if err != nil {
				panic(err)
			}
			fmt.Println(string(b))
		}
	}
}

func TestRival(t *testing.T) {
	t.Setenv("SWATH_TEST_RIVAL", "1")
	r, err := StartRival(t.Context(), []string{os.Args[0]})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range Problems() {
		if p.Name != "grid" {
			continue
		}
		want := p.Loss(make(search.Point, len(p.Space))) - p.Best // the lower ends of this problem are 0
		regret, err := r.Run(p, "rival", 6, 2, 1)
		if err != nil {
			t.Fatal(err)
		}
		if len(regret) != 6 || math.Abs(regret[5]-want) > 1e-9 {
			t.Errorf("the rival's regret is %v, want 6 times %g", regret, want)
		}
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

// A rival searches a wide plain range on the same logarithmic scale as swath, and a declared scale is left to it.
func TestRivalGetsTheSameScales(t *testing.T) {
	t.Setenv("SWATH_TEST_RIVAL", "1")
	r, err := StartRival(t.Context(), []string{os.Args[0]})
	if err != nil {
		t.Fatal(err)
	}
	var got search.Point
	space := search.Space{linearRange("decay", 1e-5, 0.1), linearRange("momentum", 0, 0.99), linearRange("dropout", 0, 0.5), logRange("lr", 1, 9)}
	if _, err := r.Run(&Problem{Space: space, Loss: func(p search.Point) float64 { got = p; return 1 }}, "middle", 2, 1, 1); err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{1e-3, 0.9, 0.25, 5} {
		if math.Abs(got[i]/want-1) > 1e-6 {
			t.Errorf("the middle of the rival's range of %s is %g, want %g", space[i].Name, got[i], want)
		}
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

// At a recorded training the problem has its loss, between two of them a value between theirs.
func TestRecordedViTProblem(t *testing.T) {
	p := recordedViTProblem()
	low, high := p.Loss(search.Point{0.001, 0.01, 0, 1}), p.Loss(search.Point{0.003, 0.01, 0, 1})
	if math.Abs(low-1.8802) > 1e-4 || math.Abs(high-1.9200) > 1e-4 {
		t.Errorf("the recorded losses are %g and %g, want 1.8802 and 1.9200", low, high)
	}
	if middle := p.Loss(search.Point{math.Sqrt(0.001 * 0.003), 0.01, 0, 1}); math.Abs(middle-(low+high)/2) > 1e-9 {
		t.Errorf("the loss between them is %g", middle)
	}
	if v := p.Loss(search.Point{0.03, 100, 2, 0}); !math.IsNaN(v) {
		t.Errorf("a training that diverged has loss %g", v)
	}
}

// No trial may be better than the best value of its problem, else regret means nothing.
func TestBestValues(t *testing.T) {
	testutil.E2E(t)
	for _, p := range Problems() {
		for seed := range uint64(3) {
			regret := Run(p, search.TPE, 60, 4, seed)
			if last := regret[len(regret)-1]; last < -1e-6 || last > 1 {
				t.Errorf("%s: the regret after 60 trials is %g", p.Name, last)
			}
		}
	}
}
