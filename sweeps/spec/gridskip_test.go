package spec

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
)

// numberOf and conditionOf write random expressions over the parameters of randomGrid.
func numberOf(r *rand.Rand, depth int) string {
	if depth == 0 || r.IntN(4) == 0 {
		return []string{"a", "b", "c", "g.d", "e", "f", "(-3)", "0", "2", "7", "1.5", `$env["a"]`}[r.IntN(12)]
	}
	x, y := numberOf(r, depth-1), numberOf(r, depth-1)
	switch r.IntN(9) {
	case 0:
		return fmt.Sprintf("int(%s)", x)
	case 1:
		return fmt.Sprintf("floor(%s)", x)
	case 2:
		return fmt.Sprintf("(%s ? %s : %s)", conditionOf(r, depth-1), x, y)
	default:
		return fmt.Sprintf("(%s %s %s)", x, []string{"+", "-", "*", "/", "%", "**"}[r.IntN(6)], y)
	}
}

func conditionOf(r *rand.Rand, depth int) string {
	if depth > 0 && r.IntN(3) == 0 {
		x, y := conditionOf(r, depth-1), conditionOf(r, depth-1)
		return []string{"(" + x + " and " + y + ")", "(" + x + " || " + y + ")", "not (" + x + ")", "(" + x + " ? " + y + " : a < 4)"}[r.IntN(4)]
	}
	x, y := numberOf(r, depth), numberOf(r, depth)
	if r.IntN(5) == 0 {
		return []string{x + " in [1, 2, 5, 1.5]", x + " in 2..5", x + " not in [" + y + ", 4]", `s == "x"`}[r.IntN(4)]
	}
	return x + " " + []string{"<", "<=", ">", ">=", "==", "!="}[r.IntN(6)] + " " + y
}

func randomGrid(r *rand.Rand) string {
	constraints := make([]string, 1+r.IntN(3))
	for i := range constraints {
		constraints[i] = "  - '" + conditionOf(r, 1+r.IntN(2)) + "'\n"
	}
	return `
method: grid
command: [x]
parameters:
  a: {min: 0, max: 5}
  b: {values: [3, 1, 4]}
  c: {values: [0.5, -2.0]}
  e: {expr: 'a * 2 - b'}
  f: {value: 4}
  g: {parameters: {d: {min: -1, max: 1}}}
  s: {values: [x, y]}
constraints:
` + strings.Join(constraints, "")
}

// Whatever the constraints are, walking a grid by NextCandidateIndex finds the trials that looking at every index finds, and
// blocks are counted as points are.
func TestSkipFindsWhatLookingFinds(t *testing.T) {
	testutil.E2E(t)
	tried, skipped := 0, 0
	for seed := range uint64(600) {
		source := randomGrid(rand.New(rand.NewPCG(seed, 0)))
		s, err := Parse([]byte(source), "a.yaml")
		if err != nil {
			continue // % of a number with a point, say
		}
		p, err := s.uncheckedPlan()
		if err != nil {
			t.Fatal(err)
		}
		tried++
		var looked, walked []int64
		there := make([]bool, p.Size())
		for i := range p.Size() {
			if _, err := p.At(i); !errors.Is(err, sweeps.ErrExcluded) {
				looked, there[i] = append(looked, i), true
			}
		}
		steps := int64(0)
		for i := p.NextCandidateIndex(0); i < p.Size(); i = p.NextCandidateIndex(i + 1) {
			if steps++; steps > p.Size() {
				t.Fatalf("seed %d: Skip goes back\n%s", seed, source)
			}
			if there[i] {
				walked = append(walked, i)
			}
		}
		if fmt.Sprint(looked) != fmt.Sprint(walked) {
			t.Fatalf("seed %d: found %v, want %v\n%s", seed, walked, looked, source)
		}
		skipped += int(p.Size() - steps)
		n, ok := p.newGridWalker(p.dims, s.Space.constraints, 1<<30).countAllowed()
		for _, c := range p.connectedComponents(false) {
			if len(c.dims) == 0 { // a constraint of constants
				ok = false
			}
		}
		if ok && n*p.repeat != int64(len(looked)) {
			t.Fatalf("seed %d: counted %d, want %d\n%s", seed, n*p.repeat, len(looked), source)
		}
	}
	if tried < 200 || skipped == 0 {
		t.Errorf("%d grids tried, %d indices skipped", tried, skipped)
	}
}

// A few points among very many are found and counted at once.
func TestSparseGrids(t *testing.T) {
	for constraints, want := range map[string]int64{
		`[seed < 3]`: 3 << 29,
		`["seed in [5, 2000000000]", width == 7]`:                         2 << 15,
		`["cells == 35", width < depth, seed > 2147483640 and lr < 0.05]`: 2 * 7,
		`["cells == 35", width < depth, "seed == 700"]`:                   2 * 2,
	} {
		_, p := mustPlan(t, `
method: grid
command: [x]
parameters:
  lr: {values: [0.1, 0.01]}
  seed: {min: 0, max: 2147483647}
  width: {min: 1, max: 16384}
  depth: {min: 1, max: 16384}
  cells: {expr: width * depth}
constraints: `+constraints+"\n")
		if n := p.Count(); !n.Exact || n.Trials != want {
			t.Errorf("%s: %+v, want %d trials", constraints, n, want)
		}
		found := int64(0)
		for i := p.NextCandidateIndex(0); i < p.Size() && found < 100; i = p.NextCandidateIndex(i + 1) {
			if _, err := p.At(i); err == nil {
				found++
			} else if !errors.Is(err, sweeps.ErrExcluded) {
				t.Fatalf("%s: %v", constraints, err)
			}
		}
		if found != min(want, 100) {
			t.Errorf("%s: found %d", constraints, found)
		}
	}
}
