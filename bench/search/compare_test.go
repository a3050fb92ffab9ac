package search

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"swath/internal/testutil"
)

// An interrupted comparison takes the searches that it had from its record.
func TestCompareResumesFromItsCache(t *testing.T) {
	testutil.E2E(t)
	t.Setenv("SWATH_TEST_RIVAL", "1")
	path := filepath.Join(t.TempDir(), "searches.jsonl")
	o := Options{Trials: 8, Parallel: []int{1, 2}, Seeds: 2, Rival: []string{os.Args[0]}, Record: path}
	compare := func() (rows []Row) {
		t.Helper()
		if err := Compare(t.Context(), o, func(r Row) { rows = append(rows, r) }); err != nil {
			t.Fatal(err)
		}
		return rows
	}
	first := compare()
	if want := 2 * 4 * (len(Problems()) + 1); len(first) != want {
		t.Errorf("%d rows, want %d: two comparisons of four methods", len(first), want)
	}
	if i := slices.IndexFunc(first, func(r Row) bool { return r.Method == "lowest" }); i < 0 || first[i].Seeds != 1 {
		t.Error("the rival's method does not take the one seed that it says")
	}
	recorded, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, recorded[:len(recorded)-5], 0o600); err != nil {
		t.Fatal(err)
	}
	if again := compare(); !slices.Equal(again, first) {
		t.Errorf("with the record the rows are %v, want %v", again, first)
	}
	again, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if more := len(again) - len(recorded); more < 0 || more > 200 {
		t.Errorf("the second comparison added %d bytes, want one search", more)
	}
}

func TestVerdicts(t *testing.T) {
	row := func(problem, method string, regret float64) Row {
		return Row{Parallel: 1, Problem: problem, Method: method, Regret: [3]float64{1, 1, regret}}
	}
	got := Verdicts([]Row{
		row("a", "random", 0.2), row("a", "bayes", 0.1), row("a", "gp", 0.3), row("a", "other", 0.05),
		row("b", "random", 0.2), row("b", "bayes", 0.3), row("b", "gp", 0.4), row("b", "other", 0.4),
		row(AllProblems, "random", 0.2), row(AllProblems, "bayes", 0.1), row(AllProblems, "gp", 0.35), row(AllProblems, "other", 0.2),
	})
	const want = "bayes, 1 at once: 0.50 times the regret of other; behind the rival on a; behind random search on b"
	if len(got) != 1 || got[0].String() != want {
		t.Errorf("%v\nwant %s", got, want)
	}
}
