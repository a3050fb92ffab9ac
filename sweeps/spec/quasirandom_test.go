package spec

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/internal/splitmix"
)

// Without scrambling the coordinates are those of Joe and Kuo's published points.
func TestSobolNumbers(t *testing.T) {
	want := [][]float64{ // the first eight points of the sequence in four dimensions, in the order of their binary numbers
		{0, 0, 0, 0}, {0.5, 0.5, 0.5, 0.5}, {0.25, 0.75, 0.75, 0.75}, {0.75, 0.25, 0.25, 0.25},
		{0.125, 0.625, 0.375, 0.125}, {0.625, 0.125, 0.875, 0.625}, {0.375, 0.375, 0.625, 0.875}, {0.875, 0.875, 0.125, 0.375},
	}
	for n, point := range want {
		for d, x := range point {
			got := uint32(0)
			for k := range 3 {
				if n>>k&1 != 0 {
					got ^= sobolDirections[d][k]
				}
			}
			if float64(got)/(1<<32) != x {
				t.Errorf("coordinate %d of point %d is %g, want %g", d, n, float64(got)/(1<<32), x)
			}
		}
	}
}

// Any 2^k points that begin at a multiple of 2^k have one in each 2^-k of every dimension, and the first two dimensions
// have one in each box of 2^-a by 2^-b with a + b = k.
func TestSobolIsEven(t *testing.T) {
	for seed := range uint64(3) {
		for _, d := range []int{0, 1, 7, 63, 64, 130} {
			cells := make([]int, 256)
			for n := range uint64(256) {
				cells[int(256*sobolCoordinate(splitmix.Mix(seed+uint64(d)*gamma), d, 512+n, seed))]++
			}
			if slices.Min(cells) != 1 {
				t.Errorf("seed %d: 256 points leave parts of dimension %d empty", seed, d)
			}
		}
		boxes := map[[2]int]int{}
		for n := range uint64(256) {
			x, y := sobolCoordinate(seed, 0, n, 0), sobolCoordinate(seed+99, 1, n, 0)
			boxes[[2]int{int(x * 16), int(y * 16)}]++
		}
		if len(boxes) != 256 {
			t.Errorf("seed %d: 256 points fall into %d boxes of 256", seed, len(boxes))
		}
	}
}

const even = `
program: train.py
run_cap: 60
seed: 5
parameters:
  optimizer: {values: [adam, sgd, lion]}
  lr: {min: 0.0001, max: 1.0, distribution: log_uniform_values}
  layers: {min: 1, max: 6}
`

// Every value of a list and of a range comes equally often, and each tenth of the logarithm, too.
func TestEvenMethodsCoverTheSpace(t *testing.T) {
	for method, slack := range map[Method]int{Sobol: 3, LatinHypercube: 0} {
		p := mustRead(t, "method: "+string(method)+even)
		if p.Size() != 60 {
			t.Errorf("%s has %d trials, want 60", method, p.Size())
		}
		counts := map[string]int{}
		for i := range p.Size() {
			planned, err := p.At(i)
			if err != nil {
				t.Fatal(err)
			}
			lr, _ := planned.Params.Get("lr")
			counts[fmt.Sprint("lr ", int((4+math.Log10(asNumber(lr)))/4*10))]++
			counts[fmt.Sprint("optimizer ", planned.Params["optimizer"])]++
			counts[fmt.Sprint("layers ", planned.Params["layers"])]++
		}
		for value, n := range counts {
			want := map[string]int{"lr": 6, "optimizer": 20, "layers": 10}[strings.Fields(value)[0]]
			if n < want-slack || n > want+slack {
				t.Errorf("%s: %s comes %d times in 60 trials, want %d", method, value, n, want)
			}
		}
	}
}

func TestEvenMethodsKeepConstraints(t *testing.T) {
	for _, method := range []Method{Sobol, LatinHypercube} {
		p := mustRead(t, "method: "+string(method)+even+"repeat: 2\nconstraints: [layers < 3, optimizer != \"sgd\"]\n")
		again := mustRead(t, "method: "+string(method)+even+"repeat: 2\nconstraints: [layers < 3, optimizer != \"sgd\"]\n")
		seen := map[any]bool{}
		for i := p.Size() - 1; i >= 0; i-- { // in any order
			planned, err := p.At(i)
			if err != nil {
				t.Fatal(err)
			}
			if layers := planned.Params["layers"].(int64); layers >= 3 || planned.Params["optimizer"] == "sgd" {
				t.Errorf("%s: trial %d is %s", method, i, planned.Params.JSON())
			}
			if same, err := again.At(i); err != nil || same.ID != planned.ID {
				t.Errorf("%s: trial %d is another one when it is planned again", method, i)
			}
			seen[planned.Params["lr"]] = true
		}
		if len(seen) != 30 {
			t.Errorf("%s: 60 trials with 2 seeds each have %d rates, want 30", method, len(seen))
		}
	}
	if _, _, err := Read([]byte("method: lhs"+strings.Replace(even, "run_cap: 60\n", "", 1)), "a.yaml"); err == nil || !strings.Contains(err.Error(), "run_cap") {
		t.Errorf("lhs without run_cap: %v, want that it needs one", err)
	}
}
