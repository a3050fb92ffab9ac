package analysis

import (
	"math"
	"testing"

	"swath/results"
	"swath/sweeps"
)

func TestFailurePatterns(t *testing.T) {
	const corner = "6 failed configurations have a=3, b=2, and no finished one does."
	for name, test := range map[string]struct {
		fails func(a, b, c, seed int64) bool
		want  string
	}{
		"a corner":                       {func(a, b, _, _ int64) bool { return a == 3 && b == 2 }, corner},
		"a threshold":                    {func(a, _, _, _ int64) bool { return a >= 2 }, "36 failed configurations have a>=2, and no finished one does."},
		"the seeds of one configuration": {func(a, b, c, _ int64) bool { return a == 3 && b == 2 && c == 1 }, ""},
		"a seed finished in the corner":  {func(a, b, c, seed int64) bool { return a == 3 && b == 2 && (c != 2 || seed > 0) }, ""},
	} {
		var rows []results.Row
		for i := range int64(4 * 3 * 6 * 5) {
			a, b, c, seed := i%4, i/4%3, i/12%6, i/72
			row := finishedRow(float64(i), "a", a, "b", b, "c", c, "seed", seed)
			if test.fails(a, b, c, seed) {
				row = results.Row{Params: row.Params, State: sweeps.TrialFailed, Error: "out of memory"}
			} else if a+b+c == 0 { // another error must not hide the pattern
				row = results.Row{Params: row.Params, State: sweeps.TrialFailed, Error: "no data"}
			}
			rows = append(rows, row)
		}
		if got := conclusionOf(t, "method: grid\n", rows).failurePatternsNote(); got != test.want {
			t.Errorf("%s: the note is %q, want %q", name, got, test.want)
		}
	}
}

func TestPatternsOfTrialsWithoutAResult(t *testing.T) {
	var diverging, failing []results.Row
	for i := range int64(40) {
		row := finishedRow(float64(i), "a", i%4, "b", i/4)
		diverged, failed := row, row
		if i%4 == 3 {
			diverged = finishedRow(math.NaN(), "a", i%4, "b", i/4)
			failed = results.Row{Params: row.Params, State: sweeps.TrialFailed, Error: "out of memory"}
		}
		diverging, failing = append(diverging, diverged), append(failing, failed)
	}
	const want = "10 diverged configurations have a=3, and none with a result does."
	if got := conclusionOf(t, "method: grid\n", diverging).failurePatternsNote(); got != want {
		t.Errorf("the note is %q, want %q", got, want)
	}
	failing[19].State, failing[19].Error = sweeps.TrialFinished, ""
	if got := conclusionOf(t, "method: grid\n", failing).failurePatternsNote(); got != "" {
		t.Errorf("a trial with a=3 finished without a value, but the note is %q", got)
	}
}

func TestTwoValuesAreNoRangeToWiden(t *testing.T) {
	var rows []results.Row
	for i := range int64(30) {
		x := float64(i) / 30
		rows = append(rows, finishedRow(float64(-(i%2))+(x-0.5)*(x-0.5), "flag", 1+i%2, "x", x))
	}
	for _, e := range conclusionOf(t, "method: random\nrun_cap: 30\n", rows).findRangeEdges() {
		if e.name == "flag" {
			t.Errorf("the advice is to widen %+v", e)
		}
	}
}
